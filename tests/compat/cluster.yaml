# Every key of the cluster file. cluster_file.mjs makes the files that it names.
nodes:
  - id: ws1
    client: {listen: "0.0.0.0:8081", advertise: "https://draw.example.org/board"}
    gossip: {listen: "0.0.0.0:9081", advertise: "ws1.example.org:9081"}
    mesh: ws1.example.org:10081
    admin: 127.0.0.1:9090
    key: "@KEY1@"
    machine: rack1-server1
    zone: berlin
  - {id: ws2, client: 10.0.0.8:8081, gossip: 10.0.0.8:9081, mesh: "[2001:db8::8]:10081", key: ["@KEY2@", "@KEY3@"], zone: lisbon}
replicas: 2
ack: 2
ack_zones: 2
storage:
  path: /var/lib/inkmesh/{node}
  map_size: 128GiB
  durability: async
  commit_interval_ms: 250
  compact_after_minutes: 0
  rewrite_within_days: 30
  extra_copies_minutes: 120
keep:
  - {channels: "chat_*", days: 30}
  - {channels: "log_*", strokes: 10000}
  - {channels: "drawing_*", idle_days: 365, history_days: 30}
size_limits:
  - {channels: "drawing_*", size: 256MiB}
documents:
  - {rooms: "notes/*", keep_deleted: true, stateless: true, readers_present: true}
webhooks:
  - {id: search, url: "https://app.example.org/inkmesh", secret_file: hook.secret, prefix: drawing_, every_s: 5, ca_file: tls.pem, insecure: false}
limits:
  document: 32MiB
  document_message: 8MiB
  documents_per_connection: 500
  connections: 50000
  connections_per_address: 20000
  handshakes: 500
  channels_per_connection: 1000
  publish_per_s: 500
  signal_per_s: 100
  memory: 4GiB
  outbox: 2MiB
  idle_ms: 60000
auth:
  audience: inkmesh
  keys:
    - {id: k1, algorithm: HS256, secret_file: token.secret}
    - {id: k2, algorithm: ES256, public_key_file: token.pem}
  sign_in: {key: k1, user_header: X-Forwarded-Email}
  anonymous: {"demo_*": write}
  revoked: [{jti: "5f0c"}, {jti: links, before: "2026-12-01T00:00:00Z"}, {sub: u42, before: "2026-12-01T00:00:00Z"}]
tls: {certificate: tls.pem, key: tls.key}
key_file: "{node}.key"
insecure: false
log_level: warning
log_format: json
origins: ["https://app.example.org", "http://localhost:5173"]
trusted_proxies: [10.0.0.2, "::1", 10.1.0.0/16]
prometheus: [10.0.0.3]
backup_node: ws1
