# The tests with Patroni, Traefik, SeaweedFS and rclone. The Makefile includes this file.

PATRONI   := bin/tools/patroni
TRAEFIK   := bin/tools/conda/traefik/3.7.1
SEAWEEDFS := bin/tools/conda/seaweedfs/4.18
RCLONE    := bin/tools/conda/rclone/1.73.3

# Patroni runs as nobody, who may be unable to read a Python in root's home directory.
$(PATRONI)/installed: scripts/tests/programtest/requirements.txt
	/usr/bin/python3 -m venv --clear $(PATRONI)
	$(PATRONI)/bin/pip install --quiet --requirement $<
	touch $@

PROGRAMS := $(PATRONI) $(TRAEFIK) $(SEAWEEDFS) $(RCLONE)

.PHONY: programs
programs: build bin/test/etcd-3.7 $(PROGRAMS:=/installed) ## run Patroni, Traefik and SeaweedFS on witan and etcd, and back up to SeaweedFS's S3; needs root and micromamba
	WITANTEST_BIN="$(CURDIR)/bin" $(QUICK_BUILD) go test -count=1 -tags e2e -vet=off -v -timeout 40m $(WITHOUT_NETWORK) ./scripts/tests/programtest \
	  -patroni "$(CURDIR)/$(PATRONI)" \
	  -traefik "$(CURDIR)/$(TRAEFIK)/bin/traefik" -weed "$(CURDIR)/$(SEAWEEDFS)/bin/weed" -rclone "$(CURDIR)/$(RCLONE)/bin/rclone" $(ARGS)
