# The deb and the rpm, for nfpm. scripts/packages.sh sets the variables.
name: witan
arch: ${ARCH}
version: ${VERSION}
version_schema: none
release: "1"
section: database
maintainer: The witan maintainers <witan-kv@users.noreply.github.com>
homepage: https://github.com/witan-kv/witan
license: Apache-2.0
description: |-
  replicated key-value store that serves etcd's v2 and v3 APIs
  Witan stores configuration and provides service discovery, locks and leader
  election over HTTP and JSON. This package has the server and witanctl.

contents:
  - {src: "bin/linux-${ARCH}/witan", dst: /usr/bin/witan, expand: true, file_info: {mode: 0755}}
  - {src: "bin/linux-${ARCH}/witanctl", dst: /usr/bin/witanctl, expand: true, file_info: {mode: 0755}}
  - {src: deployments/packages/witan.service, dst: /usr/lib/systemd/system/witan.service, file_info: &text {mode: 0644}}
  - {src: deployments/packages/witan-register.service, dst: /usr/lib/systemd/system/witan-register.service, file_info: *text}
  - {src: deployments/packages/witan-template.service, dst: /usr/lib/systemd/system/witan-template.service, file_info: *text}
  - {dst: /etc/witan, type: dir, file_info: {mode: 0755}}
  # Not readable by all: it may hold the credentials for backups.
  - {src: deployments/packages/witan.conf, dst: /etc/witan/witan.conf, type: config|noreplace, file_info: {mode: 0640, group: witan}}
  # Nor are these: they may hold a password, and a check may have a secret in its URL.
  - {src: deployments/packages/witanctl.conf, dst: /etc/witan/witanctl.conf, type: config|noreplace, file_info: &client {mode: 0640, group: witanctl}}
  - {src: deployments/packages/services.yaml, dst: /etc/witan/services.yaml, type: config|noreplace, file_info: *client}
  - {src: deployments/packages/templates.yaml, dst: /etc/witan/templates.yaml, type: config|noreplace, file_info: *client}
  - {dst: /var/lib/witan, type: dir, file_info: {mode: 0700, owner: witan, group: witan}}
  - {src: bin/share/man/man1/*, dst: /usr/share/man/man1/, file_info: *text}
  - {src: bin/share/bash-completion/completions/*, dst: /usr/share/bash-completion/completions/, file_info: *text}
  - {src: bin/share/fish/vendor_completions.d/*, dst: /usr/share/fish/vendor_completions.d/, file_info: *text}
  - {src: bin/share/zsh/site-functions/*, dst: /usr/share/zsh/vendor-completions/, file_info: *text, packager: deb}
  - {src: bin/share/zsh/site-functions/*, dst: /usr/share/zsh/site-functions/, file_info: *text, packager: rpm}
  - {src: bin/doc/package, dst: /usr/share/doc/witan, type: tree}
  - {src: LICENSE, dst: /usr/share/doc/witan/copyright, file_info: *text}

scripts:
  preinstall: deployments/packages/preinstall.sh
  postinstall: deployments/packages/postinstall.sh
  preremove: deployments/packages/preremove.sh
  postremove: deployments/packages/postremove.sh

deb:
  predepends: [passwd]
rpm:
  buildhost: witan # not the machine's name, so that builds are reproducible
overrides:
  rpm:
    depends: [/usr/sbin/useradd]
