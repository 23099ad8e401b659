# Builds witan from source. The image has two static binaries, their licenses, links with etcd's names, CA certificates, two user names, and nothing else.
# From the root of the repository: docker build --file deployments/Dockerfile .
ARG GO_IMAGE=golang:1.27

FROM ${GO_IMAGE} AS build
ARG GOPROXY
ENV CGO_ENABLED=0
WORKDIR /volume
# COPY keeps the mode of a directory only inside the one that it copies.
RUN ["install", "-d", "-m", "1777", "/rootfs/tmp"]
RUN ["install", "-D", "-m", "0644", "/etc/ssl/certs/ca-certificates.crt", "/rootfs/etc/ssl/certs/ca-certificates.crt"]
WORKDIR /src
COPY . .
RUN ["install", "-m", "0644", "deployments/rootfs/etc/passwd", "deployments/rootfs/etc/group", "/rootfs/etc/"]
RUN ["go", "run", "./scripts/gen/notices", "/NOTICES.txt"]
# The flags are those of the Makefile.
RUN ["go", "build", "-trimpath", "-pgo=cmd/witan/default.pgo", "-tags=grpcnotrace,validator_novalidatefn", "-ldflags=-s -w", "-o", "/out/", "./cmd/witan", "./cmd/witanctl"]

FROM scratch

COPY --from=build /rootfs/ /
# Empty directories for the data and the cluster key: a new volume takes its owner from them.
COPY --from=build --chown=65532:65532 /volume /var/lib/witan
COPY --from=build --chown=65532:65532 /volume /etc/witan
# Where command lines for etcd's image put the data. That image runs as root, and so can create them.
COPY --from=build --chown=65532:65532 /volume /etcd-data
COPY --from=build --chown=65532:65532 /volume /etcd
COPY --from=build --chown=65532:65532 /volume /data.etcd
COPY --from=build --chown=65532:65532 /volume /default.etcd
COPY --from=build --chown=65532:65532 /volume /var/lib/etcd
# Where the volume of Bitnami's image is mounted.
COPY --from=build --chown=65532:65532 /volume /bitnami
COPY --from=build --chown=65532:65532 /volume /bitnami/etcd
COPY --from=build --chown=65532:65532 /volume /bitnami/etcd/data
COPY --from=build /NOTICES.txt /usr/share/doc/witan/
COPY --from=build /out/ /usr/local/bin/
COPY deployments/links/ /usr/local/bin/

# These are defaults: every flag, variable and configuration file overrides them.
ENV ETCD_DEFAULT_DATA_DIR=/var/lib/witan/data \
    ETCD_DEFAULT_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 \
    ETCD_DEFAULT_ADVERTISE_CLIENT_URLS=http://127.0.0.1:2379
# The same directory, for scripts in derived images. witan recognizes this copy by its "/./", and treats it as a default.
ENV ETCD_DATA_DIR=/var/lib/witan/./data
# Makes witan refuse to create its data outside a volume while one of yours is unused.
ENV WITAN_IN_CONTAINER=true

USER 65532:65532
# As a volume, /tmp is writable in a read-only container too.
VOLUME /var/lib/witan /tmp
EXPOSE 2379 2380
HEALTHCHECK --interval=5s --timeout=5s --start-period=30s CMD ["/usr/local/bin/witan", "health"]
ENTRYPOINT ["/usr/local/bin/witan"]
