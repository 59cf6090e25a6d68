# The cluster file. All servers use the same one. Check it after a change: inkmesh check /etc/inkmesh/cluster.yaml
#
# This example is one node that serves only programs and pages on this machine, and no proxy. It works as it is:
#
#     systemctl start inkmesh@ws1
#     inkmesh status http://127.0.0.1:8081

nodes:
  - {id: ws1, client: 127.0.0.1:8081, gossip: 127.0.0.1:9081, mesh: 127.0.0.1:10081}

storage:
  path: /var/lib/inkmesh/{node}

# Three servers, with encrypted links between them and TLS for clients. `inkmesh keygen` makes a node's key and prints its
# line, and `inkmesh token` makes tokens for a test.
#
# nodes:
#   - id: ws1
#     client: {listen: "0.0.0.0:443", advertise: "ws1.example.org:443"}
#     gossip: 10.0.0.7:9081
#     mesh: 10.0.0.7:10081
#     key: "ed25519:..."
#   - id: ws2
#     client: {listen: "0.0.0.0:443", advertise: "ws2.example.org:443"}
#     gossip: 10.0.0.8:9081
#     mesh: 10.0.0.8:10081
#     key: "ed25519:..."
#   - id: ws3
#     client: {listen: "0.0.0.0:443", advertise: "ws3.example.org:443"}
#     gossip: 10.0.0.9:9081
#     mesh: 10.0.0.9:10081
#     key: "ed25519:..."
# key_file: /etc/inkmesh/{node}.key
# tls: {certificate: /etc/inkmesh/tls.pem, key: /etc/inkmesh/tls.key}
# auth:
#   keys:
#     - {id: k1, algorithm: HS256, secret_file: /etc/inkmesh/token.secret}
