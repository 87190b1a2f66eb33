# What is installed, and how: README.md. Real processes, so not in the sanitizer presets.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
foreach(name client manual package up)
  pintle_process_test(install_${name} LABELS package COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py)
endforeach()
