#!/usr/bin/env bash
# Runs the library's wheel with real parsers and green threads. See python_test.go.
set -euo pipefail

"${0%/*}/python-env.sh" eventlet gevent PyYAML tomlkit
for threads in eventlet gevent; do
  timeout 120 env/bin/python -B "$REPOSITORY/scripts/tests/clienttest/drivers/ecosystem_checks.py" "$threads"
done
