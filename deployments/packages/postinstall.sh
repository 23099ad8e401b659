#!/bin/sh
# Neither starts nor restarts the service. A first start with the default settings
# would create a cluster of one, and restarts on several machines at once would
# cost the quorum.
set -e

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload || true
if systemctl --quiet is-active witan.service; then
  echo "witan: the old version still runs. On one member at a time: systemctl restart witan"
else
  echo "witan: edit /etc/witan/witan.conf, then: systemctl enable --now witan"
fi
