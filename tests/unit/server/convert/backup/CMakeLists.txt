pintle_test(backup_test
  SOURCES bolt_test.cc restore_test.cc
  DEPS pintle_etcd)
