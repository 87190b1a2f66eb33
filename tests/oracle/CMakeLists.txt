# Pintle beside a real kube-apiserver: README.md. The servers are real processes, so not in the sanitizer presets.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME oracle COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run --seed 1)
set_tests_properties(oracle PROPERTIES TIMEOUT 1200 LABELS e2e SKIP_RETURN_CODE 77
  ENVIRONMENT "PINTLE_BINARY=$<TARGET_FILE:pintle>;PYTHONDONTWRITEBYTECODE=1")
