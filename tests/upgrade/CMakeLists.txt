# What released versions have left opens with this one: README.md. Real processes, so not in the sanitizer presets.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
pintle_process_test(upgrade_data LABELS e2e COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/test_data.py)
