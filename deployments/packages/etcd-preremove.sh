#!/bin/sh
# Stops the service on removal (dpkg passes "remove", rpm passes 0), not on an upgrade.
set -e

case "$1" in
remove | 0)
  if [ -d /run/systemd/system ]; then systemctl stop etcd.service; fi
  if command -v systemctl >/dev/null; then systemctl --quiet disable etcd.service || true; fi
  ;;
esac
