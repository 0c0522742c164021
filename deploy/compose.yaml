# Runs three servers on this machine, each with its own volume:
#   dotnet publish -c Release src/AkkaKv.Server --os linux -t:PublishContainer    # On Linux, -p:PublishProfile=native leaves out .NET.
#   docker compose -f deploy/compose.yaml up --detach
#   docker compose -f deploy/compose.yaml run --rm init    # Creates the cluster at the first start.
# Clients connect to 7001, 7002 and 7003, or to the sentinels on 26379, 26380 and 26381, which send them all to one server.
x-server: &server
  image: akkakv:latest
  user: root # New Docker volumes belong to root.
  restart: unless-stopped
  stop_grace_period: 30s
  healthcheck:
    # The image has no curl. The server binds its host name, not localhost.
    test:
      - CMD
      - bash
      - -c
      - exec 3<>/dev/tcp/$$HOSTNAME/8080 && printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3 && read -r _ status _ <&3 && [ "$$status" = 200 ]
    interval: 5s
    timeout: 3s
    start_period: 60s
  configs:
    - source: servers
      target: /etc/akkakv/akkakv.conf

services:
  kv1:
    <<: *server
    hostname: kv1
    command: [serve, --config, /etc/akkakv/akkakv.conf, --server, "1", --data, /data]
    ports: ["7001:6379", "8001:8080", "26379:26379"]
    volumes: [kv1:/data]
  kv2:
    <<: *server
    hostname: kv2
    command: [serve, --config, /etc/akkakv/akkakv.conf, --server, "2", --data, /data]
    ports: ["7002:6379", "8002:8080", "26380:26379"]
    volumes: [kv2:/data]
  kv3:
    <<: *server
    hostname: kv3
    command: [serve, --config, /etc/akkakv/akkakv.conf, --server, "3", --data, /data]
    ports: ["7003:6379", "8003:8080", "26381:26379"]
    volumes: [kv3:/data]
  init:
    image: akkakv:latest
    profiles: [init]
    command: [init, --servers, "kv1:6379,kv2:6379,kv3:6379"]

configs:
  servers:
    file: akkakv.conf

volumes:
  kv1:
  kv2:
  kv3:
