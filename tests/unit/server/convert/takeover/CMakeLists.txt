pintle_test(takeover_test
  SOURCES etcd_entry_test.cc etcd_members_test.cc etcd_wal_test.cc etcd_writer_test.cc take_over_test.cc v2_keys_test.cc
          ../../../base/fault_point_counts.cc
  DEPS pintle_etcd)
