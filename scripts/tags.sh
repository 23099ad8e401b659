#!/usr/bin/env bash
# Gives each release in scripts/releases.txt the tag vNAME (`make tags`). It moves no tag, and pushes nothing.
set -euo pipefail
cd "$(dirname "$0")/.."

fail() { echo "tags: $*" >&2; exit 1; }

grep '^[0-9a-f]' scripts/releases.txt | while read -r short name _; do
  commit=$(git rev-parse --verify --quiet "$short^{commit}") || fail "this clone lacks $short, the release $name; try git fetch --unshallow"
  if tagged=$(git rev-parse --verify --quiet "refs/tags/v$name^{commit}"); then
    [ "$tagged" = "$commit" ] || fail "v$name is at $tagged, but scripts/releases.txt says $short"
  else
    git tag --annotate --message "witan $name" "v$name" "$commit"
    echo "tagged $short as v$name"
  fi
done
