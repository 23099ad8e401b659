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
  git cat-file -e "$base^{commit}" || fail "this clone lacks the release $base; try git fetch --unshallow"
  old=$(mktemp -d "$dir/old.XXXXXX")
  git archive "$base" | tar -x -C "$old"

  "$tools/oasdiff" breaking "$old/openapi/openapi.yaml" openapi/openapi.yaml --fail-on ERR

  # scripts/ holds the project's own test programs, which no release ships.
  rm -r "$old/scripts"
  (cd "$old" && "$tools/apidiff" -m -w old.api "$module")
  grep -aq "$module/openapi/client" "$old/old.api" || fail "found no Go packages in $base"
  "$tools/apidiff" -m -incompatible "$old/old.api" "$dir/new.api" 2>"$old/notes" >"$old/breaks" || fail "$(cat "$old/notes")"
  [ ! -s "$old/breaks" ] || fail "Go programs written against $base would break:"$'\n'"$(cat "$old/breaks")"
  echo "apidiff: compatible with $base"
done
