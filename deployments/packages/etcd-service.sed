# Makes etcd.service from witan.service. It is no alias, because an etcd.conf that
# etcd has left behind must not change the settings of witan.service.
/^After=/a\
# This unit must not take witan.service's place at boot.\
AssertPathIsSymbolicLink=!/etc/systemd/system/multi-user.target.wants/witan.service
s,/etc/witan/witan.conf,/etc/etcd/etcd.conf,
s,/usr/bin/witan,/usr/bin/etcd,
s,systemctl edit witan,systemctl edit etcd,
s,^ReadWritePaths=.*,& -/var/lib/etcd,
