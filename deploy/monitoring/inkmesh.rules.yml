# Alerts for Prometheus: each names a thing that needs a person, while there is still time. `inkmesh status` at the node
# explains it and says what to do.
#
#   promtool check rules inkmesh.rules.yml
#   promtool test rules inkmesh.rules_test.yml
#
# severity critical: people lose work or cannot draw, or will soon. warning: within days.

groups:
  - name: inkmesh
    rules:
      # ---- nodes
      - alert: InkmeshNodeDown
        expr: up{job="inkmesh"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The node at {{ $labels.instance }} does not answer"
          description: "Other nodes store its drawings meanwhile. Start it again: it catches up by itself."
      - alert: InkmeshTakesNoClients
        expr: inkmesh_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} accepts no clients"
          description: "GET /readyz at the node says why."
      - alert: InkmeshPeerUnreachable
        expr: inkmesh_peer_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not reach {{ $labels.peer }}"
          description: "inkmesh status tells a timeout, a refused connection and a refused key apart, and names the likely cause."
      - alert: InkmeshNodeGetsNoClients
        expr: >
          max_over_time(inkmesh_connections[30m]) < 3 and on(instance) inkmesh_ready == 1
          and on(job) avg by (job) (inkmesh_connections) > 20
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets no clients, although the other nodes do"
          description: "The load balancer does not list it, or a firewall keeps it from the node's client address."
      - alert: InkmeshClusterFilesDiffer
        expr: inkmesh_cluster_files_differ == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} and another node run with different cluster files"
          description: "Put the same file on every server, and reload each node."
      - alert: InkmeshListChangeWaits
        expr: inkmesh_list_changes == 1
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not finished a change of the node list, or has left the cluster"
          description: "Run inkmesh status. It names the nodes for which the change waits."
      - alert: InkmeshProcessRefused
        expr: inkmesh_refused_processes > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses a process of another cluster, at a wrong address, or of a removed node"
          description: "Run inkmesh status. It names the process, and what to correct."
      - alert: InkmeshTwoProcessesWithOneId
        expr: inkmesh_superseded == 1 or on(instance) (max by (instance) (inkmesh_peer_duplicate) == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Two processes run with one node id, seen by {{ $labels.instance }}"
          description: "Stop the process that should not run."
      - alert: InkmeshReloadFailed
        expr: inkmesh_reload_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not take its changed settings or certificate"
          description: "It continues with the old ones, and may not start again after a stop."

      # ---- waiting
      - alert: InkmeshDiskHangs
        expr: inkmesh_disk_hangs == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} hangs: the node stores no strokes"
          description: "Its clients use other nodes, if one is healthy. inkmesh status names the disk. Check it, and the kernel's log."
      - alert: InkmeshDiskSlow
        expr: inkmesh_disk_slow == 1 or histogram_quantile(0.5, rate(inkmesh_commit_duration_seconds_bucket[5m])) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow: the node's clients wait for each acknowledgement"
          description: "Check its load with iostat -x. Stop other programs that use it, or move the store to a faster disk."
      - alert: InkmeshAcknowledgementsSlow
        expr: histogram_quantile(0.9, rate(inkmesh_ack_duration_seconds_bucket[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A tenth of the acknowledgements of {{ $labels.instance }} take over a second"
          description: "The dashboard shows whether commits or the main loop are slow at some node. If neither is, check the network."
      - alert: InkmeshLoopSlow
        expr: histogram_quantile(0.99, rate(inkmesh_loop_turn_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The main loop of {{ $labels.instance }} often takes over 100 ms for a turn, and all its clients wait"
          description: "Check whether its machine swaps, or lacks CPU time."

      # ---- strokes
      - alert: InkmeshAcknowledgementsWait
        expr: >
          min_over_time(inkmesh_acks_waiting[5m]) > 0 and on(instance) rate(inkmesh_committed_strokes_total[5m]) == 0
          unless on(instance) inkmesh_disk_hangs == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} acknowledges no strokes"
          description: "It reaches fewer machines than ack asks for. Start the missing nodes, or repair the network."
      - alert: InkmeshStrokesDamaged
        expr: inkmesh_damaged_channels > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} drawings have damaged strokes at {{ $labels.instance }}"
          description: "The node waits for nodes that may have copies. Start those that are down, and keep all disks."
      - alert: InkmeshStrokesLost
        expr: inkmesh_lost_strokes > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} strokes were damaged at {{ $labels.instance }}, and no node has a copy"
          description: "inkmesh status names the drawings. A backup may have the strokes. The alert ends after 30 days."
      - alert: InkmeshTooManyDisksLost
        expr: inkmesh_disk_loss_time_seconds > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports that so many disks were lost at once that strokes may be missing"
          description: "Run inkmesh restore FOLDER URL with the last backup. Without one, inkmesh give-up URL --disk-loss ends the alert."
      - alert: InkmeshDiskDamagesStrokes
        expr: increase(inkmesh_repairs_total[7d]) >= 10
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} damages strokes again and again"
          description: "They were repaired with copies from other nodes. docs/operating/cluster_changes.md says how to move the store to another disk."
      - alert: InkmeshFork
        expr: inkmesh_forked_channels > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} and another node have different strokes under one number"
          description: "Clients see different drawings. docs/operating/monitoring.md explains the repair of a fork."
      - alert: InkmeshDocumentTooLarge
        expr: inkmesh_documents_too_large > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} Yjs documents at {{ $labels.instance }} have reached limits.document and refuse edits"
          description: "inkmesh status names them. Raise limits.document and reload, delete content, or copy the content into a new room."
      - alert: InkmeshDocumentNearlyFull
        expr: inkmesh_documents_nearly_full > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} Yjs documents at {{ $labels.instance }} use over 80 % of limits.document"
          description: "inkmesh status names them. Raise limits.document and reload, delete content, or copy the content into a new room."
      - alert: InkmeshDocumentEditsRefused
        expr: increase(inkmesh_document_messages_dropped_total{reason=~"invalid|too_large|not_stored"}[15m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing edits of Yjs clients: {{ $labels.reason }}"
          description: "The clients were told, and their edits are not saved. docs/reference/status.md explains each reason."
      - alert: InkmeshResyncTakesLong
        expr: inkmesh_needs_resync == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} still collects strokes that its store may lack"
          description: "GET /status names the nodes that it waits for (resync_waits_for)."
      - alert: InkmeshCheckOfDiskOverdue
        expr: >
          time() - inkmesh_verify_end_time_seconds > 8 * 86400
          and on(instance) time() - inkmesh_process_start_time_seconds > 8 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not checked all its strokes for over a week"
          description: "Run inkmesh verify with the address of the node, and watch its progress."
      # A node that was down has missed a run, so the newest time of all nodes counts.
      - alert: InkmeshBackupsStopped
        expr: >
          time() - max by (job) (max_over_time(inkmesh_backup_time_seconds[1h]))
          > (max by (job) (inkmesh_backup_warn_after_seconds) > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The cluster has no recent complete backup"
          description: "On the backup's machine, journalctl -u inkmesh-backup says why."
      - alert: InkmeshNightlyBackupFailed
        expr: topk by (job) (1, inkmesh_backup_nightly_time_seconds) and on(instance) inkmesh_backup_nightly_failed == 1
        labels: {severity: warning}
        annotations:
          summary: "The last nightly backup has failed"
          description: "inkmesh status names the cause. On the backup's machine, journalctl -u inkmesh-backup says what to do."

      # ---- room
      - alert: InkmeshStoreFull
        expr: inkmesh_store_used_bytes / inkmesh_store_capacity_bytes >= 0.9
        labels: {severity: critical}
        annotations:
          summary: "The store of {{ $labels.instance }} is full: it refuses new strokes, first those of large drawings"
          description: "Free disk space, or raise storage.map_size."
      - alert: InkmeshStoreFullSoon
        expr: inkmesh_store_full_in_seconds < 7 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The store of {{ $labels.instance }} will be full in {{ $value | humanizeDuration }}"
          description: "Free disk space, or raise storage.map_size."
      - alert: InkmeshMemoryNearlyUsed
        expr: inkmesh_memory_bytes / inkmesh_memory_limit_bytes > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory"
          description: "It refuses new clients of addresses that have many. Raise limits.memory, or add a node."
      - alert: InkmeshOverloaded
        expr: rate(inkmesh_requests_refused_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is overloaded and refuses requests"
          description: "Add a node, or find the clients that send so much."

      # ---- certificates and clocks
      - alert: InkmeshCertificateExpires
        expr: >
          inkmesh_certificate_end_time_seconds - time()
          < clamp_max((inkmesh_certificate_end_time_seconds - inkmesh_certificate_begin_time_seconds) / 3, 14 * 86400)
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Renew it. The node takes the new files by itself."
      - alert: InkmeshCertificateExpired
        expr: inkmesh_certificate_end_time_seconds < time()
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} has expired: browsers refuse the node"
          description: "Renew it. The node takes the new files by itself."
      # Each node asks the URL that it advertises. One success shows that the URL works.
      - alert: InkmeshPublicAddressFails
        expr: max by (job) (inkmesh_public_address_up) == 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "No node gets an answer at the cluster's public address"
          description: "On a server, inkmesh status names the cause: the load balancer, its certificate, DNS or a firewall."
      - alert: InkmeshPublicCertificateExpires
        expr: >
          min by (job) (inkmesh_public_certificate_end_time_seconds - time()
          < clamp_max((inkmesh_public_certificate_end_time_seconds - inkmesh_public_certificate_begin_time_seconds) / 3, 14 * 86400))
        labels: {severity: warning}
        annotations:
          summary: "The certificate of the public address expires in {{ $value | humanizeDuration }}"
          description: "On the load balancer, certbot renew says why it was not renewed."
      - alert: InkmeshPublicCertificateExpired
        expr: min by (job) (inkmesh_public_certificate_end_time_seconds) < time()
        labels: {severity: critical}
        annotations:
          summary: "The certificate of the public address has expired: browsers refuse it"
          description: "Renew it, and reload the load balancer."
      - alert: InkmeshClockOff
        expr: abs(inkmesh_clock_lead_seconds) > 30
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value }} s off"
          description: "At 60 s the node refuses new strokes. Repair NTP."

      # ---- back ends
      - alert: InkmeshWebhookFails
        expr: inkmesh_webhook_failing_seconds >= 300
        labels: {severity: warning}
        annotations:
          summary: "The webhook {{ $labels.webhook }} of {{ $labels.instance }} has failed for {{ $value | humanizeDuration }}"
          description: "No change is lost. inkmesh status names the error. Repair the receiver, or correct the webhook and reload."
      # A stranger can cause the other reasons, or a user with an old token. So only the dashboard and inkmesh status show those.
      - alert: InkmeshTokensOfRemovedKey
        expr: sum by (job) (increase(inkmesh_tokens_refused_total{reason="removed_key"}[10m])) >= 10
        labels: {severity: critical}
        annotations:
          summary: "New tokens are signed with a key that was removed from auth.keys, so their users cannot connect"
          description: "Give the back end the current key. If it has that, somebody else has the old one."
