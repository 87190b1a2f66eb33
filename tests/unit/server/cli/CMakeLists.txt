pintle_test(inspect_test
  SOURCES inspect_test.cc
  DEPS pintle_server)
