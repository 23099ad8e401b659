#!/usr/bin/env bash
# Installs the FastAPI example with the library's wheel, and writes the script that starts it. See examples_test.go.
set -euo pipefail

"${0%/*}/python-env.sh" fastapi uvicorn
cp "$REPOSITORY/openapi/python/examples/fastapi_app.py" .
cat >start <<'END'
#!/bin/sh
exec env/bin/python -m uvicorn fastapi_app:app --port "$PORT"
END
chmod +x start
