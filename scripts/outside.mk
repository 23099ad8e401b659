# What the tests of outside programs share: installing them, and running them without a network. The Makefile includes this file.

# bin/tools/conda/NAME/VERSION/installed installs that package of conda-forge. Its programs are in bin, beside that file.
bin/tools/conda/%/installed:
	@command -v micromamba >/dev/null || { echo "installing $(subst /, ,$*) needs micromamba on the PATH" >&2; exit 1; }
	rm -rf $(@D)
	micromamba create --quiet --yes --prefix "$(CURDIR)/$(@D)" --override-channels --channel conda-forge $(subst /,=,$*)
	touch $@

# This flag of go test runs the test, and all that it starts, in a network namespace that has only loopback. It needs
# root, and everything must have been downloaded and compiled before.
WITHOUT_NETWORK := -exec "unshare --net sh -ec 'ip link set lo up; exec \"\$$@\"' -"
