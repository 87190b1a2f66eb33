pintle_library(pintle_history
  SOURCES history.cc term_history.cc trace.cc watch_history.cc
  DEPS pintle_base absl::status absl::statusor absl::strings absl::str_format)

pintle_test(history_test
  SOURCES history_test.cc trace_test.cc watch_history_test.cc
  DEPS pintle_history)

pintle_program(check_history COLD check_history.cc DEPS pintle_history)

# The checker of Raft's invariants, which its unit tests and the simulator run beside it.
pintle_library(pintle_raft_invariants
  SOURCES raft/invariants.cc raft/observed_history.cc
  DEPS pintle_raft)
