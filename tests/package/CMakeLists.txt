# What is installed, and how: README.md. Real processes, so not in the sanitizer presets.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(name client manual package up)
  add_test(NAME install_${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py)
  set_tests_properties(install_${name} PROPERTIES TIMEOUT 600 LABELS e2e SKIP_RETURN_CODE 77
    ENVIRONMENT "PINTLE_BINARY=$<TARGET_FILE:pintle>;PINTLE_BUILD=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
endforeach()
