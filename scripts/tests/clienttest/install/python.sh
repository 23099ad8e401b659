#!/usr/bin/env bash
# Installs the library from its wheel and from its directory, and runs the example with each. See packages_test.go.
# It must not use a git+file URL, with which git starts thousands of processes if the clone is shallow.
set -euo pipefail

cp example example.py
cp -R "$REPOSITORY/openapi/python" source # pip leaves files in the directory that it builds
"$RUNTIME" -m venv env
for source in "$PACKAGES"/witan_kv-*.whl ./source; do
  env/bin/python -m pip install --quiet --cache-dir "$REPOSITORY/bin/tools/pip" --force-reinstall "$source" >&2
  test -e env/lib/python*/site-packages/witan_kv/py.typed
  grep -q '^# witan-kv' env/lib/python*/site-packages/witan_kv-*.dist-info/METADATA # the README
  env/bin/python -c 'import witan_kv.aio'
  env/bin/python example.py >output
  cat output >&2
done
cat output
