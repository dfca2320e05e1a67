#!/bin/bash
# pyrage 1.4.0 (the age format in Rust, as in rage): a file for one recipient has two stanzas.
#
# Expected: the header names what can open the file: one X25519 stanza for each recipient, as the age program writes it.
# Seen: one more stanza follows, of a random type that ends in "-grease", with random arguments in which any printable
# character may occur.  It is made anew for each file, so that readers learn to skip what they do not know.  A reader
# that splits types at "-" or counts stanzas fails on some files only.
#
# Needs Python with venv.  Installs pyrage in a temporary directory.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
python3 -m venv venv
venv/bin/pip install --quiet --disable-pip-version-check pyrage==1.4.0
venv/bin/python - <<'P'
import pyrage

identity = pyrage.x25519.Identity.generate()
for _ in range(5):
    sealed = pyrage.encrypt(b"a snapshot", [identity.to_public()])
    header = sealed.split(b"\n--- ")[0].decode().split("\n")
    stanzas = [line.split(" ")[1] for line in header if line.startswith("-> ")]
    print(stanzas)
    assert len(stanzas) == 2 and stanzas[0] == "X25519" and stanzas[1].endswith("-grease"), "CHANGED"
    assert pyrage.decrypt(sealed, [identity]) == b"a snapshot"
P
echo "as described"
