#!/bin/sh
# Starts nothing, like postinstall.sh. A directory that etcd has left keeps its
# owner, so that the way back to etcd stays open.
set -e

[ -e /var/lib/etcd ] || install -d -o witan -g witan -m 0700 /var/lib/etcd
if [ -d /run/systemd/system ]; then systemctl daemon-reload || true; fi
