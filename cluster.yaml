# The cluster file for three nodes on one machine. docs/reference/configuration.md explains every key.
#
# All servers use the same file, and each node is told which entry it is:
#
#     inkmesh check cluster.yaml
#     inkmesh node --config cluster.yaml --node ws1
#
# Only `nodes` is required. The other keys are here with their defaults, except trusted_proxies, which is empty by default.

nodes:
  # client: for browsers and the load balancer. gossip, mesh: open them to the other nodes only.
  - id: ws1
    client: 127.0.0.1:8081
    gossip: 127.0.0.1:9081
    mesh: 127.0.0.1:10081
  - id: ws2
    client: 127.0.0.1:8082
    gossip: 127.0.0.1:9082
    mesh: 127.0.0.1:10082
  - id: ws3
    client: 127.0.0.1:8083
    gossip: 127.0.0.1:9083
    mesh: 127.0.0.1:10083

# The number of nodes that always store a channel.
replicas: 2

# A stroke is acknowledged when it is on this many machines, or nodes if there are fewer machines. 2 survives the loss of any one.
ack: 2

storage:
  # The folder of a node's store on a local disk. {node} stands for the node's id.
  path: data/{node}
  # The largest size of the store. Disk space is used only as strokes are stored.
  map_size: 64GiB
  # sync: a stroke is on the disk before anybody sees it. async: it is shown at once and stored within commit_interval_ms.
  durability: sync
  commit_interval_ms: 100
  # Removed strokes are deleted so long after their removal.
  compact_after_minutes: 60
  # A node removes the bytes of deleted strokes from its disk within this time.
  rewrite_within_days: 7
  # A node that is no home of a drawing keeps its copy for so long after the last stroke. Release 0.1.0 does not know this key.
  # extra_copies_minutes: 1440

# How long drawings are kept: for ever, without rules. docs/reference/configuration.md#keep
# keep:
#   - {channels: "chat_*", days: 30}
#   - {channels: "*", history_days: 30}     # people can bring removed strokes back for so long; without a rule 7 days

# Options for Yjs documents, by room. The first rule that matches counts. docs/reference/configuration.md#documents
# documents:
#   - {rooms: "notes/*", keep_deleted: true, stateless: true, readers_present: true}

# Back ends that each node tells which drawings have changed. Release 0.2.0 does not know this key. docs/reference/configuration.md#webhooks
# webhooks:
#   - {id: search, url: "https://app.example.org/inkmesh", secret_file: /etc/inkmesh/search.secret}

# Limits of each node.
limits:
  connections: 20000
  connections_per_address: 10000
  handshakes: 2000
  # channels_per_connection: 256    # if set, it is also the default of documents_per_connection
  publish_per_s: 200
  signal_per_s: 200
  # memory: 4GiB        # by default half of what the machine has
  outbox: 1MiB
  idle_ms: 30000
  # For Yjs documents. Release 0.2.0 does not know these keys.
  # document: 64MiB
  # document_message: 32MiB
  # documents_per_connection: 5000

# Who may use the cluster: docs/operating/access.md. On this machine alone nothing is needed.
# auth:
#   keys:
#     - {id: k1, algorithm: HS256, secret_file: /etc/inkmesh/token.secret}
# tls: {certificate: /etc/inkmesh/tls.pem, key: /etc/inkmesh/tls.key}
# key_file: /etc/inkmesh/{node}.key

log_level: info
log_format: text        # or json

# Pages that may use the cluster from a browser. Without this key, pages at any address may.
# origins: ["https://app.example.org"]

# Load balancers, whose X-Forwarded-For header names the client's address.
trusted_proxies: [127.0.0.1, "::1"]
