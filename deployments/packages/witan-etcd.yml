# The optional links and etcd.service, for nfpm. scripts/packages.sh sets the variables.
name: witan-etcd
arch: all
version: ${VERSION}
version_schema: none
release: "1"
section: database
maintainer: The witan maintainers <witan-kv@users.noreply.github.com>
homepage: https://github.com/witan-kv/witan
license: Apache-2.0
description: |-
  the commands etcd, etcdctl and etcdutl as links to witan and witanctl
  For scripts and test suites that call etcd by its name. The unit etcd.service
  runs witan with the settings in /etc/etcd/etcd.conf.
depends: [witan]
conflicts: [etcd, etcd-server, etcd-client]

contents:
  - {src: witan, dst: /usr/bin/etcd, type: symlink}
  - {src: witanctl, dst: /usr/bin/etcdctl, type: symlink}
  - {src: witan, dst: /usr/bin/etcdutl, type: symlink}
  - {src: witan.1.gz, dst: /usr/share/man/man1/etcd.1.gz, type: symlink}
  - {src: witanctl.1.gz, dst: /usr/share/man/man1/etcdctl.1.gz, type: symlink}
  - {src: witan.1.gz, dst: /usr/share/man/man1/etcdutl.1.gz, type: symlink}
  - {src: bin/etcd.service, dst: /usr/lib/systemd/system/etcd.service, file_info: {mode: 0644}}
  - {dst: /etc/etcd, type: dir, file_info: {mode: 0755}}
  # It may hold the credentials for backups. systemd reads it as root.
  - {src: deployments/packages/etcd.conf, dst: /etc/etcd/etcd.conf, type: config|noreplace, file_info: {mode: 0600}}

scripts:
  preinstall: deployments/packages/etcd-preinstall.sh
  postinstall: deployments/packages/etcd-postinstall.sh
  preremove: deployments/packages/etcd-preremove.sh
  postremove: deployments/packages/postremove.sh

rpm:
  buildhost: witan # not the machine's name, so that builds are reproducible
