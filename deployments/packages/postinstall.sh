#!/bin/sh
# Neither starts nor restarts the service. A first start with the default settings
# would create a cluster of one, and restarts on several machines at once would
# cost the quorum.
set -e

# On an upgrade dpkg passes "configure" and the old version, and rpm the number of installed versions.
case "$1" in
configure) old=${2:-} ;;
[2-9]) old=$(rpm --query --queryformat '%{VERSION}\n' witan 2>/dev/null | sort -V | head -n 1) ;;
*) old= ;;
esac

# These releases have cluster version 5, which this one raises.
case "$old" in
0.[7-9].* | 0.1[01].*)
  files=/etc/witan/witan.conf
  [ "$(readlink /usr/bin/etcd)" != witan ] || files="/etc/etcd/etcd.conf for etcd.service, or $files for witan.service"
  cat <<END
witan: WARNING: once all members have restarted with this release, the cluster's version
witan: rises, and releases before 0.12.0 refuse the data for good. A single member does so
witan: at its next start, also after a crash or a reboot. Make a backup now.
witan: To keep the way back open, add this line BEFORE the restart,
witan: to $files:
witan:   WITAN_MAX_CLUSTER_VERSION=5
witan: See "Prepare for a downgrade" in /usr/share/doc/witan/upgrade-older.md.
END
  ;;
esac

[ -n "$old" ] || cat <<'END'
witan: For a cluster with TLS and users, the next step is 'witan init', BEFORE the first start:
witan: see /usr/share/doc/witan/operations.md.
witan: To try one member that only this machine can reach: systemctl enable --now witan
witan: To register this machine's services in a cluster, see /etc/witan/services.yaml.
END

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload || true
if systemctl --quiet is-active witan.service; then
  echo "witan: the old version still runs. On one member at a time: systemctl restart witan"
elif [ "$(readlink /usr/bin/etcd)" = witan ] && systemctl --quiet is-active etcd.service; then
  echo "witan: the old version still runs. On one member at a time: systemctl restart etcd"
fi
