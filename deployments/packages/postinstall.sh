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

# Releases before 0.12.0 have a lower cluster version. A package before 0.5.0 may be numbered 0.0.0~TIME.COMMIT.
case "$old" in
0.[0-9].* | 0.1[01].*)
  files=/etc/witan/witan.conf
  [ "$(readlink /usr/bin/etcd)" != witan ] || files="/etc/etcd/etcd.conf for etcd.service, or $files for witan.service"
  cat <<END
witan: WARNING: once all members have restarted with this release, the cluster's version
witan: rises, and releases before 0.12.0 refuse the data for good. A single member does so
witan: at its next start, also after a crash or a reboot. Make a backup now.
witan: To keep the way back open, add one of these lines BEFORE the restart,
witan: to $files:
witan:   WITAN_MAX_CLUSTER_VERSION=5   to go back to any release from 0.7.0 to 0.11.0
witan:   WITAN_MAX_CLUSTER_VERSION=4   to go back to release 0.6.0
witan:   WITAN_MAX_CLUSTER_VERSION=3   to go back to release 0.5.0 or 0.4.0
witan:   WITAN_MAX_CLUSTER_VERSION=2   to go back to release 0.3.0
witan:   WITAN_MAX_CLUSTER_VERSION=1   to go back to release 0.2.0
witan: See "Go back" in /usr/share/doc/witan/upgrade.md.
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
