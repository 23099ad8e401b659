#!/usr/bin/env bash
# Builds the binaries and packages of the last commit in two clones, the second
# with an empty build cache, and fails if they differ (`make reproducible`).
set -euo pipefail
cd "$(dirname "$0")/.."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# build prints the hashes of what a new clone in the directory $1 builds.
build() {
  git -c advice.detachedHead=false clone --quiet . "$1"
  mkdir -p "$1/bin/tools"
  cp bin/tools/nfpm "$1/bin/tools"
  make --silent -C "$1" packages >/dev/null
  (cd "$1/bin" && sha256sum linux-*/witan* packages/*)
}

build "$work/first" >"$work/first.sums"
GOCACHE=$work/cache build "$work/second" >"$work/second.sums"
diff "$work/first.sums" "$work/second.sums"
cat "$work/first.sums"
echo "both builds are identical"
