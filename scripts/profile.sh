#!/usr/bin/env bash
# Records the CPU profile that `make build` uses for profile-guided optimisation:
# a few seconds each of the benchmark's main workloads.
# A stale profile is harmless: code that has changed since is only less optimised.
set -euo pipefail

cd "$(dirname "$0")/.."
out=${1:?where to write the profile}
work=$(mktemp -d /tmp/witan-profile.XXXXXX)
trap 'rm -rf "$work"' EXIT

# The profile records the binary's path, so run it from a temporary directory.
cp bin/witan-torture "$work/server"

bin/bench --servers witan --binary "$work/server" --profiles "$work" --rounds 1 --duration 4s --jobs 2000 --updates 1s \
  --workloads queue-10k,list-updated,put-4k,put-64k,put-three,put,put-lone,get,quorum-get,mixed
mkdir "$work/v3"
bin/bench --v3 --servers witan --binary "$work/server" --profiles "$work/v3" --rounds 1 --duration 2s \
  --workloads get,put,put-lone,cas,list,put-4k,page,resume,fill,fill-1k,get-three,watch
go tool pprof -proto "$work"/*.pprof "$work"/v3/*.pprof > "$out"
