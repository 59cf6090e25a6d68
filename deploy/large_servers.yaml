# Three servers of 8 cores, with two nodes each. A larger server gets one more node for every 4 cores, on the next ports.
# docs/operating/large_servers.md has the steps. `inkmesh keygen` prints the keys.

nodes:
  - {id: a1, machine: a, client: {listen: "10.0.0.7:8081", advertise: "https://draw.example.org"}, gossip: 10.0.0.7:9081, mesh: 10.0.0.7:10081, key: "ed25519:..."}
  - {id: a2, machine: a, client: {listen: "10.0.0.7:8082", advertise: "https://draw.example.org"}, gossip: 10.0.0.7:9082, mesh: 10.0.0.7:10082, key: "ed25519:..."}
  - {id: b1, machine: b, client: {listen: "10.0.0.8:8081", advertise: "https://draw.example.org"}, gossip: 10.0.0.8:9081, mesh: 10.0.0.8:10081, key: "ed25519:..."}
  - {id: b2, machine: b, client: {listen: "10.0.0.8:8082", advertise: "https://draw.example.org"}, gossip: 10.0.0.8:9082, mesh: 10.0.0.8:10082, key: "ed25519:..."}
  - {id: c1, machine: c, client: {listen: "10.0.0.9:8081", advertise: "https://draw.example.org"}, gossip: 10.0.0.9:9081, mesh: 10.0.0.9:10081, key: "ed25519:..."}
  - {id: c2, machine: c, client: {listen: "10.0.0.9:8082", advertise: "https://draw.example.org"}, gossip: 10.0.0.9:9082, mesh: 10.0.0.9:10082, key: "ed25519:..."}

key_file: /etc/inkmesh/{node}.key
# The load balancer, which ends TLS.
trusted_proxies: [10.0.0.2]
# Everybody who knows a drawing's name may use it. docs/operating/access.md explains tokens.
auth: none

# These limits are for each node, so the nodes of a server add up. By default each would take half of the memory.
limits:
  memory: 4GiB
storage:
  path: /var/lib/inkmesh/{node}
  map_size: 64GiB
