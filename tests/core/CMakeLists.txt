inkmesh_test(test_core
  LABELS core
  SOURCES admission_test.cpp damaged_records_test.cpp log_lines_test.cpp witnessed_time_test.cpp busy_channels_test.cpp catch_up_test.cpp channel_states_test.cpp channels_at_rest_test.cpp cluster_map_test.cpp compaction_test.cpp connections_test.cpp cursor_test.cpp delayed_events_test.cpp deletions_test.cpp forgotten_channel_test.cpp gap_run_test.cpp gaps_test.cpp history_pages_test.cpp in_flight_test.cpp resync_test.cpp sweep_test.cpp interest_test.cpp limits_test.cpp membership_test.cpp names_test.cpp long_cursor_test.cpp other_version_test.cpp overload_test.cpp presence_test.cpp publish_test.cpp pull_server_test.cpp range_set_test.cpp ring_test.cpp status_test.cpp duplicate_node_id_test.cpp
          fan_out_test.cpp former_readers_test.cpp layout_test.cpp lost_strokes_test.cpp peer_copies_test.cpp
  LINKS inkmesh_memory_store inkmesh_core)
