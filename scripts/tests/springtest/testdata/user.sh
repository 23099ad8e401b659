#!/usr/bin/env bash
# Creates the limited user of docs/spring.md. Its password is read from standard input.
set -euo pipefail

witanctl user add shop
witanctl role add shop
witanctl role grant shop --path '/production/shop/*' --read
witanctl role grant shop --path '/services/orders/*' --read
witanctl role grant shop --path '/services/shop/*' --readwrite
witanctl user grant shop --roles shop
