#!/bin/sh
# Stops the services on removal (dpkg passes "remove", rpm passes 0), not on an upgrade.
set -e

case "$1" in
remove | 0)
  for unit in witan-register.service witan-template.service witan.service; do
    if [ -d /run/systemd/system ]; then systemctl stop "$unit"; fi
    if command -v systemctl >/dev/null; then systemctl --quiet disable "$unit" || true; fi
  done
  ;;
esac
