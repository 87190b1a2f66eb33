pintle_test(object_test
  SOURCES dotted_path_test.cc durations_test.cc json_selectors_test.cc quantity_test.cc times_test.cc yaml_test.cc
  DEPS pintle_object)
add_subdirectory(model)
