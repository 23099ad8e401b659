#!/usr/bin/env bash
# Creates the virtual environment "env" with the library's wheel and the packages in the arguments.
# It uses Debian's Python and not $RUNTIME, because these packages no longer support the library's oldest.
set -euo pipefail

/usr/bin/python3 -m venv env
env/bin/pip install --quiet --cache-dir "$REPOSITORY/bin/tools/pip" --constraint "${0%/*}/python-constraints.txt" \
  "$PACKAGES"/witan_kv-*.whl "$@"
