# The cluster file for compose.yaml: see docs/reference/configuration.md. `docker compose up --build` applies changes.

# Browsers cannot reach the nodes, so each node advertises the balancer. The host names are those of the services.
nodes:
  - id: ws1
    client: &client {listen: "0.0.0.0:8081", advertise: "http://127.0.0.1:8090"}
    gossip: {listen: "0.0.0.0:9081", advertise: "ws1:9081"}
    mesh: {listen: "0.0.0.0:10081", advertise: "ws1:10081"}
  - id: ws2
    client: *client
    gossip: {listen: "0.0.0.0:9081", advertise: "ws2:9081"}
    mesh: {listen: "0.0.0.0:10081", advertise: "ws2:10081"}
  - id: ws3
    client: *client
    gossip: {listen: "0.0.0.0:9081", advertise: "ws3:9081"}
    mesh: {listen: "0.0.0.0:10081", advertise: "ws3:10081"}

storage:
  path: /var/lib/inkmesh/{node}

# No tokens and no keys, because only this machine reaches the balancer and the containers' network.
auth: none
insecure: true
