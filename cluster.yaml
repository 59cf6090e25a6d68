# The cluster file for three nodes on one machine. docs/reference/configuration.md explains every key.
#
# All servers use the same file, and each node is told which entry it is:
#
#     inkmesh check cluster.yaml
#     inkmesh node --config cluster.yaml --node ws1
#
# Only `nodes` is required. The other keys show their defaults, except trusted_proxies, which is empty by default.

nodes:
  # client: for browsers and the load balancer. gossip and mesh: open these only to other nodes.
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

# The number of homes: nodes that always store a channel.
replicas: 2

# A stroke is acknowledged once this many machines have stored it (or nodes, if there are too few machines). 2 survives the loss of any one.
ack: 2

storage:
  # The store's folder, on a local disk and relative to this file. {node} expands to the node's id.
  path: data/{node}
  # The maximum size of the store. The file is sparse, so it takes only the space in use.
  map_size: 64GiB
  # sync: a stroke is on disk before anyone sees it. async: it is shown immediately and stored within commit_interval_ms.
  durability: sync
  commit_interval_ms: 100
  # The delay before removed strokes are compacted.
  compact_after_minutes: 60
  # The bytes of deleted strokes are erased from the disk within this time.
  rewrite_within_days: 7
  # How long after a drawing's last stroke a node keeps its copy, if it is not one of the drawing's homes.
  # extra_copies_minutes: 1440

# Retention rules. By default, drawings are kept forever. docs/reference/configuration.md#keep
# keep:
#   - {channels: "chat_*", days: 30}
#   - {channels: "*", history_days: 30}     # how long removed strokes can be restored (default: 7 days)

# The most that one drawing may take, with its history and files. By default there is no limit. docs/reference/configuration.md#size_limits
# size_limits:
#   - {channels: "drawing_*", size: 256MiB}

# Options for Yjs documents, by room. The first matching rule applies. docs/reference/configuration.md#documents
# documents:
#   - {rooms: "notes/*", keep_deleted: true, stateless: true, readers_present: true}

# Back ends that each node notifies of changed drawings. docs/reference/configuration.md#webhooks
# webhooks:
#   - {id: search, url: "https://app.example.org/inkmesh", secret_file: /etc/inkmesh/search.secret}

# Limits per node.
limits:
  connections: 20000
  connections_per_address: 10000
  handshakes: 2000
  # channels_per_connection: 256    # if set, also the default for documents_per_connection
  # publish_per_s: 200              # if set, also limits back ends, which otherwise get up to 2000
  signal_per_s: 200
  # memory: 4GiB        # default: half of the machine's memory
  outbox: 1MiB
  idle_ms: 30000
  # For Yjs documents:
  # document: 64MiB
  # document_message: 32MiB
  # documents_per_connection: 5000

# Access control, without which nodes serve only their own machine, and no proxy. docs/operating/access.md
# auth:
#   keys:
#     - {id: k1, algorithm: HS256, secret_file: /etc/inkmesh/token.secret}
#   sign_in: {key: k1, days: 365}
# tls: {certificate: /etc/inkmesh/tls.pem, key: /etc/inkmesh/tls.key}
# key_file: /etc/inkmesh/{node}.key

log_level: info
log_format: text        # or json

# The web origins that may use the cluster. By default all, but without auth only those of localhost.
# origins: ["https://app.example.org"]

# Load balancers whose X-Forwarded-For header is trusted to give the client's address.
trusted_proxies: [127.0.0.1, "::1"]

# For `inkmesh apply`: who may reach the admin addresses, and the node whose server makes the nightly backup. By default none.
# prometheus: [10.0.0.3]
# backup_node: ws1
