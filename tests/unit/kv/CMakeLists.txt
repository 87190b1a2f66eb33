find_package(Threads REQUIRED)
pintle_test(kv_test
  SOURCES
    auth/auth_test.cc
    hash/content_hash_test.cc
    hash/kv_hash_test.cc
    index/cow_tree_test.cc
    index/index_file_test.cc
    index/key_loader_test.cc
    mvcc/alarm_test.cc
    mvcc/compaction_test.cc
    mvcc/lease_test.cc
    mvcc/quick_test.cc
    mvcc/range_test.cc
    mvcc/request_cost_test.cc
    mvcc/txn_test.cc
    on_disk_test.cc
    record/record_test.cc
    record/schema_test.cc
    record/snapshot_test.cc
    request_parser_test.cc
    shared_map_test.cc
    store_model_test.cc
    validate_test.cc
  THREADED concurrency_test.cc mvcc/read_plan_test.cc record/value_cache_test.cc
  DEPS pintle_member Threads::Threads
  LABELS short store)
