#!/bin/sh
# Creates the user before the files that belong to it are unpacked.
set -e

getent group witan >/dev/null || groupadd --system witan
getent passwd witan >/dev/null ||
  useradd --system --gid witan --home-dir /var/lib/witan --no-create-home --shell /usr/sbin/nologin witan
