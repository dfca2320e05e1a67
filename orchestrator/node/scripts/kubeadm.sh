#!/bin/sh
# kubeadm ARGUMENT...: runs it.  Its error follows its warnings, and is all that this prints.
said=$(kubeadm "$@" 2>&1) && exit
{ echo "$said" | tail -n 1; echo "$said" | grep -i '^error'; } | tail -n 1 >&2
exit 1
