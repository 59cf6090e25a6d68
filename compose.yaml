# Three nodes behind a load balancer, built from source, to try inkmesh with Docker or Podman:
#
#     docker compose up        # or: podman-compose up
#
# Then open http://127.0.0.1:8090/?board=demo. docs/trial.md#with-compose has more commands.

x-node: &node
  image: localhost/inkmesh-compose-node
  pull_policy: never
  stop_grace_period: 15s

services:
  ws1:
    <<: *node
    # Only this service builds the image. Three builds at once would need three times the memory.
    build: {context: ., dockerfile: deploy/compose/Containerfile, target: compose-node}
    command: [node, --config, /etc/inkmesh/cluster.yaml, --node, ws1]
    volumes: ["ws1:/var/lib/inkmesh"]
  ws2:
    <<: *node
    command: [node, --config, /etc/inkmesh/cluster.yaml, --node, ws2]
    volumes: ["ws2:/var/lib/inkmesh"]
  ws3:
    <<: *node
    command: [node, --config, /etc/inkmesh/cluster.yaml, --node, ws3]
    volumes: ["ws3:/var/lib/inkmesh"]
  balancer:
    image: localhost/inkmesh-compose-balancer
    build: {context: ., dockerfile: deploy/compose/Containerfile, target: compose-balancer}
    pull_policy: never
    # Only on loopback, because the cluster asks for no tokens.
    ports: ["127.0.0.1:8090:8090"]

volumes:
  ws1: {}
  ws2: {}
  ws3: {}
