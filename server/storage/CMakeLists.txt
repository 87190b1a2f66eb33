pintle_library(pintle_server_storage
  SOURCES log/checked_text.cc data_dir.cc fatal.cc log/log_place.cc peer_notes.cc posix_file_system.cc log/segment_preparer.cc log/wal.cc log/wal_format.cc
    log/wal_members.cc log/wal_recovery.cc log/wal_verdict.cc log/wal_witness.cc background_thread.cc disk_reserve.cc
  DEPS pintle_base pintle_raft Threads::Threads absl::str_format
  PRIVATE_DEPS spdlog::spdlog)

pintle_library(pintle_server_leveldb
  SOURCES store/leveldb_backend.cc store/leveldb_env.cc store/leveldb_files.cc store/leveldb_manifest.cc store/leveldb_state.cc
  DEPS pintle_kv pintle_server_storage
  PRIVATE_DEPS pintle_leveldb)

# Over any backend: production's, or those of tests.
pintle_library(pintle_server_write_behind
  SOURCES store/write_behind.cc
  DEPS pintle_kv absl::flat_hash_map)
