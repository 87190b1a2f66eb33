# What requests cost, counted: README.md. Not in the sanitizer presets, which count other things.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
pintle_program(face_cost SOURCES face_cost.cc DEPS pintle_kube GTest::gmock)
set(cost_test ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/cost_test.py)
pintle_process_test(cost LABELS cost extended TIMEOUT 900 COMMAND ${cost_test} --only-api)
pintle_process_test(cost_store LABELS cost extended TIMEOUT 900 COMMAND ${cost_test} --only-store)
# Alone: a process that has to wait for a core switches more often, and forms other batches.
set_tests_properties(cost_store PROPERTIES RUN_SERIAL TRUE)
