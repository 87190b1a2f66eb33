# google-benchmark programs, one per folder of the core. Run: build/release/bench/micro/<name>
pintle_microbench(raft_bench SOURCES raft_bench.cc DEPS pintle_raft_invariants)
pintle_microbench(kv_bench SOURCES kv_bench.cc DEPS pintle_member)
pintle_microbench(watch_bench SOURCES watch_bench.cc DEPS pintle_watch)
pintle_microbench(recovery_bench SOURCES recovery_bench.cc DEPS pintle_member)
pintle_microbench(wal_bench SOURCES wal_bench.cc DEPS pintle_member)
pintle_microbench(rbac_bench SOURCES rbac_bench.cc DEPS pintle_kube)

# The input of bench/restore.
add_executable(make_archive make_archive.cc)
pintle_compile_as_ours(make_archive)
target_link_libraries(make_archive PRIVATE pintle_archive)
