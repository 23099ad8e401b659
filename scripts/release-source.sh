#!/usr/bin/env bash
# Prints a directory that has the source of a commit, without the Go files of its tests and test programs. The
# directory is the same each time, because the build cache knows a package by its path.
set -euo pipefail
cd "$(dirname "$0")/.."

commit=$(git rev-parse --verify --quiet "$1^{commit}") || { echo "this clone lacks the release $1; try git fetch --unshallow" >&2; exit 1; }
dir=$PWD/bin/test/source/$commit
if [ ! -d "$dir" ]; then
  mkdir -p "${dir%/*}"
  partial=$(mktemp -d "$dir.XXXXXX")
  trap 'rm -rf "$partial"' EXIT
  git archive --prefix "$commit/" "$commit" -- . ':!scripts/*.go' ':!*_test.go' ':!*/testdata/*' | tar -x -C "$partial"
  mv "$partial/$commit" "${dir%/*}" 2>/dev/null || [ -d "$dir" ] # another caller may have been first
fi
echo "$dir"
