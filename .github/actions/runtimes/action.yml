name: runtimes
description: Puts micromamba, and the Python, Node and JDK of the client libraries, on the PATH. Debian's are too old.
runs:
  using: composite
  steps:
    - id: mamba
      uses: mamba-org/setup-micromamba@v2
      with:
        environment-name: runtimes
        create-args: --channel conda-forge python=3.15 pip nodejs=26 openjdk=25 maven
        init-shell: none
    - run: echo "${{ steps.mamba.outputs.environment-path }}/bin" >>"$GITHUB_PATH"
      shell: bash
