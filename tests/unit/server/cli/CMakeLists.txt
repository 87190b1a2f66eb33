pintle_test(cli_test
  SOURCES field_reversal_test.cc inspect_test.cc
  DEPS pintle_server)
