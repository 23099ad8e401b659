#!/bin/sh
# Starts nothing, like postinstall.sh. A directory that etcd has left keeps its
# owner, so that the way back to etcd stays open.
set -e

[ -e /var/lib/etcd ] || install -d -o witan -g witan -m 0700 /var/lib/etcd

# A purge of Debian's etcd-server removes the links that this file lists, and those now enable our unit.
rm -f /var/lib/systemd/deb-systemd-helper-enabled/etcd.service.dsh-also
if grep -qs 'rm -rf /var/lib/etcd' /var/lib/dpkg/info/etcd-server.postrm; then
  echo "witan-etcd: WARNING: keep witan's data out of /var/lib/etcd until etcd-server is purged, which deletes that directory."
fi

if [ -d /run/systemd/system ]; then systemctl daemon-reload || true; fi
