# From the files of an etcd member to those of ours, and back.
pintle_library(pintle_server_takeover
  SOURCES etcd_entry.cc etcd_member.cc etcd_members.cc etcd_wal.cc take_over.cc
    etcd_writer.cc export_member.cc guard.cc layout.cc origin.cc rollback.cc
  DEPS pintle_server_restore pintle_server_replica
  PRIVATE_DEPS pintle_server_inspect nlohmann_json::nlohmann_json)

pintle_library(pintle_server_rollback_verb
  SOURCES rollback_main.cc
  DEPS pintle_server_takeover
  PRIVATE_DEPS CLI11::CLI11)
