#!/bin/sh
# The data and the user who owns it stay, even on a purge: it may be the last copy.
set -e

if [ -d /run/systemd/system ]; then systemctl daemon-reload || true; fi
