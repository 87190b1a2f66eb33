# What released versions have left opens with this one: README.md. Real processes, so not in the sanitizer presets.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
set(here ${CMAKE_CURRENT_SOURCE_DIR})
pintle_process_test(upgrade_data LABELS e2e NEEDS pintle COMMAND ${PINTLE_PYTHON} ${here}/test_data.py)
set(rolling LABELS upgrade NEEDS pintle e2e_load check_history TIMEOUT 14400 ALONE)
# The first run of these builds release 1.3.0.
pintle_process_test(upgrade_rolling ${rolling} COMMAND ${here}/run)
pintle_process_test(upgrade_level LABELS upgrade NEEDS pintle TIMEOUT 3600 COMMAND ${PINTLE_PYTHON} ${here}/test_feature_level.py)
pintle_process_test(upgrade_salvage LABELS upgrade NEEDS pintle TIMEOUT 3600 COMMAND ${PINTLE_PYTHON} ${here}/test_salvage_sources.py)
pintle_process_test(upgrade_workloads LABELS upgrade NEEDS pintle TIMEOUT 3600 COMMAND ${PINTLE_PYTHON} ${here}/test_stored_workloads.py)
