pintle_test(storage_test
  THREADED data_dir_test.cc file_system_test.cc log_place_test.cc peer_notes_test.cc wal_damage_test.cc wal_format_test.cc wal_test.cc write_behind_test.cc
    disk_reserve_test.cc disk_writes_test.cc segment_damage_test.cc segment_store_test.cc record_reads_test.cc
    snappy_decoder_test.cc table_builder_test.cc wal_leftovers_test.cc
  DEPS pintle_member absl::strings
  LABELS short store)
