pintle_library(pintle_raft_test_support
  SOURCES
    cluster.cc
    cluster_snapshots.cc
    describe.cc
    script.cc
  DEPS pintle_raft_invariants)

pintle_test(raft_test
  SOURCES
    graphs_test.cc
    invariants_test.cc
    liveness_test.cc
    log_test.cc
    membership_test.cc
    progress_test.cc
    quorum_test.cc
    raw_node_test.cc
    read_index_test.cc seen_requests_test.cc
    script_test.cc
    soak_test.cc
    ../base/fault_point_counts.cc
  DEPS pintle_raft pintle_raft_test_support
  LABELS short)
