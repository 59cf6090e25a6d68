# Tests of the alerts: promtool test rules inkmesh.rules_test.yml
# Each alert fires for the node `bad`, in time, and not for the node `good`.
rule_files: [inkmesh.rules.yml]
evaluation_interval: 5m

tests:
  - name: nodes
    interval: 1m
    input_series:
      - {series: 'up{job="inkmesh",instance="bad"}', values: "1 0x30"}
      - {series: 'up{job="inkmesh",instance="good"}', values: "1x30"}
      - {series: 'inkmesh_ready{instance="bad"}', values: "1 0x30"}
      - {series: 'inkmesh_ready{instance="good"}', values: "1 0 0 1x30"}
      - {series: 'inkmesh_peer_up{instance="bad",peer="ws2"}', values: "0x30"}
      - {series: 'inkmesh_peer_up{instance="good",peer="ws2"}', values: "1x30"}
      - {series: 'inkmesh_cluster_files_differ{instance="bad"}', values: "1x30"}
      - {series: 'inkmesh_cluster_files_differ{instance="good"}', values: "1x10 0x30"}
      - {series: 'inkmesh_superseded{instance="bad"}', values: "1x30"}
      - {series: 'inkmesh_superseded{instance="good"}', values: "0x30"}
      - {series: 'inkmesh_peer_duplicate{instance="bad2",peer="ws2"}', values: "1x30"}
      - {series: 'inkmesh_peer_duplicate{instance="good",peer="ws2"}', values: "0x30"}
      - {series: 'inkmesh_reload_failed{instance="bad"}', values: "1x30"}
      - {series: 'inkmesh_reload_failed{instance="good"}', values: "0x30"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="InkmeshNodeDown",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshTakesNoClients",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshPeerUnreachable",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshClusterFilesDiffer",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshTwoProcessesWithOneId",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshTwoProcessesWithOneId",instance="bad2"}', value: 1}
          - {labels: '{alertname="InkmeshReloadFailed",instance="bad"}', value: 1}
    alert_rule_test:
      - alertname: InkmeshPeerUnreachable
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: bad, peer: ws2, severity: warning}
            exp_annotations:
              summary: "bad does not reach ws2"
              description: "inkmesh status tells a timeout, a refused connection and a refused key apart, and names the likely cause."

  - name: waiting
    interval: 1m
    input_series:
      - {series: 'inkmesh_disk_hangs{instance="bad"}', values: "1x30"}
      - {series: 'inkmesh_acks_waiting{instance="bad"}', values: "5x30"}
      - {series: 'inkmesh_committed_strokes_total{instance="bad"}', values: "900x30"}
      - {series: 'inkmesh_disk_hangs{instance="good"}', values: "0x19 1 0x10"}
      - {series: 'inkmesh_disk_slow{instance="idle"}', values: "1x30"}
      - {series: 'inkmesh_disk_slow{instance="good"}', values: "0x18 1 1 0x10"}
      - {series: 'inkmesh_commit_duration_seconds_bucket{instance="bad",le="0.1"}', values: "0+0x30"}
      - {series: 'inkmesh_commit_duration_seconds_bucket{instance="bad",le="1"}', values: "0+100x30"}
      - {series: 'inkmesh_commit_duration_seconds_bucket{instance="bad",le="2.5"}', values: "0+100x30"}
      - {series: 'inkmesh_commit_duration_seconds_bucket{instance="bad",le="+Inf"}', values: "0+100x30"}
      - {series: 'inkmesh_commit_duration_seconds_bucket{instance="good",le="0.1"}', values: "0+100x30"}
      - {series: 'inkmesh_commit_duration_seconds_bucket{instance="good",le="1"}', values: "0+100x30"}
      - {series: 'inkmesh_commit_duration_seconds_bucket{instance="good",le="2.5"}', values: "0+100x30"}
      - {series: 'inkmesh_commit_duration_seconds_bucket{instance="good",le="+Inf"}', values: "0+100x30"}
      - {series: 'inkmesh_ack_duration_seconds_bucket{instance="bad",le="0.1"}', values: "0+0x30"}
      - {series: 'inkmesh_ack_duration_seconds_bucket{instance="bad",le="1"}', values: "0+0x30"}
      - {series: 'inkmesh_ack_duration_seconds_bucket{instance="bad",le="2.5"}', values: "0+100x30"}
      - {series: 'inkmesh_ack_duration_seconds_bucket{instance="bad",le="+Inf"}', values: "0+100x30"}
      - {series: 'inkmesh_ack_duration_seconds_bucket{instance="good",le="0.1"}', values: "0+100x30"}
      - {series: 'inkmesh_ack_duration_seconds_bucket{instance="good",le="1"}', values: "0+100x30"}
      - {series: 'inkmesh_ack_duration_seconds_bucket{instance="good",le="2.5"}', values: "0+100x30"}
      - {series: 'inkmesh_ack_duration_seconds_bucket{instance="good",le="+Inf"}', values: "0+100x30"}
      - {series: 'inkmesh_loop_turn_duration_seconds_bucket{instance="bad",le="0.1"}', values: "0+0x30"}
      - {series: 'inkmesh_loop_turn_duration_seconds_bucket{instance="bad",le="1"}', values: "0+100x30"}
      - {series: 'inkmesh_loop_turn_duration_seconds_bucket{instance="bad",le="2.5"}', values: "0+100x30"}
      - {series: 'inkmesh_loop_turn_duration_seconds_bucket{instance="bad",le="+Inf"}', values: "0+100x30"}
      - {series: 'inkmesh_loop_turn_duration_seconds_bucket{instance="good",le="0.1"}', values: "0+100x30"}
      - {series: 'inkmesh_loop_turn_duration_seconds_bucket{instance="good",le="1"}', values: "0+100x30"}
      - {series: 'inkmesh_loop_turn_duration_seconds_bucket{instance="good",le="2.5"}', values: "0+100x30"}
      - {series: 'inkmesh_loop_turn_duration_seconds_bucket{instance="good",le="+Inf"}', values: "0+100x30"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="InkmeshDiskHangs",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshDiskSlow",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshDiskSlow",instance="idle"}', value: 1}
          - {labels: '{alertname="InkmeshAcknowledgementsSlow",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshLoopSlow",instance="bad"}', value: 1}

  - name: tokens
    interval: 1m
    input_series:
      - {series: 'inkmesh_tokens_refused_total{job="bad",instance="ws1",reason="removed_key"}', values: "0+5x30"}
      - {series: 'inkmesh_tokens_refused_total{job="good",instance="ws1",reason="removed_key"}', values: "0x15 2x15"}
      - {series: 'inkmesh_tokens_refused_total{job="good",instance="ws1",reason="missing"}', values: "0+9000x30"}
      - {series: 'inkmesh_tokens_refused_total{job="good",instance="ws1",reason="malformed"}', values: "0+9000x30"}
      - {series: 'inkmesh_tokens_refused_total{job="good",instance="ws1",reason="signature"}', values: "0+9000x30"}
      - {series: 'inkmesh_tokens_refused_total{job="good",instance="ws1",reason="expired"}', values: "0+9000x30"}
      - {series: 'inkmesh_refusals_total{job="good",instance="ws1",request="http",reason="unauthorized"}', values: "0+36000x30"}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="InkmeshTokensOfRemovedKey",job="bad"}', value: 1}

  - name: strokes
    interval: 1m
    input_series:
      - {series: 'inkmesh_acks_waiting{instance="bad"}', values: "5+1x90"}
      - {series: 'inkmesh_committed_strokes_total{instance="bad"}', values: "900x90"}
      - {series: 'inkmesh_acks_waiting{instance="good"}', values: "5x90"}
      - {series: 'inkmesh_committed_strokes_total{instance="good"}', values: "0+100x90"}
      - {series: 'inkmesh_damaged_channels{instance="bad"}', values: "2x90"}
      - {series: 'inkmesh_damaged_channels{instance="good"}', values: "2 2 0x90"}
      - {series: 'inkmesh_lost_strokes{instance="bad"}', values: "0x10 1x90"}
      - {series: 'inkmesh_lost_strokes{instance="good"}', values: "0x90"}
      - {series: 'inkmesh_disk_loss_time_seconds{instance="bad"}', values: "0x10 600x90"}
      - {series: 'inkmesh_disk_loss_time_seconds{instance="good"}', values: "0x10 600x20 0x70"}
      - {series: 'inkmesh_repairs_total{instance="bad"}', values: "0x20 20x90"}
      - {series: 'inkmesh_repairs_total{instance="good"}', values: "0x20 3x90"}
      - {series: 'inkmesh_forked_channels{instance="bad"}', values: "0x50 1x90"}
      - {series: 'inkmesh_forked_channels{instance="good"}', values: "0x90"}
      - {series: 'inkmesh_forks_total{instance="restarted"}', values: "0x90"}
      - {series: 'inkmesh_forked_channels{instance="restarted"}', values: "1x90"}
      - {series: 'inkmesh_forks_total{instance="repaired"}', values: "0x50 1x40"}
      - {series: 'inkmesh_forked_channels{instance="repaired"}', values: "0x50 1x10 0x30"}
      - {series: 'inkmesh_documents_too_large{instance="bad"}', values: "0x60 1x30"}
      - {series: 'inkmesh_documents_too_large{instance="good"}', values: "0x90"}
      - {series: 'inkmesh_documents_nearly_full{instance="bad"}', values: "0x60 1x30"}
      - {series: 'inkmesh_documents_nearly_full{instance="good"}', values: "1x30 0x60"}
      - {series: 'inkmesh_document_messages_dropped_total{instance="bad",reason="invalid"}', values: "0+1x90"}
      - {series: 'inkmesh_document_messages_dropped_total{instance="good",reason="invalid"}', values: "0x60 1x30"}
      - {series: 'inkmesh_document_messages_dropped_total{instance="good",reason="read_only"}', values: "0+1x90"}
      - {series: 'inkmesh_needs_resync{instance="bad"}', values: "1x90"}
      - {series: 'inkmesh_needs_resync{instance="good"}', values: "1x30 0x90"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="InkmeshAcknowledgementsWait",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshStrokesDamaged",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshStrokesLost",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshTooManyDisksLost",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshDiskDamagesStrokes",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshFork",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshFork",instance="restarted"}', value: 1}
          - {labels: '{alertname="InkmeshDocumentTooLarge",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshDocumentNearlyFull",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshDocumentEditsRefused",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshResyncTakesLong",instance="bad"}', value: 1}

  # The tests' time begins at 0. The times are 10 days and 5 days before that.
  - name: the check of the disk
    interval: 1m
    input_series:
      - {series: 'inkmesh_verify_end_time_seconds{instance="bad"}', values: "-864000x90"}
      - {series: 'inkmesh_process_start_time_seconds{instance="bad"}', values: "-864000x90"}
      - {series: 'inkmesh_verify_end_time_seconds{instance="good"}', values: "-432000x90"}
      - {series: 'inkmesh_process_start_time_seconds{instance="good"}', values: "-864000x90"}
      - {series: 'inkmesh_verify_end_time_seconds{instance="young"}', values: "-864000x90"}
      - {series: 'inkmesh_process_start_time_seconds{instance="young"}', values: "-432000x90"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="InkmeshCheckOfDiskOverdue",instance="bad"}', value: 1}

  - name: room, certificates and clocks
    interval: 1m
    input_series:
      - {series: 'inkmesh_store_used_bytes{instance="bad"}', values: "91x90"}
      - {series: 'inkmesh_store_capacity_bytes{instance="bad"}', values: "100x90"}
      - {series: 'inkmesh_store_used_bytes{instance="good"}', values: "89x90"}
      - {series: 'inkmesh_store_capacity_bytes{instance="good"}', values: "100x90"}
      - {series: 'inkmesh_store_full_in_seconds{instance="bad"}', values: "500000x90"}
      - {series: 'inkmesh_store_full_in_seconds{instance="good"}', values: "900000x90"}
      - {series: 'inkmesh_memory_bytes{instance="bad"}', values: "95x90"}
      - {series: 'inkmesh_memory_limit_bytes{instance="bad"}', values: "100x90"}
      - {series: 'inkmesh_memory_bytes{instance="good"}', values: "50x90"}
      - {series: 'inkmesh_memory_limit_bytes{instance="good"}', values: "100x90"}
      - {series: 'inkmesh_requests_refused_total{instance="bad"}', values: "0+5x90"}
      - {series: 'inkmesh_requests_refused_total{instance="good"}', values: "5x90"}
      # Of 90 days 13 are left; of 90 days 20; of 6 days 1.9, and 2.1.
      - {series: 'inkmesh_certificate_begin_time_seconds{instance="bad"}', values: "-6652800x90"}
      - {series: 'inkmesh_certificate_end_time_seconds{instance="bad"}', values: "1123200x90"}
      - {series: 'inkmesh_certificate_begin_time_seconds{instance="good"}', values: "-6048000x90"}
      - {series: 'inkmesh_certificate_end_time_seconds{instance="good"}', values: "1728000x90"}
      - {series: 'inkmesh_certificate_begin_time_seconds{instance="bad and short"}', values: "-354240x90"}
      - {series: 'inkmesh_certificate_end_time_seconds{instance="bad and short"}', values: "164160x90"}
      - {series: 'inkmesh_certificate_begin_time_seconds{instance="good and short"}', values: "-336960x90"}
      - {series: 'inkmesh_certificate_end_time_seconds{instance="good and short"}', values: "181440x90"}
      - {series: 'inkmesh_certificate_begin_time_seconds{instance="expired"}', values: "-7776000x90"}
      - {series: 'inkmesh_certificate_end_time_seconds{instance="expired"}', values: "600x90"}
      - {series: 'inkmesh_clock_lead_seconds{instance="bad"}', values: "-31x90"}
      - {series: 'inkmesh_clock_lead_seconds{instance="good"}', values: "12x90"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="InkmeshStoreFull",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshStoreFullSoon",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshMemoryNearlyUsed",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshOverloaded",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshCertificateExpires",instance="bad"}', value: 1}
          - {labels: '{alertname="InkmeshCertificateExpires",instance="bad and short"}', value: 1}
          - {labels: '{alertname="InkmeshCertificateExpires",instance="expired"}', value: 1}
          - {labels: '{alertname="InkmeshCertificateExpired",instance="expired"}', value: 1}
          - {labels: '{alertname="InkmeshClockOff",instance="bad"}', value: 1}

  - name: a change of the node list
    interval: 1m
    input_series:
      - {series: 'inkmesh_list_changes{instance="bad"}', values: "1x500"}
      - {series: 'inkmesh_list_changes{instance="good"}', values: "1x60 0x440"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 7h
        exp_samples:
          - {labels: '{alertname="InkmeshListChangeWaits",instance="bad"}', value: 1}

  - name: a refused process
    interval: 1m
    input_series:
      - {series: 'inkmesh_refused_processes{instance="bad"}', values: "1x10"}
      - {series: 'inkmesh_refused_processes{instance="good"}', values: "1x2 0x8"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="InkmeshProcessRefused",instance="bad"}', value: 1}

  - name: a failing webhook
    interval: 1m
    input_series:
      - {series: 'inkmesh_webhook_failing_seconds{instance="bad",webhook="search"}', values: "0+60x10"}
      - {series: 'inkmesh_webhook_failing_seconds{instance="good",webhook="search"}', values: "0x5 0+60x4"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="InkmeshWebhookFails",instance="bad"}', value: 1}

  - name: backups
    interval: 1m
    input_series:
      - {series: 'inkmesh_backup_time_seconds{job="bad",instance="ws1"}', values: "-172800x30"}
      - {series: 'inkmesh_backup_warn_after_seconds{job="bad",instance="ws1"}', values: "129600x30"}
      - {series: 'inkmesh_backup_time_seconds{job="good",instance="was down"}', values: "-172800x30"}
      - {series: 'inkmesh_backup_warn_after_seconds{job="good",instance="was down"}', values: "129600x30"}
      - {series: 'inkmesh_backup_time_seconds{job="good",instance="ws2"}', values: "-86400x30"}
      - {series: 'inkmesh_backup_time_seconds{job="one-off",instance="ws1"}', values: "-864000x30"}
      - {series: 'inkmesh_backup_warn_after_seconds{job="one-off",instance="ws1"}', values: "0x30"}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="InkmeshBackupsStopped",job="bad"}', value: 1}

  - name: the nightly backup
    interval: 1m
    input_series:
      - {series: 'inkmesh_backup_nightly_time_seconds{job="bad",instance="ws1"}', values: "100x10"}
      - {series: 'inkmesh_backup_nightly_failed{job="bad",instance="ws1"}', values: "1x10"}
      - {series: 'inkmesh_backup_nightly_time_seconds{job="good",instance="was down"}', values: "100x10"}
      - {series: 'inkmesh_backup_nightly_failed{job="good",instance="was down"}', values: "1x10"}
      - {series: 'inkmesh_backup_nightly_time_seconds{job="good",instance="ws2"}', values: "200x10"}
      - {series: 'inkmesh_backup_nightly_failed{job="good",instance="ws2"}', values: "0x10"}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="InkmeshNightlyBackupFailed",job="bad"}', value: 1}

  - name: the public address
    interval: 1m
    input_series:
      - {series: 'inkmesh_public_address_up{job="bad",instance="ws1"}', values: "0x50"}
      - {series: 'inkmesh_public_address_up{job="good",instance="cut off"}', values: "0x50"}
      - {series: 'inkmesh_public_address_up{job="good",instance="ws2"}', values: "1x50"}
      - {series: 'inkmesh_public_certificate_begin_time_seconds{job="bad",instance="ws1"}', values: "-7776000x50"}
      - {series: 'inkmesh_public_certificate_end_time_seconds{job="bad",instance="ws1"}', values: "0x50"}
      - {series: 'inkmesh_public_certificate_begin_time_seconds{job="good",instance="ws2"}', values: "0x50"}
      - {series: 'inkmesh_public_certificate_end_time_seconds{job="good",instance="ws2"}', values: "518400x50"}
      - {series: 'inkmesh_ready{job="bad",instance="ws1"}', values: "1x50"}
      - {series: 'inkmesh_connections{job="bad",instance="ws1"}', values: "1x50"}
      - {series: 'inkmesh_connections{job="bad",instance="ws3"}', values: "100x50"}
      - {series: 'inkmesh_ready{job="good",instance="ws2"}', values: "1x50"}
      - {series: 'inkmesh_connections{job="good",instance="ws2"}', values: "0x50"}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples:
          - {labels: '{alertname="InkmeshPublicAddressFails",job="bad"}', value: 1}
          - {labels: '{alertname="InkmeshPublicCertificateExpires",job="bad"}', value: 1}
          - {labels: '{alertname="InkmeshPublicCertificateExpired",job="bad"}', value: 1}
          - {labels: '{alertname="InkmeshNodeGetsNoClients",job="bad"}', value: 1}
