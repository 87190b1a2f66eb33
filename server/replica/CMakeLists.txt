# What the services share with the replica: request messages <-> kv structs, and the errors of a member.
pintle_library(pintle_server_command_codec
  SOURCES apply/auth_codec.cc apply/command_codec.cc apply/downgrade_codec.cc errors.cc
  DEPS pintle_kv pintle_proto absl::statusor absl::strings)

# What members ask each other, where, and their ids; both the member and its transport read it.
pintle_library(pintle_server_peer_questions
  SOURCES membership/member_ids.cc membership/member_list.cc peers/peer_address.cc peers/peer_questions.cc membership/restore_origin.cc
  DEPS pintle_base pintle_raft absl::statusor absl::time
  PRIVATE_DEPS OpenSSL::Crypto)

# What needs neither Asio nor threads is in here too: the simulator drives whole Members.
pintle_library(pintle_server_replica
  SOURCES space/alarm_proposer.cc apply/applier.cc apply/apply_worker.cc space/auto_compactor.cc integrity/checkpoint.cc membership/cluster.cc integrity/content_check.cc counters.cc
    loop/driver.cc integrity/hash_votes.cc integrity/integrity.cc integrity/kv_hashes.cc leases/lease_asker.cc leases/lessor.cc loop/log_retention.cc loop/log_writer.cc member.cc
    member_alone.cc member_changes.cc member_leases.cc member_open.cc member_repair.cc
    membership/member_rules.cc member_snapshot.cc member_store.cc apply/proposal_codec.cc loop/proposals.cc space/quota.cc loop/read_gate.cc loop/replica.cc
    space/room_watch.cc apply/simple_tokens.cc snapshots/snapshot_receiver.cc snapshots/snapshot_sender.cc snapshots/snapshot_worker.cc integrity/store_repair.cc loop/store_writer.cc
    loop/index_keeper.cc space/defragmenter.cc member_space.cc space/deletion_size.cc
  DEPS pintle_server_storage pintle_server_write_behind pintle_server_command_codec pintle_server_peer_questions pintle_raft
    pintle_kv pintle_watch absl::flat_hash_map
    absl::time absl::str_format
  PRIVATE_DEPS spdlog::spdlog ${SNAPPY_LIBRARY})

# Members' messages on the network.
pintle_library(pintle_server_peers
  SOURCES peers/asio_peer_contacts.cc peers/asio_peer_transport.cc peers/peer_dial.cc peers/peer_frame.cc peers/peer_frame_reader.cc peers/peer_greeting.cc
    peers/peer_host_check.cc peers/peer_http.cc peers/peer_join.cc peers/peer_link.cc peers/peer_session.cc peers/peer_stream.cc peers/raft_codec.cc
  DEPS pintle_base pintle_net pintle_server_peer_questions pintle_raft absl::statusor absl::time
  PRIVATE_DEPS pintle_asio OpenSSL::SSL spdlog::spdlog)

# A member with its threads, as production runs it.
pintle_library(pintle_server_node
  SOURCES loop/replica_loop.cc replica_node.cc
  DEPS pintle_server_replica pintle_server_peers
  PRIVATE_DEPS pintle_asio spdlog::spdlog)
