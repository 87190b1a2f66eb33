pintle_test(undo_test
  SOURCES dependency_graph_test.cc field_reversal_test.cc history_test.cc key_undo_test.cc model_test.cc planner_test.cc
    schedule_test.cc volume_test.cc
  SUPPORT fake_api.cc fake_cluster.cc fake_store.cc
  DEPS pintle_undo)
