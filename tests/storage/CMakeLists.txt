pintle_test(storage_test
  THREADED data_dir_test.cc file_system_test.cc log_place_test.cc peer_notes_test.cc wal_damage_test.cc wal_format_test.cc wal_test.cc write_behind_test.cc
    disk_reserve_test.cc
  DEPS pintle_member absl::strings)

pintle_test(leveldb_backend_test
  THREADED leveldb_backend_test.cc disk_writes_test.cc store_reopen_test.cc
  DEPS pintle_member)
# ThreadSanitizer sees the key comparisons in Debian's LevelDB, but not the atomics of its lock-free memtable.
set_tests_properties(leveldb_backend_test PROPERTIES
  ENVIRONMENT_MODIFICATION TSAN_OPTIONS=string_append::intercept_memcmp=0)

pintle_test(leveldb_assumptions_test SOURCES leveldb_assumptions_test.cc DEPS pintle_member pintle_leveldb)
