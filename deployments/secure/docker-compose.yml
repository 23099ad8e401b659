# Three members with TLS and users. Before the first `docker compose up`, run
# `docker compose run --rm init`: see docs/containers.md.
# DEMO_PORT1 to DEMO_PORT3 choose other ports on the host, IMAGE another image.

x-member: &member
  image: ${IMAGE:-witan:latest} # from `make image`
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 512m
  networks: [cluster]

x-settings: &settings
  WITAN_CLUSTER_KEY: /etc/witan/cluster.key
  WITAN_JOIN: witan1,witan2,witan3
  WITAN_TLS_SAN: 127.0.0.1 # for clients on the host
  WITAN_LISTEN_CLIENT_URLS: https://0.0.0.0:2379
  WITAN_LISTEN_PEER_URLS: https://0.0.0.0:2380
  # For the dry run of `witan recover`; nothing else is writable.
  TMPDIR: /var/lib/witan

# Each member advertises two client URLs: one for the host, one for containers on the network.
services:
  witan1:
    <<: *member
    environment: &first
      <<: *settings
      WITAN_ADDRESS: witan1
      WITAN_ADVERTISE_CLIENT_URLS: https://127.0.0.1:${DEMO_PORT1:-2379},https://witan1:2379
    ports: ["127.0.0.1:${DEMO_PORT1:-2379}:2379"]
    volumes: ["witan1:/var/lib/witan", "key:/etc/witan:ro"]

  witan2:
    <<: *member
    environment:
      <<: *settings
      WITAN_ADDRESS: witan2
      WITAN_ADVERTISE_CLIENT_URLS: https://127.0.0.1:${DEMO_PORT2:-22379},https://witan2:2379
    ports: ["127.0.0.1:${DEMO_PORT2:-22379}:2379"]
    volumes: ["witan2:/var/lib/witan", "key:/etc/witan:ro"]

  witan3:
    <<: *member
    environment:
      <<: *settings
      WITAN_ADDRESS: witan3
      WITAN_ADVERTISE_CLIENT_URLS: https://127.0.0.1:${DEMO_PORT3:-32379},https://witan3:2379
    ports: ["127.0.0.1:${DEMO_PORT3:-32379}:2379"]
    volumes: ["witan3:/var/lib/witan", "key:/etc/witan:ro"]

  # The profile keeps `up` from running it: a lost volume must not found a second cluster.
  init:
    <<: *member
    profiles: [init]
    restart: "no"
    command: [init]
    environment: *first
    volumes: ["witan1:/var/lib/witan", "key:/etc/witan"]

networks:
  cluster:

volumes:
  key:
  witan1:
  witan2:
  witan3:
