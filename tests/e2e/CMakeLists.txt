# Real processes, Debian's etcdctl and kubectl. Each file is one ctest entry and a cluster of its own.
set(here ${CMAKE_CURRENT_SOURCE_DIR})
pintle_process_test(mixed_traffic LABELS threaded NEEDS pintle COMMAND ${PINTLE_PYTHON} ${here}/mixed_traffic.py)
set_property(TEST mixed_traffic APPEND PROPERTY ENVIRONMENT TSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/cmake/tsan.supp)
set_tests_properties(mixed_traffic PROPERTIES PROCESSORS 2)
# The others are not in the sanitizer presets, which do not build pintle-bench.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
pintle_program(e2e_writer COLD writer.cc DEPS pintle_bench_load CLI11::CLI11)
pintle_program(e2e_load COLD load.cc DEPS pintle_history pintle_bench_load CLI11::CLI11)
pintle_program(e2e_store_only COLD store_only.cc DEPS pintle_process)
# Its link would also succeed if a library of the store came to depend on one of these, so that is checked too.
function(reject_api_libraries target)
  if(target MATCHES "^pintle_(kube|model|controllers)$")
    message(FATAL_ERROR "The store must not link ${target}: ${ARGN}")
  endif()
  get_target_property(libraries ${target} LINK_LIBRARIES)
  list(FILTER libraries INCLUDE REGEX "^pintle_")
  foreach(library ${libraries})
    reject_api_libraries(${library} "${ARGN}${target} > ")
  endforeach()
endfunction()
reject_api_libraries(e2e_store_only)
pintle_program(e2e_rewrite_value COLD rewrite_value.cc DEPS pintle_member)
pintle_program(e2e_watch_load COLD watch_load/main.cc watch_load/watchers.cc watch_load/writer.cc
  DEPS pintle_history pintle_net pintle_proto)
foreach(preloaded hanging_disk step_counter wrong_clock)
  add_library(e2e_${preloaded} MODULE ${preloaded}.cc)
  pintle_compile_as_ours(e2e_${preloaded})
  target_link_libraries(e2e_${preloaded} PRIVATE ${CMAKE_DL_LIBS})
  set_target_properties(e2e_${preloaded} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endforeach()

# The README's three uses: etcd for an existing cluster, a whole control plane, and envtest. And undo.
set(short
  apiserver auth backup etcd_guard etcdctl failures take_over tls
  api_access conversion custom_resources deployment encryption kubectl kubectl_files manual_examples server_side_apply
  taken_for_granted webhooks
  envtest undo_deletion)

set(needs pintle pintle-bench e2e_writer)
set(more_needs pintle-fleet put-floor e2e_load e2e_rewrite_value e2e_watch_load e2e_step_counter e2e_wrong_clock
  e2e_hanging_disk check_history)
file(GLOB files CONFIGURE_DEPENDS */test_*.py)
foreach(file ${files})
  string(REGEX REPLACE ".*/test_(.*)\\.py$" "\\1" name ${file})
  if(name IN_LIST short)
    set(options LABELS short NEEDS ${needs})
  elseif(name STREQUAL "store_only")
    set(options LABELS e2e NEEDS pintle e2e_store_only)
  elseif(name MATCHES "^search_")
    set(options LABELS cost NEEDS ${needs} e2e_step_counter)
  elseif(name MATCHES "^(archive_trouble|undo_apply|undo_plans|undo_scale|undo_selection)$")
    set(options LABELS undo NEEDS ${needs} ${more_needs})
  elseif(name MATCHES "^page(_accuracy)?$")
    set(options LABELS browser NEEDS ${needs})
  else()
    set(options LABELS e2e NEEDS ${needs} ${more_needs})
  endif()
  pintle_process_test(e2e_${name} ${options} COMMAND ${PINTLE_PYTHON} ${file})
endforeach()
# etcd's tests again, with members that have only the store. One file is about that program already, and one starts no member.
file(GLOB files CONFIGURE_DEPENDS etcd/test_*.py)
list(FILTER files EXCLUDE REGEX "/test_(store_only|interrupted_bench)\\.py$")
foreach(file ${files})
  string(REGEX REPLACE ".*/test_(.*)\\.py$" "\\1" name ${file})
  set(label etcd)
  if(name STREQUAL "etcdctl")
    set(label e2e)
  endif()
  pintle_process_test(store_only_${name} LABELS ${label} NEEDS ${needs} ${more_needs} e2e_store_only
    COMMAND env PINTLE_STORE_ONLY=$<TARGET_FILE:e2e_store_only> ${PINTLE_PYTHON} ${file})
endforeach()
# Their subjects are the election timeout, and a user's share of a core.
set_tests_properties(e2e_failover e2e_heavy_users PROPERTIES RUN_SERIAL TRUE)
# These keep more than a core busy, so fewer tests run beside them.
set_tests_properties(e2e_isolation e2e_replacing_data PROPERTIES PROCESSORS 2)

pintle_process_test(watch_history_rounds LABELS watch NEEDS ${needs} ${more_needs} TIMEOUT 1800
  COMMAND env PINTLE_ROUNDS=5 ${PINTLE_PYTHON} ${here}/faults/test_watch_history.py)
pintle_process_test(churn LABELS soak NEEDS pintle TIMEOUT 1800 ALONE COMMAND ${here}/../churn)
