#!/bin/sh
# Creates the users before the files that belong to them are unpacked.
set -e

getent group witan >/dev/null || groupadd --system witan
getent passwd witan >/dev/null ||
  useradd --system --gid witan --home-dir /var/lib/witan --no-create-home --shell /usr/sbin/nologin witan

getent group witanctl >/dev/null || groupadd --system witanctl
getent passwd witanctl >/dev/null ||
  useradd --system --gid witanctl --home-dir /nonexistent --no-create-home --shell /usr/sbin/nologin witanctl
