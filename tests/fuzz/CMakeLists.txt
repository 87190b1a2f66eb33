# Fuzz targets: a function per parser of foreign bytes. Everywhere a program that reads the kept corpus again, as a
# test; in the preset `fuzz` also one that looks for more, driven by tests/fuzz/run.
#
#   pintle_fuzzer(<name> SOURCES … DEPS …): tests/fuzz/corpus/<name> is its corpus.
add_custom_target(fuzzers)
pintle_process_test(fuzz LABELS fuzz TIMEOUT 7200 ALONE COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run 30)
pintle_library(fuzz_replay_main COLD replay_main.cc)
function(pintle_fuzzer name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  pintle_join(files fuzz_${name} ${ARG_SOURCES})
  add_library(fuzz_target_${name} OBJECT ${files})
  target_link_libraries(fuzz_target_${name} PRIVATE ${ARG_DEPS})
  if(PINTLE_FUZZ)
    pintle_compile_as_ours(fuzz_target_${name})
    pintle_use_precompiled(fuzz_target_${name} hot_headers)
    add_executable(fuzz_${name} $<TARGET_OBJECTS:fuzz_target_${name}>)
    target_link_libraries(fuzz_${name} PRIVATE ${ARG_DEPS} -fsanitize=fuzzer)
    set_target_properties(fuzz_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/fuzzers)
    add_dependencies(fuzzers fuzz_${name})
  else()
    pintle_compile_as_test(fuzz_target_${name})
  endif()
  add_executable(fuzz_replay_${name} $<TARGET_OBJECTS:fuzz_target_${name}>)
  target_link_libraries(fuzz_replay_${name} PRIVATE fuzz_replay_main ${ARG_DEPS})
  add_test(NAME fuzz_replay_${name} COMMAND fuzz_replay_${name} tests/fuzz/corpus/${name}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(fuzz_replay_${name} PROPERTIES TIMEOUT 300)
  pintle_describe_test(fuzz_replay_${name} corpus fuzz_replay_${name})
endfunction()

pintle_fuzzer(grpc_frame SOURCES grpc_frame.cc DEPS pintle_net pintle_base)
pintle_fuzzer(archive_file SOURCES archive_file.cc DEPS pintle_archive)
pintle_fuzzer(cel SOURCES cel.cc DEPS pintle_kube)
pintle_fuzzer(credentials SOURCES credentials.cc DEPS pintle_kube OpenSSL::Crypto)
pintle_fuzzer(etcd_wal SOURCES etcd_wal.cc DEPS pintle_etcd)
pintle_fuzzer(config_file SOURCES config_file.cc DEPS pintle_server)
pintle_fuzzer(gateway_json SOURCES gateway_json.cc DEPS pintle_etcd)
pintle_fuzzer(kube_api
  SOURCES kube_api/cost.cc kube_api/main.cc kube_api/requests.cc kube_api/values.cc
  DEPS pintle_kube GTest::gmock)
pintle_fuzzer(kube_objects SOURCES kube_objects.cc DEPS pintle_kube)
pintle_fuzzer(request
  SOURCES request.cc
  DEPS pintle_etcd GTest::gtest)
pintle_fuzzer(request_parser SOURCES request_parser.cc DEPS pintle_member)
pintle_fuzzer(snapshot_file SOURCES snapshot_file.cc DEPS pintle_etcd)
pintle_fuzzer(wal SOURCES wal.cc DEPS pintle_member)
pintle_fuzzer(websocket SOURCES websocket.cc DEPS pintle_net)
