# shellcheck shell=bash
# Installs Debian packages with apt, from the host's configured mirror.  Nothing is installed if the images are pulled
# and the required commands already exist.

# Required commands, as COMMAND:PACKAGE.
HOST_COMMANDS=(flock:util-linux setsid:util-linux pgrep:procps ssh-keygen:openssh-client)
# For the image of a node; gcc makes the pause program.
BUILD_PACKAGES=(ca-certificates debian-archive-keyring debootstrap gcc libc6-dev)

installed() { dpkg-query -W -f '${db:Status-Status}\n' "$1" 2>/dev/null | grep -qx installed; }

# need_root WHY
need_root() { [[ $EUID = 0 ]] || die "must be root to $1"; }
need_debian() {
  # shellcheck source=/dev/null
  [[ $(. /etc/os-release 2>/dev/null && echo "${VERSION_CODENAME-}") = bookworm ]] || die "only Debian 12 can $1"
}

install_packages() {
  local p missing=()
  for p; do installed "$p" || missing+=("$p"); done
  ((${#missing[@]})) || return 0
  need_root "install ${missing[*]}"
  say "installing Debian packages: ${missing[*]}"
  update_lists
  DEBIAN_FRONTEND=noninteractive logged apt-install \
    apt-get -y --no-install-recommends -o DPkg::Lock::Timeout=600 install "${missing[@]}"
}

install_host_commands() {
  local pair
  for pair in "${HOST_COMMANDS[@]}"; do
    command -v "${pair%:*}" >/dev/null && continue
    command -v apt-get >/dev/null || die "${pair%:*} is needed, and is not on the PATH"
    install_packages "${pair#*:}"
  done
}

# Runs apt-get update at most once.
update_lists() {
  [[ -z ${LISTS_UPDATED-} ]] || return 0
  logged apt-update apt-get -o DPkg::Lock::Timeout=600 update
  LISTS_UPDATED=yes
}

bookworm_uri() { apt-get indextargets --format "\$(REPO_URI)" 'Created-By: Packages' 'Codename: bookworm' | sed -n 1p; }

# The URI of the machine's Debian mirror, from its apt sources.  apt knows which release a source is
# only after it has read the lists, and an image of Debian comes without them.
mirror() {
  local uri
  uri=$(bookworm_uri)
  if [[ -z $uri ]]; then
    update_lists
    uri=$(bookworm_uri)
  fi
  [[ -n $uri ]] || die "no apt source for Debian bookworm is configured"
  printf '%s\n' "${uri%/}"
}
