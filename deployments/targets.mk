# The targets for the image, the demo, packages and releases. The Makefile includes this file.

ARCH     ?= $(shell go env GOARCH)
IMAGE    ?= witan:latest
# kubeadm appends /etcd to its imageRepository, and needs a semantic version as the tag.
KUBEADM_IMAGE ?= witan/etcd:$(VERSION:v%=%)
DOCKER_BUILD  ?= docker build --force-rm
PACKAGES ?= bin/packages
# The image's CA certificates: those of Debian, Fedora, openSUSE or macOS.
CA_FILE  ?= $(firstword $(wildcard /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem /etc/ssl/cert.pem))

PLATFORMS := bin/linux-amd64 bin/linux-arm64 bin/darwin-arm64

.PHONY: demo
demo: build ## run three members in Docker on 127.0.0.1:2379, 22379 and 32379, with a guided tour
	@scripts/demo.sh up

.PHONY: demo-down
demo-down: ## remove the containers, volumes, network and image of make demo
	@scripts/demo.sh down

.PHONY: image
image: bin/linux-$(ARCH) ## build the container image (IMAGE=witan:latest)
	mkdir -p $</volume
	install -d -m 1777 $</rootfs/tmp
	install -d -m 0755 $</rootfs/etc $</rootfs/etc/ssl $</rootfs/etc/ssl/certs
	install -m 0644 "$(or $(CA_FILE),$(error no CA certificates found; name their file with CA_FILE))" $</rootfs/etc/ssl/certs/ca-certificates.crt
	install -m 0644 deployments/rootfs/etc/* $</rootfs/etc
	cp -RPf deployments/links $</
	chmod 0755 $</*
	$(QUICK_BUILD) go run ./scripts/gen/notices $</NOTICES.txt $(<F)
	chmod 0644 $</NOTICES.txt
	$(DOCKER_BUILD) --quiet --platform linux/$(ARCH) --label witan.image=$(IMAGE) --tag $(IMAGE) --file deployments/Dockerfile.prebuilt $<

.PHONY: image-kubeadm
image-kubeadm: image ## build the image for kubeadm's static pod (KUBEADM_IMAGE=REPOSITORY/etcd:VERSION)
	$(DOCKER_BUILD) --quiet --platform linux/$(ARCH) --label witan.image=$(KUBEADM_IMAGE) --tag $(KUBEADM_IMAGE) \
	  --build-arg IMAGE=$(IMAGE) --file deployments/Dockerfile.kubeadm bin/linux-$(ARCH)/volume

.PHONY: packages
packages: bin/linux-$(ARCH) bin/share bin/doc bin/tools/nfpm ## build deb and rpm packages into bin/packages (ARCH=arm64)
	scripts/packages.sh $(VERSION) $(ARCH) $(PACKAGES)

.PHONY: cross
cross: $(PLATFORMS) bin/windows-amd64 ## build for linux/amd64, linux/arm64 and darwin/arm64, and witanctl for windows/amd64, into bin/OS-ARCH

.PHONY: sbom
sbom: build bin/tools/cyclonedx-gomod ## list the modules in the binaries as CycloneDX, in bin/*.cdx.json
	for name in witan witanctl; do bin/tools/cyclonedx-gomod bin -json -std -version $(VERSION) -output bin/$$name.cdx.json bin/$$name; done

.PHONY: reproducible
reproducible: bin/tools/nfpm ## build the last commit twice and compare binaries and packages
	scripts/reproducible.sh

# The version of etcd that witan reports.
ETCD_RELEASE = $(shell sed -n 's/.*V3 = "\(.*\)"/\1/p' internal/buildinfo/*.go)

.PHONY: release
release: bin/tools/goreleaser bin/tools/cyclonedx-gomod ## build all files of a release into bin/release, without publishing them
	PATH="$(CURDIR)/bin/tools:$$PATH" VERSION=$(VERSION:v%=%) COMMIT=$(COMMIT) PROFILE=$(PROFILE) TAGS=$(TAGS) ETCD_RELEASE=$(ETCD_RELEASE) \
	  goreleaser release --config deployments/goreleaser.yml --clean --snapshot $(ARGS)

.PHONY: version
version: ## print the version
	@echo $(VERSION)

.PHONY: tags
tags: ## give each release in scripts/releases.txt its git tag
	@scripts/tags.sh

.PHONY: deploytest
deploytest: PKG := ./scripts/tests/deploytest
deploytest: ## run the packages, docs/operations.md, the Compose demo, the pods of the StatefulSet and the clients of DNS; it needs root and Docker
	CGO_ENABLED=0 go test $(QUICK_GCFLAGS) -p 1 -timeout 1h $(call TAGGED,TestLong)

.PHONY: manifests
manifests: ## check the Helm chart and the Kubernetes manifests; ARGS=-update generates the manifests from the chart
	$(QUICK_BUILD) go -C scripts/tests/kubeschema test -count=1 -vet=off . $(ARGS)

.PHONY: bin/test/kubeschema
bin/test/kubeschema:
	$(QUICK_BUILD) go -C scripts/tests/kubeschema build -o "$(CURDIR)/$@" .

.PHONY: $(PLATFORMS)
$(PLATFORMS): bin/%:
	GOOS=$(firstword $(subst -, ,$*)) GOARCH=$(lastword $(subst -, ,$*)) $(GO_BUILD) -o $@/ ./cmd/...

# The server does not run on Windows.
.PHONY: bin/windows-amd64
bin/windows-amd64:
	GOOS=windows GOARCH=amd64 $(GO_BUILD) -o $@/ ./cmd/witanctl

# Manual pages and completions, laid out as under /usr/share.
.PHONY: bin/share
bin/share: build
	rm -rf $@
	mkdir -p $@/{man/man1,bash-completion/completions,zsh/site-functions,fish/vendor_completions.d}
	bin/witan man > $@/man/man1/witan.1
	bin/witanctl man $@/man/man1
	gzip -9n $@/man/man1/*
	for name in witan witanctl; do \
	  bin/$$name completion bash > $@/bash-completion/completions/$$name; \
	  bin/$$name completion zsh > $@/zsh/site-functions/_$$name; \
	  bin/$$name completion fish > $@/fish/vendor_completions.d/$$name.fish; \
	done

# The pages with links that work where they are installed, and the licenses, in bin/doc/package and bin/doc/archive.
.PHONY: bin/doc
bin/doc:
	rm -rf $@
	umask 022; $(QUICK_BUILD) go run ./scripts/gen/packdocs $(subst unknown,HEAD,$(COMMIT:-dirty=)) $@
	umask 022; $(QUICK_BUILD) go run ./scripts/gen/notices $@/package/NOTICES.txt $(notdir $(PLATFORMS)) windows-amd64
	cp -p $@/package/NOTICES.txt $@/archive

# Dates in packages and manual pages are those of the commit, so that builds are reproducible.
SOURCE_DATE_EPOCH ?= $(shell git log -1 --format=%ct 2>/dev/null || date +%s)
packages bin/share: export SOURCE_DATE_EPOCH := $(SOURCE_DATE_EPOCH)

bin/tools/nfpm:
	$(QUICK_BUILD) GOBIN="$(CURDIR)/$(@D)" go install github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.43.4

bin/tools/goreleaser:
	$(QUICK_BUILD) GOBIN="$(CURDIR)/$(@D)" go install github.com/goreleaser/goreleaser/v2@v2.12.7

bin/tools/cyclonedx-gomod:
	$(QUICK_BUILD) GOBIN="$(CURDIR)/$(@D)" go install github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@v1.10.0
