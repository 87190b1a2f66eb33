# Fuzz targets: a function per parser of foreign bytes. Everywhere a program that reads the kept corpus again, as a
# unit test; in the preset `asan` (clang) also one that looks for more, driven by tests/fuzz/run.
#
#   pintle_fuzzer(<name> SOURCES … DEPS …): tests/fuzz/corpus/<name> is its corpus.
add_custom_target(fuzzers)
function(pintle_fuzzer name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_executable(fuzz_replay_${name} ${ARG_SOURCES} replay_main.cc)
  target_include_directories(fuzz_replay_${name} PRIVATE ${CMAKE_SOURCE_DIR})
  target_compile_options(fuzz_replay_${name} PRIVATE ${PINTLE_WARNINGS})
  target_link_libraries(fuzz_replay_${name} PRIVATE ${ARG_DEPS})
  add_test(NAME fuzz_replay_${name} COMMAND fuzz_replay_${name} tests/fuzz/corpus/${name}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(fuzz_replay_${name} PROPERTIES TIMEOUT 60 LABELS unit)
  add_dependencies(unit_tests fuzz_replay_${name})
  if(NOT PINTLE_FUZZ)
    return()
  endif()
  add_executable(fuzz_${name} ${ARG_SOURCES})
  target_include_directories(fuzz_${name} PRIVATE ${CMAKE_SOURCE_DIR})
  target_compile_options(fuzz_${name} PRIVATE ${PINTLE_WARNINGS})
  target_link_libraries(fuzz_${name} PRIVATE ${ARG_DEPS} -fsanitize=fuzzer)
  set_target_properties(fuzz_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/fuzzers)
  add_dependencies(fuzzers fuzz_${name})
endfunction()

pintle_fuzzer(grpc_frame SOURCES grpc_frame.cc DEPS pintle_net pintle_base)
pintle_fuzzer(cel SOURCES cel.cc DEPS pintle_kube_resources)
pintle_fuzzer(credentials SOURCES credentials.cc DEPS pintle_server_kube pintle_server_command_codec pintle_server_crypto pintle_net OpenSSL::Crypto)
pintle_fuzzer(etcd_wal SOURCES etcd_wal.cc DEPS pintle_server_takeover)
pintle_fuzzer(config_file SOURCES config_file.cc DEPS pintle_server_config)
pintle_fuzzer(gateway_json SOURCES gateway_json.cc DEPS pintle_server_etcd pintle_proto)
pintle_fuzzer(kube_api
  SOURCES kube_api/cost.cc kube_api/main.cc kube_api/requests.cc kube_api/values.cc
  DEPS pintle_server_kube pintle_server_command_codec pintle_watch pintle_kv pintle_net GTest::gmock)
pintle_fuzzer(kube_objects SOURCES kube_objects.cc DEPS pintle_kube_openapi pintle_proto)
pintle_fuzzer(request
  SOURCES request.cc
  DEPS pintle_server_etcd pintle_server_command_codec pintle_watch pintle_kv pintle_proto GTest::gtest)
pintle_fuzzer(snapshot_file SOURCES snapshot_file.cc DEPS pintle_server_restore)
pintle_fuzzer(wal SOURCES wal.cc DEPS pintle_server_storage)
