# Validation compared with a real kube-apiserver: README.md. Real processes, so not in the sanitizer presets.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
pintle_process_test(judge_answers LABELS apiserver COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/answers)
