pintle_sources(pintle_etcd
  COLD
    conversion.cc
    leveldb_env.cc
    leveldb_manifest.cc
    leveldb_store.cc
    resurrected_records.cc)
