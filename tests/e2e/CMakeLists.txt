# Real processes, Debian's etcdctl and kubectl. Each file is one ctest entry and a cluster of its own.
# Not in the sanitizer presets: they build neither pintle-bench nor need a second round of these.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
find_package(Python3 REQUIRED COMPONENTS Interpreter)
pintle_program(e2e_writer SOURCES writer.cc DEPS pintle_bench_load CLI11::CLI11)
pintle_program(e2e_load SOURCES load.cc DEPS pintle_history pintle_bench_load CLI11::CLI11)
pintle_program(e2e_rewrite_value SOURCES rewrite_value.cc DEPS pintle_server_leveldb pintle_kv)
pintle_program(e2e_watch_load SOURCES watch_load/main.cc watch_load/watchers.cc watch_load/writer.cc
  DEPS pintle_history pintle_net pintle_proto)
file(GLOB names CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
list(TRANSFORM names REPLACE "^test_(.*)\\.py$" "\\1")
foreach(name ${names})
  add_test(NAME e2e_${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py)
  set_tests_properties(e2e_${name} PROPERTIES TIMEOUT 600 LABELS e2e SKIP_RETURN_CODE 77
    ENVIRONMENT "PINTLE_BINARY=$<TARGET_FILE:pintle>;PYTHONDONTWRITEBYTECODE=1")
endforeach()
# Kubelets and their containers keep more than a core busy.
set_tests_properties(e2e_nodes PROPERTIES PROCESSORS 2 TIMEOUT 900)
