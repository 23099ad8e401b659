#!/usr/bin/env bash
# Creates the virtual environment "env" with the library's wheel and the packages in the arguments.
set -euo pipefail

"$RUNTIME" -m venv env
env/bin/pip install --quiet --cache-dir "$REPOSITORY/bin/tools/pip" --constraint "${0%/*}/python-constraints.txt" \
  "$PACKAGES"/witan_kv-*.whl "$@"
