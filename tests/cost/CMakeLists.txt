# What requests cost, counted: README.md. Not in the sanitizer presets, which count other things.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
pintle_program(face_cost SOURCES face_cost.cc DEPS pintle_kube GTest::gmock)
set(cost_test ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/cost_test.py)
pintle_process_test(cost LABELS cost NEEDS pintle pintle-bench pintle-fleet face_cost COMMAND ${cost_test} --only-api)
# Alone: a process that has to wait for a core switches more often, and forms other batches.
pintle_process_test(cost_store LABELS cost NEEDS pintle pintle-bench ALONE COMMAND ${cost_test} --only-store)
pintle_process_test(cost_benchmark LABELS cost NEEDS pintle TIMEOUT 1800
  COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/benchmark_test.py)
set_property(TEST cost_benchmark PROPERTY RESOURCE_LOCK fetch_go)
if(TARGET make_archive)  # no test runs it, but it must compile
  add_dependencies(for_cost make_archive)
endif()
