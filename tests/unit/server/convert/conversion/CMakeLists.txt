pintle_test(conversion_test
  SOURCES conversion_test.cc leveldb_store_test.cc ../../../../sim/disk.cc ../../../../sim/disk_damage.cc
  DEPS pintle_server pintle_leveldb)
