pintle_test(undo_test
  SOURCES field_reversal_test.cc
  DEPS pintle_undo)
