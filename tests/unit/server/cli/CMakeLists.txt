pintle_test(cli_test
  SOURCES inspect_test.cc level_check_test.cc
  DEPS pintle_server)
