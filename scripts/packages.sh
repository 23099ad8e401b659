#!/usr/bin/env bash
# Packs what `make packages` has built as deb and rpm.
# usage: scripts/packages.sh VERSION ARCH DIRECTORY
set -euo pipefail
cd "$(dirname "$0")/.."

# package_version turns a release's name, or the output of `git describe`, into a version that dpkg
# and rpm sort correctly: 0.0.0~TIME.abc < 1.2.0~rc1 < 1.2.0 < 1.2.0+3.gabc.
package_version() {
  if [[ $1 =~ ^v?[0-9]+\.[0-9]+ ]]; then
    sed -E 's/^v//; s/-([0-9]+-g[0-9a-f]+)/+\1/; s/^([0-9.]+)-/\1~/; s/-/./g' <<<"$1"
  else
    echo "0.0.0~${SOURCE_DATE_EPOCH:-0}.${1//-/.}"
  fi
}

mkdir -p "$3"
sed -f deployments/packages/etcd-service.sed deployments/packages/witan.service >bin/etcd.service
for package in witan witan-etcd; do
  for format in deb rpm; do
    VERSION=$(package_version "$1") ARCH=$2 \
      bin/tools/nfpm package --config "deployments/packages/$package.yml" --packager $format --target "$3"
  done
done
