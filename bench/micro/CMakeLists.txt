# google-benchmark programs, one per folder of the core. Run: build/release/bench/micro/<name>
pintle_microbench(raft_bench SOURCES raft_bench.cc DEPS pintle_raft_invariants)
pintle_microbench(kv_bench SOURCES kv_bench.cc DEPS pintle_member)
pintle_microbench(watch_bench SOURCES watch_bench.cc DEPS pintle_watch)
pintle_microbench(recovery_bench SOURCES recovery_bench.cc DEPS pintle_member)
pintle_microbench(wal_bench SOURCES wal_bench.cc DEPS pintle_member)
pintle_microbench(rbac_bench SOURCES rbac_bench.cc DEPS pintle_kube)
pintle_microbench(wire_bench SOURCES wire_bench.cc DEPS pintle_kube)

# peer_bench compares Raft's frames with a schema that only it has. If pintle_generated waited for it, ninja would
# start the server's large units last.
set(raft_frames ${CMAKE_BINARY_DIR}/generated/bench/micro/raft_frames.pb)
add_custom_command(
  OUTPUT ${raft_frames}.cc ${raft_frames}.h
  COMMAND protobuf::protoc --proto_path=. --cpp_out=${CMAKE_BINARY_DIR}/generated bench/micro/raft_frames.proto
  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
  DEPENDS raft_frames.proto
  VERBATIM)
add_custom_target(peer_bench_generated DEPENDS ${raft_frames}.h)
add_library(peer_bench_schema STATIC EXCLUDE_FROM_ALL ${raft_frames}.cc)
target_link_libraries(peer_bench_schema PUBLIC pintle_proto)
pintle_microbench(peer_bench SOURCES peer_bench.cc DEPS pintle_member peer_bench_schema)
add_dependencies(peer_bench peer_bench_generated)

# The input of bench/restore.
add_executable(make_archive make_archive.cc)
pintle_compile_as_ours(make_archive)
target_link_libraries(make_archive PRIVATE pintle_archive)
