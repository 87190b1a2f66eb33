pintle_sources(pintle_etcd
  COLD
    inspect_snapshot.cc
    inspect_store.cc
    inspect_wal.cc)
