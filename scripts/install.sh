#!/usr/bin/env bash
# Copies bin/witan and bin/witanctl to a directory on the PATH (`make install`).
# usage, from the root of the repository: scripts/install.sh [DIRECTORY]
set -euo pipefail

# default_dir prints the first usual directory that is on the PATH and needs no sudo, or else that of `go install`.
default_dir() {
  local gobin dir
  gobin=$(go env GOBIN)
  gobin=${gobin:-$(go env GOPATH | cut -d: -f1)/bin}
  for dir in "$gobin" ~/.local/bin ~/bin /usr/local/bin; do
    if [[ :$PATH: == *:"$dir":* ]] && mkdir -p "$dir" 2>/dev/null && [ -w "$dir" ]; then
      echo "$dir"
      return
    fi
  done
  echo "$gobin"
}

dir=${1:-$(default_dir)}
mkdir -p "$dir"
install -m 0755 bin/witan bin/witanctl "$dir"
echo "Installed witan and witanctl in $dir."
if ! [ "$(command -v witan)" -ef "$dir/witan" ]; then
  echo "To let your shell find them, run: export PATH=\"$(cd "$dir" && pwd):\$PATH\""
fi
