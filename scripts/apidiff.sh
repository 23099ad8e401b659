#!/usr/bin/env bash
# Fails if the OpenAPI document or an exported Go name has changed so that a program written against
# a release breaks. It compares with the commits given, or with those marked "api" in
# scripts/releases.txt, and fails if there is nothing to compare.
set -euo pipefail
cd "$(dirname "$0")/.."

fail() { echo "apidiff: $*" >&2; exit 1; }

module=github.com/witan-kv/witan
tools=$PWD/bin/tools
[ -x "$tools/oasdiff" ] && [ -x "$tools/apidiff" ] || fail "the tools are missing; run make spec"

bases=("$@")
[ $# -gt 0 ] || read -ra bases <<<"$(awk '!/^#/ && / api( |$)/ { printf "%s ", $1 }' scripts/releases.txt)"
[ ${#bases[@]} -gt 0 ] || fail "scripts/releases.txt marks no release with api"

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
"$tools/apidiff" -m -w "$dir/new.api" "$module"

for base in "${bases[@]}"; do
  old=$(scripts/release-source.sh "$base") # without scripts/, which no release ships

  "$tools/oasdiff" breaking "$old/openapi/openapi.yaml" openapi/openapi.yaml --fail-on ERR

  (cd "$old" && "$tools/apidiff" -m -w "$dir/old.api" "$module")
  grep -aq "$module/openapi/client" "$dir/old.api" || fail "found no Go packages in $base"
  "$tools/apidiff" -m -incompatible "$dir/old.api" "$dir/new.api" 2>"$dir/notes" >"$dir/breaks" || fail "$(cat "$dir/notes")"
  [ ! -s "$dir/breaks" ] || fail "Go programs written against $base would break:"$'\n'"$(cat "$dir/breaks")"
  echo "apidiff: compatible with $base"
done
