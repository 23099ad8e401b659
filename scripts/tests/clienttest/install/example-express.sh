#!/usr/bin/env bash
# Installs the Express example with the library's tarball, and writes the script that starts it. See examples_test.go.
set -euo pipefail

echo '{"private": true}' >package.json
npm install --ignore-scripts --no-audit --no-fund --no-update-notifier --cache "$REPOSITORY/bin/tools/npm" \
  express@5.3.0 "$PACKAGES"/witan-kv-*.tgz
cp "$REPOSITORY/openapi/node/examples/express.mjs" .
printf '#!/bin/sh\nexec "%s" express.mjs\n' "$RUNTIME" >start
chmod +x start
