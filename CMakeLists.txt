# Pintle: one library per folder, named pintle_<folder>; no globbing, so that the listing is the truth.
# tests/tidy checks the includes (ARCHITECTURE.md, "Source layout and include rules").
cmake_minimum_required(VERSION 3.25)
project(pintle VERSION 0.1.0 LANGUAGES C CXX)

option(PINTLE_TESTS "Build the tests" ON)
option(PINTLE_BENCH "Build pintle-bench and, with PINTLE_TESTS, the google-benchmark programs" ON)
set(PINTLE_SANITIZER "" CACHE STRING "Sanitizers to build with: address (with UBSan; with clang also libFuzzer), thread, or empty")
set(PINTLE_JOIN 1 CACHE STRING "How many sources are compiled as one (cmake/Targets.cmake)")

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(Toolchain)
include(Dependencies)
include(Targets)

enable_testing()

add_subdirectory(base)
add_subdirectory(proto)
add_subdirectory(raft)
add_subdirectory(kv)
add_subdirectory(watch)
add_subdirectory(net)
add_subdirectory(server)
add_subdirectory(client)
pintle_program(pintle SOURCES server/main.cc DEPS pintle_server pintle_server_inspect pintle_server_snapshot_verb pintle_server_certs_verb pintle_server_rollback_verb pintle_server_envtest pintle_client_controllers)
if(PINTLE_BENCH)
  add_subdirectory(bench)
endif()
include(Install)
include(InstallClient)
if(PINTLE_TESTS)
  add_subdirectory(tests)
endif()
