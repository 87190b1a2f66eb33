# The algorithm, as a pure state machine. Base and Abseil only.
pintle_library(pintle_raft
  SOURCES
    candidate.cc
    config.cc
    configurations.cc
    core.cc
    follower.cc
    leader.cc
    leader_membership.cc
    leader_transfer.cc
    membership.cc
    memory_log.cc
    progress.cc
    progress_snapshot.cc
    quorum.cc
    raft.cc
    raft_log.cc
    raw_node.cc
    read_index.cc
    unstable_log.cc
  DEPS pintle_base absl::function_ref absl::inlined_vector absl::status absl::strings)
