#!/usr/bin/env bash
# Installs the Flask example with the library's wheel, and writes the script that starts it. See examples_test.go.
set -euo pipefail

"${0%/*}/python-env.sh" flask gunicorn
cp "$REPOSITORY"/openapi/python/examples/{flask_app.py,gunicorn.conf.py} .
printf '#!/bin/sh\nexec env/bin/python -m gunicorn flask_app:app\n' >start
chmod +x start
