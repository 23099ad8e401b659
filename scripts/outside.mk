# What the tests of outside programs share: installing them, and running them without a network. The Makefile includes this file.

# bin/tools/conda/NAME/VERSION/installed installs that package of conda-forge. Its programs are in bin, beside that file.
bin/tools/conda/%/installed:
	@command -v micromamba >/dev/null || { echo "installing $(subst /, ,$*) needs micromamba on the PATH" >&2; exit 1; }
	rm -rf $(@D)
	micromamba create --quiet --yes --prefix "$(CURDIR)/$(@D)" --override-channels --channel conda-forge $(subst /,=,$*)
	touch $@

# The linters of Python must run on the version that they check, so Debian's will not do.
PYTHON_TOOLS := bin/tools/python
$(PYTHON_TOOLS)/installed: scripts/python-tools.txt
	python3 -m venv --clear $(@D)
	$(@D)/bin/pip install --quiet --disable-pip-version-check --requirement $<
	touch $@

# This flag of go test runs the test, and all that it starts, in a network namespace that has only loopback. It needs
# root, and everything must have been downloaded and compiled before.
WITHOUT_NETWORK := -exec "unshare --net sh -ec 'ip link set lo up; exec \"\$$@\"' -"
