#!/usr/bin/env bash
# Creates the limited user of docs/spring.md. Its password is read from standard input.
set -euo pipefail

witanctl user add shop --read '/production/shop/*' --read '/services/orders/*' --readwrite '/services/shop/*'
