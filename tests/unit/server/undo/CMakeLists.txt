pintle_library(pintle_undo_test_support
  COLD fake_api.cc fake_cluster.cc fake_store.cc models.cc
  DEPS pintle_undo)
pintle_test(undo_test
  SOURCES dependency_graph_test.cc field_reversal_test.cc history_test.cc key_undo_test.cc planner_test.cc schedule_test.cc
    packed_object_test.cc volume_test.cc
  DEPS pintle_undo_test_support)
# A program of its own, because the linker would give it the unoptimized templates of the tests above.
pintle_test(undo_model_test SOURCES model_test.cc DEPS pintle_undo_test_support)
