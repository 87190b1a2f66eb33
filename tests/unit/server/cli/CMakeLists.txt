pintle_test(cli_test
  SOURCES inspect_test.cc
  DEPS pintle_server)
