# Pintle beside a real kube-apiserver: README.md. The servers are real processes, so not in the sanitizer presets.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
pintle_process_test(oracle LABELS apiserver TIMEOUT 1200 COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run --seed 1)
