# The targets that run Kubernetes' own programs on witan. The Makefile includes this file, after tests.mk and outside.mk.

KUBE_VERSION := 1.34.3
KUBE_SERVER  := bin/tools/conda/kubernetes-server/$(KUBE_VERSION)
KUBE_CLIENT  := bin/tools/conda/kubernetes-client/$(KUBE_VERSION)

# Helm's command, in the version of the library that checks the chart.
HELM_VERSION := $(shell awk '$$1 == "helm.sh/helm/v3" { print $$2 }' scripts/tests/kubeschema/go.mod 2>/dev/null)
HELM_DIR     := bin/tools/helm/$(HELM_VERSION)

KUBE_PATH := $(CURDIR)/$(KUBE_SERVER)/bin:$(CURDIR)/$(KUBE_CLIENT)/bin:$(CURDIR)/$(HELM_DIR)
KUBE_TEST  = $(V3TEST) go test -count=1 -vet=off -v -timeout 1h $(WITHOUT_NETWORK) ./controlplane -kube-path "$(KUBE_PATH)"

.PHONY: kube-apiserver
kube-apiserver: build bin/test/etcd-3.7 bin/test/etcdutl-3.7 $(KUBE_SERVER)/installed $(KUBE_CLIENT)/installed $(HELM_DIR)/helm ## run Kubernetes' control plane, kubectl and Helm on etcd and on witan; it needs root, micromamba and etcdctl
	$(KUBE_TEST) -parallel 4 -run '^TestKube' $(ARGS)

# buildah needs no daemon. Its images and containers stay below bin.
BUILDAH := buildah --root $(CURDIR)/bin/test/images --runroot $(CURDIR)/bin/test/images/run --storage-driver vfs

.PHONY: kubeadm
kubeadm: build bin/test/etcd-3.7 bin/test/etcdutl-3.7 $(KUBE_SERVER)/installed ## run kubeadm's manifests from the image that the manual builds for it; it needs root, micromamba, buildah and etcdctl
	rm -rf bin/test/images
	$(MAKE) image-kubeadm DOCKER_BUILD="$(BUILDAH) build --isolation chroot --format docker --pull-never" \
	  KUBEADM_IMAGE=registry.example.com/witan/etcd:$(VERSION)
	$(KUBE_TEST) -run '^TestStaticPods$$' -buildah "$(BUILDAH)" $(ARGS)

.PHONY: bench-kube
bench-kube: build bin/etcd-3.7 $(KUBE_SERVER)/installed ## compare with etcd 3.7 under Kubernetes' control plane, in about 10 minutes; it needs root and micromamba
	$(KUBE_TEST) -run '^TestBenchmark$$' -rounds 3 $(ARGS)

# Most of the time goes into compiling Kubernetes' libraries, which is faster without optimisation.
$(HELM_DIR)/helm:
	CGO_ENABLED=0 $(REUSE_MEMORY) GOBIN="$(CURDIR)/$(@D)" \
	  go install '-gcflags=all=-dwarf=false -l -c=1 -N' '-gcflags=std=-dwarf=false -c=1' helm.sh/helm/v3/cmd/helm@$(HELM_VERSION)
