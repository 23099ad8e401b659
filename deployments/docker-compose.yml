# Three members with three key groups, for docker-compose 1.29 and docker compose.
# `make demo` builds the image and starts them; `make demo-down` removes everything.
# DEMO_PORT1, DEMO_PORT2 and DEMO_PORT3 choose other ports on the host.

x-member: &member
  image: ${COMPOSE_PROJECT_NAME:-witan-demo}:latest
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 512m
  networks: [cluster]

x-settings: &settings
  WITAN_GROUPS: "3"
  WITAN_LISTEN_PEER_URLS: http://0.0.0.0:2380
  WITAN_INITIAL_CLUSTER: witan1=http://witan1:2380,witan2=http://witan2:2380,witan3=http://witan3:2380
  # The same settings serve for the first start, a restart, and a start after the volume was lost.
  WITAN_INITIAL_CLUSTER_STATE: auto
  WITAN_REPLACE_LOST_SELF: "true"
  # The peer port is not published, so the demo does without TLS.
  WITAN_PEER_INSECURE: "true"
  # The advertised client URLs are for the host. In a container, witanctl stays with the local member.
  WITANCTL_NO_SYNC: "true"

services:
  witan1:
    <<: *member
    environment:
      <<: *settings
      WITAN_NAME: witan1
      WITAN_INITIAL_ADVERTISE_PEER_URLS: http://witan1:2380
      WITAN_ADVERTISE_CLIENT_URLS: http://127.0.0.1:${DEMO_PORT1:-2379}
    ports: ["127.0.0.1:${DEMO_PORT1:-2379}:2379"]
    volumes: ["witan1:/var/lib/witan"]

  witan2:
    <<: *member
    environment:
      <<: *settings
      WITAN_NAME: witan2
      WITAN_INITIAL_ADVERTISE_PEER_URLS: http://witan2:2380
      WITAN_ADVERTISE_CLIENT_URLS: http://127.0.0.1:${DEMO_PORT2:-22379}
    ports: ["127.0.0.1:${DEMO_PORT2:-22379}:2379"]
    volumes: ["witan2:/var/lib/witan"]

  witan3:
    <<: *member
    environment:
      <<: *settings
      WITAN_NAME: witan3
      WITAN_INITIAL_ADVERTISE_PEER_URLS: http://witan3:2380
      WITAN_ADVERTISE_CLIENT_URLS: http://127.0.0.1:${DEMO_PORT3:-32379}
    ports: ["127.0.0.1:${DEMO_PORT3:-32379}:2379"]
    volumes: ["witan3:/var/lib/witan"]

networks:
  cluster:

volumes:
  witan1:
  witan2:
  witan3:
