#!/usr/bin/env bash
# Fails if an OpenAPI document, or a Go name in a package that the manual shows, has changed so that a program
# written against the last release breaks. With an argument, it compares with that commit instead.
set -euo pipefail
cd "$(dirname "$0")/.."

fail() { echo "apidiff: $*" >&2; exit 1; }

module=github.com/witan-kv/witan
packages=(openapi/client openapi/client/{recipe,api,v3keys,usesapi} httpapi/witantest)
tools=$PWD/bin/tools
[ -x "$tools/oasdiff" ] && [ -x "$tools/apidiff" ] || fail "the tools are missing; run make apidiff"

base=${1:-$(awk '/^[0-9a-f]/ { last = $1 } END { print last }' scripts/releases.txt)}
old=$(scripts/release-source.sh "$base")

"$tools/oasdiff" breaking "$old/openapi/openapi.yaml" openapi/openapi.yaml --fail-on ERR --err-ignore scripts/apidiff-ignore.txt
if [ -e "$old/openapi/openapi-app.json" ]; then
  "$tools/oasdiff" breaking "$old/openapi/openapi-app.json" openapi/openapi-app.json --fail-on ERR
fi

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
for package in "${packages[@]}"; do
  (cd "$old" && "$tools/apidiff" -w "$dir/old.api" "$module/$package")
  grep -aq "$module/$package" "$dir/old.api" || fail "found no package $package in $base"
  "$tools/apidiff" -incompatible "$dir/old.api" "$module/$package" | sed "s,^- ,- $package: ," >>"$dir/breaks"
done
[ ! -s "$dir/breaks" ] || fail "Go programs written against $base would break:"$'\n'"$(cat "$dir/breaks")"
echo "apidiff: compatible with $base"
