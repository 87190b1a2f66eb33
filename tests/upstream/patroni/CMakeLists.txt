# Patroni and PostgreSQL on Pintle: README.md. Real processes, so not in the sanitizer presets.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
pintle_process_test(patroni LABELS patroni NEEDS pintle TIMEOUT 1800 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run)
