#!/bin/sh
# Debian enables etcd.service, and leaves it enabled when etcd is removed. Our unit has the same name but reads
# neither etcd's settings nor its data, so the next boot would serve an empty store to etcd's clients.
set -e

case "$1" in
install | 1) ;; # dpkg's word and rpm's for anything but an upgrade
*) exit 0 ;;
esac

units=/etc/systemd/system
[ ! -f $units/etcd.service ] || exit 0 # the operator's own unit takes the place of ours

# systemctl disable needs the unit's file, which may have gone with etcd's package.
for link in "$units"/*.wants/etcd.service $units/etcd2.service; do
  case "$(readlink "$link")" in
  */lib/systemd/system/etcd.service)
    rm "$link"
    disabled=yes
    ;;
  esac
done

[ -z "${disabled:-}" ] || cat <<'END'
witan-etcd: etcd.service is DISABLED, because it would boot as an empty store:
witan-etcd: witan reads neither /etc/default/etcd nor etcd's data in /var/lib/etcd.
witan-etcd: Move the keys as /usr/share/doc/witan/migrate.md shows, edit /etc/etcd/etcd.conf,
witan-etcd: then: systemctl enable --now etcd
witan-etcd: Do not purge etcd-server before that: a purge deletes /var/lib/etcd.
END
