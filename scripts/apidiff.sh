#!/usr/bin/env bash
# Fails if the OpenAPI document or an exported Go name has changed so that a program written against
# a release breaks. It compares with the commits given, or with those marked "api" in
# scripts/releases.txt, and fails if there is nothing to compare.
# It also fails if a package of the server exports a name that the last release lacks.
set -euo pipefail
cd "$(dirname "$0")/.."

fail() { echo "apidiff: $*" >&2; exit 1; }

module=github.com/witan-kv/witan
tools=$PWD/bin/tools
[ -x "$tools/oasdiff" ] && [ -x "$tools/apidiff" ] || fail "the tools are missing; run make spec"

bases=("$@")
[ $# -gt 0 ] || read -ra bases <<<"$(awk '!/^#/ && / api( |$)/ { printf "%s ", $1 }' scripts/releases.txt)"
[ ${#bases[@]} -gt 0 ] || fail "scripts/releases.txt marks no release with api"
last=$(awk '/^[0-9a-f]/ { last = $1 } END { print last }' scripts/releases.txt)

# Internal packages whose types appear in released signatures, and where those types are now. A program cannot
# name such a type, so its path may change. It can use the type's fields and methods, so those must stay.
moved=(internal/flatapi:internal/v3kv internal/flatauth:internal/v3auth internal/refusal:internal/apierror)

# Copies apidiff's findings, except for signatures that differ only in the path of a moved package.
without_moves() {
  local line was pair
  while IFS= read -r line; do
    if [[ $line =~ :\ changed\ from\ (.*)\ to\ (.*) ]]; then
      was=${BASH_REMATCH[1]}
      for pair in "${moved[@]}"; do was=${was//"$module/${pair%:*}."/"$module/${pair#*:}."}; done
      [ "$was" != "${BASH_REMATCH[2]}" ] || continue
    fi
    echo "$line"
  done
}

# Prints the fields and methods of the moved packages that have changed since the release in the directory $1.
moved_members() {
  local pair
  for pair in "${moved[@]}"; do
    [ -d "$1/${pair%:*}" ] || continue
    (cd "$1" && "$tools/apidiff" -w "$dir/moved.api" "$module/${pair%:*}")
    "$tools/apidiff" -allow-internal -incompatible "$dir/moved.api" "$module/${pair#*:}" | sed -n "s,^- \([^ :]*\.[^ :]*:\),- ./${pair#*:}.\1,p"
  done
}

# Every exported name must be kept for good, so the server's packages get only those in scripts/exports.txt.
check_exports() {
  "$tools/apidiff" -m "$dir/old.api" "$dir/new.api" 2>/dev/null |
    sed -nE "s,^- (\./|package $module/)((httpapi|cluster|watch|store|cmd)[./].*): added$,\2,p" | sort >"$dir/added"
  sed -E 's/ *#.*//; /^$/d' scripts/exports.txt | sort | diff - "$dir/added" >"$dir/exports" ||
    fail "move the names marked > under internal/, and delete those marked < from scripts/exports.txt:"$'\n'"$(grep '^[<>]' "$dir/exports")"
}

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
"$tools/apidiff" -m -w "$dir/new.api" "$module"

for base in "${bases[@]}"; do
  old=$(scripts/release-source.sh "$base") # without scripts/, which no release ships

  "$tools/oasdiff" breaking "$old/openapi/openapi.yaml" openapi/openapi.yaml --fail-on ERR

  (cd "$old" && "$tools/apidiff" -m -w "$dir/old.api" "$module")
  grep -aq "$module/openapi/client" "$dir/old.api" || fail "found no Go packages in $base"
  "$tools/apidiff" -m -incompatible "$dir/old.api" "$dir/new.api" 2>"$dir/notes" | without_moves >"$dir/breaks" || fail "$(cat "$dir/notes")"
  moved_members "$old" >>"$dir/breaks"
  [ ! -s "$dir/breaks" ] || fail "Go programs written against $base would break:"$'\n'"$(cat "$dir/breaks")"
  [ "$base" != "$last" ] || check_exports
  echo "apidiff: compatible with $base"
done
