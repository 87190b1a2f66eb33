pintle_test(replica_test
  SOURCES alarms_test.cc auto_compactor_test.cc codec_test.cc command_codec_test.cc complaints_test.cc damage_test.cc defragmenter_test.cc
    epoch_chain_test.cc fork_rules_test.cc founding_test.cc greeting_test.cc index_keeper_test.cc integrity_test.cc journal_test.cc kv_hashes_test.cc lease_asker_test.cc lessor_test.cc
    median_clock_test.cc member_codec_test.cc membership_test.cc peer_codec_test.cc peer_processes_test.cc peer_stream_test.cc room_watch_test.cc simple_tokens_test.cc timeline_test.cc waiting_test.cc
  # A virtual cluster's members write the snapshots that they receive on a real thread.
  THREADED auth_test.cc background_writer_test.cc cluster_of_replicas_test.cc cost_check_test.cc force_alone_test.cc intake_queue_test.cc joining_test.cc
    leases_test.cc lifecycle_test.cc peer_transport_test.cc replica_node_test.cc snapshot_transfer_test.cc store_repair_test.cc
    history_guard_test.cc succession_test.cc level_keeper_test.cc early_compactor_test.cc space_sharing_test.cc
    archive_spool_test.cc old_data_test.cc peer_memory_test.cc
  SUPPORT virtual_cluster.cc virtual_member.cc ../../base/fault_point_counts.cc ../../net/tls_support.cc
  DEPS pintle_member pintle_kind_filter pintle_asio absl::strings
  LABELS store)
