# Pintle: a library per top-level directory, named pintle_<directory> (server has four); no globbing, so that the listing is the truth.
# tests/tidy checks the includes (ARCHITECTURE.md, "Source layout and include rules").
cmake_minimum_required(VERSION 3.25)
project(pintle VERSION 1.1.0 LANGUAGES C CXX)

option(PINTLE_TESTS "Build the tests" ON)
option(PINTLE_BENCH "Build pintle-bench and, with PINTLE_TESTS, the google-benchmark programs" ON)
set(PINTLE_SANITIZER "" CACHE STRING "Sanitizers to build with: address (with UBSan), thread, or empty")
option(PINTLE_FUZZ "Build the fuzz targets with libFuzzer; needs clang and PINTLE_SANITIZER=address" OFF)
option(PINTLE_JOIN "Compile each target's sources as one or two units (cmake/Units.cmake)" ON)
set(PINTLE_COLD_FLAGS "" CACHE STRING "Additional compiler flags for sources listed as COLD")
set(PINTLE_COLD_LIBRARIES "" CACHE STRING "Libraries whose other sources get these flags too")

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(Toolchain)
include(Dependencies)
include(Units)
include(PrecompiledHeaders)
include(Targets)
if(PINTLE_TESTS)
  include(Tests)
endif()

enable_testing()

# Ninja starts units in this order. The largest come first, so that no core is idle at the end.
add_subdirectory(proto)  # the server waits for its headers
add_subdirectory(server)
add_subdirectory(client)
add_subdirectory(net)
add_subdirectory(kv)
add_subdirectory(raft)
add_subdirectory(watch)
add_subdirectory(object)
add_subdirectory(base)
pintle_program(pintle COLD server/main.cc DEPS pintle_server)
if(PINTLE_BENCH)
  add_subdirectory(bench)
endif()
include(Install)
include(InstallClient)
if(PINTLE_TESTS)
  add_subdirectory(tests)
endif()
