# The image has two static binaries and nothing else. `make image` prepares the
# build context and builds it.
FROM scratch

# An empty directory: a new volume takes its owner from it.
COPY --chown=65532:65532 volume /var/lib/witan
COPY witan witanctl /usr/local/bin/

# ETCD_* variables, so that flags and both kinds of variables can replace them.
ENV ETCD_DATA_DIR=/var/lib/witan/data \
    ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 \
    ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:2379

USER 65532:65532
VOLUME /var/lib/witan
EXPOSE 2379 2380
HEALTHCHECK --interval=5s --timeout=5s --start-period=30s CMD ["/usr/local/bin/witan", "health"]
ENTRYPOINT ["/usr/local/bin/witan"]
