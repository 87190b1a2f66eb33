# Pintle beside a real kube-apiserver: README.md. The servers are real processes, so not in the sanitizer presets.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
pintle_process_test(oracle LABELS apiserver TIMEOUT 1200 COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/run --seed 1)
pintle_process_test(oracle_store_1_20 LABELS apiserver extended COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/stores 1.20.3)
pintle_process_test(oracle_store_1_34 LABELS apiserver COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/stores)
pintle_process_test(oracle_side_by_side LABELS apiserver COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/side_by_side)
pintle_process_test(oracle_migration LABELS apiserver COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/migration)
