#!/usr/bin/env bash
# Fails if openapi/openapi.yaml has a change that breaks clients made from the
# document of an earlier commit: the argument, or the last release tag.
set -euo pipefail
cd "$(dirname "$0")/.."

base=${1:-$(git describe --tags --abbrev=0 --match 'v[0-9]*' 2>/dev/null || true)}
if [ -z "$base" ]; then
  echo "apidiff: there is no release tag yet, so nothing to compare with"
  exit 0
fi
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
git show "$base:openapi/openapi.yaml" >"$dir/base.yaml"
go run github.com/oasdiff/oasdiff@v1.28.0 breaking "$dir/base.yaml" openapi/openapi.yaml --fail-on ERR
