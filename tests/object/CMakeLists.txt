pintle_test(object_test
  SOURCES durations_test.cc json_selectors_test.cc path_test.cc quantity_test.cc selectors_test.cc times_test.cc
  DEPS pintle_object)
