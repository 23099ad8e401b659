# Three members with three key groups. The file also works with Compose 1.29.
# `docker compose up` builds and starts them; docs/containers.md shows what else to do.
# DEMO_PORT1 to DEMO_PORT5 and DEMO_DNS_PORT choose other ports on the host, GO_IMAGE another image to compile in.

x-member: &member
  build:
    context: ..
    dockerfile: deployments/Dockerfile
    args:
      GO_IMAGE: ${GO_IMAGE:-golang:1.27}
      GOPROXY: ${GOPROXY:-}
    labels: ["witan.image=${COMPOSE_PROJECT_NAME:-witan-demo}:latest"] # for `make demo-down`
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 512m
  networks: [cluster]

# Members that join with `--profile five`.
x-extra: &extra
  <<: *member
  profiles: [five]

x-settings: &settings
  WITAN_GROUPS: "3"
  WITAN_LISTEN_DNS: 0.0.0.0:8600
  WITAN_LISTEN_PEER_URLS: http://0.0.0.0:2380
  WITAN_INITIAL_CLUSTER: witan1=http://witan1:2380,witan2=http://witan2:2380,witan3=http://witan3:2380
  # The same settings serve for the first start, a restart, and a start after the volume was lost.
  WITAN_INITIAL_CLUSTER_STATE: auto
  WITAN_REPLACE_LOST_SELF: "true"
  # The peer port is not published, so the demo does without TLS.
  WITAN_PEER_INSECURE: "true"
  # For the dry run of `witan recover`; nothing else is writable.
  TMPDIR: /var/lib/witan

# Each member advertises two client URLs: one for the host, one for containers on the network.
# Each has its own tag, because Compose builds services at the same time.
services:
  witan1:
    <<: *member
    image: ${COMPOSE_PROJECT_NAME:-witan-demo}:witan1
    environment:
      <<: *settings
      WITAN_NAME: witan1
      WITAN_INITIAL_ADVERTISE_PEER_URLS: http://witan1:2380
      WITAN_ADVERTISE_CLIENT_URLS: http://127.0.0.1:${DEMO_PORT1:-2379},http://witan1:2379
    ports:
      - "127.0.0.1:${DEMO_PORT1:-2379}:2379"
      - "127.0.0.1:${DEMO_DNS_PORT:-8600}:8600/udp"
      - "127.0.0.1:${DEMO_DNS_PORT:-8600}:8600/tcp"
    volumes: ["witan1:/var/lib/witan"]

  witan2:
    <<: *member
    image: ${COMPOSE_PROJECT_NAME:-witan-demo}:witan2
    environment:
      <<: *settings
      WITAN_NAME: witan2
      WITAN_INITIAL_ADVERTISE_PEER_URLS: http://witan2:2380
      WITAN_ADVERTISE_CLIENT_URLS: http://127.0.0.1:${DEMO_PORT2:-22379},http://witan2:2379
    ports: ["127.0.0.1:${DEMO_PORT2:-22379}:2379"]
    volumes: ["witan2:/var/lib/witan"]

  witan3:
    <<: *member
    image: ${COMPOSE_PROJECT_NAME:-witan-demo}:witan3
    environment:
      <<: *settings
      WITAN_NAME: witan3
      WITAN_INITIAL_ADVERTISE_PEER_URLS: http://witan3:2380
      WITAN_ADVERTISE_CLIENT_URLS: http://127.0.0.1:${DEMO_PORT3:-32379},http://witan3:2379
    ports: ["127.0.0.1:${DEMO_PORT3:-32379}:2379"]
    volumes: ["witan3:/var/lib/witan"]

  witan4:
    <<: *extra
    image: ${COMPOSE_PROJECT_NAME:-witan-demo}:witan4
    environment:
      <<: *settings
      WITAN_NAME: witan4
      WITAN_INITIAL_CLUSTER: witan1=http://witan1:2380,witan2=http://witan2:2380,witan3=http://witan3:2380,witan4=http://witan4:2380
      WITAN_INITIAL_ADVERTISE_PEER_URLS: http://witan4:2380
      WITAN_ADVERTISE_CLIENT_URLS: http://127.0.0.1:${DEMO_PORT4:-14379},http://witan4:2379
    ports: ["127.0.0.1:${DEMO_PORT4:-14379}:2379"]
    volumes: ["witan4:/var/lib/witan"]

  witan5:
    <<: *extra
    image: ${COMPOSE_PROJECT_NAME:-witan-demo}:witan5
    environment:
      <<: *settings
      WITAN_NAME: witan5
      WITAN_INITIAL_CLUSTER: witan1=http://witan1:2380,witan2=http://witan2:2380,witan3=http://witan3:2380,witan5=http://witan5:2380
      WITAN_INITIAL_ADVERTISE_PEER_URLS: http://witan5:2380
      WITAN_ADVERTISE_CLIENT_URLS: http://127.0.0.1:${DEMO_PORT5:-15379},http://witan5:2379
    ports: ["127.0.0.1:${DEMO_PORT5:-15379}:2379"]
    volumes: ["witan5:/var/lib/witan"]

networks:
  cluster:

volumes:
  witan1:
  witan2:
  witan3:
  witan4:
  witan5:
