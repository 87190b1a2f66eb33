# Real processes, Debian's etcdctl and kubectl. Each file is one ctest entry and a cluster of its own.
if(PINTLE_SANITIZER STREQUAL "thread")
  add_dependencies(threaded_tests pintle)
  pintle_process_test(mixed_traffic LABELS threaded COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/mixed_traffic.py)
  set_property(TEST mixed_traffic APPEND PROPERTY ENVIRONMENT TSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/cmake/tsan.supp)
  set_tests_properties(mixed_traffic PROPERTIES PROCESSORS 2)
endif()
# The others are not in the sanitizer presets, which do not build pintle-bench.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
pintle_program(e2e_writer COLD writer.cc DEPS pintle_bench_load CLI11::CLI11)
pintle_program(e2e_load COLD load.cc DEPS pintle_history pintle_bench_load CLI11::CLI11)
pintle_program(e2e_rewrite_value COLD rewrite_value.cc DEPS pintle_member)
pintle_program(e2e_watch_load COLD watch_load/main.cc watch_load/watchers.cc watch_load/writer.cc
  DEPS pintle_history pintle_net pintle_proto)
add_library(e2e_step_counter MODULE step_counter.cc)
pintle_compile_as_ours(e2e_step_counter)
set_target_properties(e2e_step_counter PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# The README's three uses: etcd for an existing cluster, a whole control plane, and envtest.
set(short
  apiserver auth backup etcd_guard etcdctl failures take_over tls
  api_access conversion custom_resources deployment encryption kubectl kubectl_files manual_examples server_side_apply
  taken_for_granted webhooks
  envtest)

file(GLOB files CONFIGURE_DEPENDS */test_*.py ../nodes/test_*.py)
foreach(file ${files})
  string(REGEX REPLACE ".*/test_(.*)\\.py$" "\\1" name ${file})
  if(name MATCHES "^(faults_.*|disk_space|divergence|failover|watch_history)$")
    set(labels faults)
  elseif(name MATCHES "^(nodes|upstream_controllers)$")
    set(labels nodes)
  elseif(name MATCHES "^search_")
    set(labels e2e extended)
  elseif(name STREQUAL page)
    set(labels browser)
  else()
    set(labels e2e)
  endif()
  if(name IN_LIST short)
    list(APPEND labels short)
  endif()
  pintle_process_test(e2e_${name} LABELS ${labels} COMMAND ${PINTLE_PYTHON} ${file})
endforeach()
# Kubelets and their containers keep more than a core busy.
set_tests_properties(e2e_nodes PROPERTIES PROCESSORS 2 TIMEOUT 900)
