# The targets that measure speed and memory. The Makefile includes this file.

.PHONY: bench
bench: build bin/bench ## compare the v2 API with etcd 3.4, in about five minutes
	bin/bench $(ARGS)

.PHONY: bench-release
bench-release: build bin/bench bin/witan-$(RELEASE) ## the same, and with the last release (ARGS=--v3 needs bin/etcd-3.7)
	bin/bench --against bin/witan-$(RELEASE) $(ARGS)

.PHONY: bench-v3
bench-v3: build bin/bench bin/etcd-3.7 ## compare the v3 API with etcd 3.7, in about 13 minutes
	bin/bench --v3 $(ARGS)

.PHONY: bench-dns
bench-dns: build bin/bench ## measure DNS with 1,000 services, in under a minute
	bin/bench --dns $(ARGS)

.PHONY: bench-uses
bench-uses: build bin/bench bin/etcd-3.7 ## measure locks and queues over HTTP, in about five minutes (needs nats-server)
	bin/bench --uses $(ARGS)

.PHONY: bench-waiting
bench-waiting: build ## count the waiting clients that fit in 256 MiB, in about a minute
	CGO_ENABLED=0 go run -trimpath ./scripts/bench/waitbench $(ARGS)

.PHONY: bench-crowds
bench-crowds: build ## check that crowds of clients keep a member below 256 MiB, in about two minutes
	CGO_ENABLED=0 go run -trimpath ./scripts/bench/crowdbench $(ARGS)

.PHONY: bench-failover
bench-failover: build bin/etcd-3.7 bin/java ## measure how long clients stall when a member fails, beside etcd 3.7, in about 25 minutes (ARGS="-rows kill" for some rows of the members)
	CGO_ENABLED=0 go run -trimpath ./scripts/bench/failoverbench $(ARGS)
	$(if $(ARGS),,CGO_ENABLED=0 go run -trimpath ./scripts/bench/clientbench -failover)

.PHONY: sizing
sizing: build bin/bench ## measure stores of up to ten million keys, and clusters of up to seven members
	bin/bench --sizing $(ARGS)

.PHONY: gobench
gobench: ## run the Go benchmarks (PKG=./store for one package)
	go test -run '^$$' -bench . -benchmem $(PKG)

.PHONY: profile
profile: bin/bench bin/witan-torture ## record a new CPU profile for profile-guided optimisation
	scripts/profile.sh $(PROFILE)

.PHONY: bin/bench
bin/bench:
	CGO_ENABLED=0 go build -trimpath -o $@ ./scripts/bench

# The reference for the v3 API, optimised for the benchmark. The module scripts/tests/v3test names its version.
bin/etcd-3.7: scripts/tests/v3test/go.mod
	CGO_ENABLED=0 go -C scripts/tests/v3test build -trimpath -o $(CURDIR)/$@ ./etcd

bin/witan-$(RELEASE):
	source=$$(scripts/release-source.sh $(RELEASE)); \
	make -C "$$source" build VERSION=$$(awk '/^$(RELEASE)/ { print $$2 }' scripts/releases.txt) COMMIT=$(RELEASE); \
	cp "$$source/bin/witan" $@
