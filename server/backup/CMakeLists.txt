# The file of a snapshot as etcd has it: a bbolt database in etcd's schema.
pintle_library(pintle_server_backup_file
  SOURCES bolt_reader.cc bolt_writer.cc etcd_export.cc etcd_schema.cc etcd_snapshot.cc sha256.cc status_text.cc
  DEPS pintle_base pintle_kv pintle_server_storage pintle_server_peer_questions absl::status absl::statusor absl::strings
  PRIVATE_DEPS nlohmann_json::nlohmann_json OpenSSL::Crypto)

pintle_library(pintle_server_restore
  SOURCES restore.cc store_filler.cc guard_file.cc
  DEPS pintle_server_backup_file pintle_server_leveldb)

# The verb.
pintle_library(pintle_server_snapshot_verb
  SOURCES credentials.cc save.cc snapshot_main.cc
  DEPS pintle_server_restore pintle_server pintle_net pintle_proto
  PRIVATE_DEPS CLI11::CLI11)
