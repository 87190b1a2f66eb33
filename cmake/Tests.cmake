# The kinds of test targets.

include(${CMAKE_SOURCE_DIR}/tests/durations.cmake)

# pintle_describe_test(<ctest entry> <labels> <target>…): tests/run builds `for_<entry>` for each entry that it runs, and
# nothing else.
function(pintle_describe_test name labels)
  add_custom_target(for_${name})
  if(ARGN)
    add_dependencies(for_${name} ${ARGN})
  endif()
  set_tests_properties(${name} PROPERTIES LABELS "${labels}")
  if(";${pintle_test_seconds}" MATCHES ";${name}=([0-9]+)")
    set_tests_properties(${name} PROPERTIES COST ${CMAKE_MATCH_1})
  endif()
endfunction()

# Optimized, a test's own code takes twice as long to compile and saves nothing when it runs.
set(PINTLE_TEST_FLAGS -O0 "SHELL:-U _FORTIFY_SOURCE")
if(NOT PINTLE_SANITIZER STREQUAL "")
  list(APPEND PINTLE_TEST_FLAGS -DPINTLE_SANITIZED)  # tests/unit/base/rounds.h
  # Line tables take an eighth of the compile time. A report still names the test, and the lines of the product.
  list(APPEND PINTLE_TEST_FLAGS -g0)
endif()

# pintle_compile_as_test(<target>): for code that uses GoogleTest. Tests run in the repository's root, which they find as
# PINTLE_SOURCE_DIR; the path is relative so that every clone's compilations are the same to ccache.
function(pintle_compile_as_test target)
  pintle_compile_as_ours(${target})
  target_compile_definitions(${target} PRIVATE PINTLE_SOURCE_DIR=".")
  target_compile_options(${target} PRIVATE ${PINTLE_TEST_FLAGS})
  target_link_libraries(${target} PRIVATE GTest::gmock)
  pintle_use_precompiled(${target} test_headers)
endfunction()

pintle_precompile(test_headers "${PINTLE_TEST_FLAGS}"
  gmock/gmock.h gtest/gtest.h filesystem fstream future ${PINTLE_COMMON_HEADERS})
if(TARGET test_headers)
  target_link_libraries(test_headers PRIVATE GTest::gmock)  # for its definitions
endif()

if(PINTLE_SANITIZER STREQUAL "")
  pintle_join(files unlisted_threads ${CMAKE_SOURCE_DIR}/tests/unit/base/unlisted_threads.cc)
  add_library(unlisted_threads OBJECT ${files})
  pintle_compile_as_test(unlisted_threads)
  target_link_libraries(unlisted_threads PUBLIC ${CMAKE_DL_LIBS})
endif()

# pintle_test(<name> SOURCES … DEPS … [LABELS …] [ARGS …] [TIMEOUT <seconds>] [THREADED …]): one GoogleTest program and
# its ctest entry, labelled `unit`. THREADED lists further sources, whose tests run several threads. Only those are
# built for the ThreadSanitizer round, since it can find nothing in the others; SUPPORT sources are always built. A test
# of SOURCES that starts a thread fails. LABELS: `short` for the plain tests/run, `store` for CI's ThreadSanitizer round.
function(pintle_test name)
  cmake_parse_arguments(ARG "" "TIMEOUT" "SOURCES;THREADED;SUPPORT;DEPS;LABELS;ARGS" ${ARGN})
  if(ARG_THREADED AND PINTLE_SANITIZER STREQUAL "thread")
    set(ARG_SOURCES "")
  endif()
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 300)
  endif()
  if(NOT PINTLE_SANITIZER STREQUAL "")
    math(EXPR ARG_TIMEOUT "${ARG_TIMEOUT} * 3")
  endif()
  pintle_join(files ${name} ${ARG_SOURCES} ${ARG_THREADED} ${ARG_SUPPORT})
  if(PINTLE_SANITIZER STREQUAL "")
    add_executable(${name} ${files})
    pintle_compile_as_test(${name})
  else()
    # The linker keeps the first copy of a template. In a library, the test's unoptimized copies come after the product's.
    add_library(${name}_cases STATIC ${files})
    pintle_compile_as_test(${name}_cases)
    target_link_libraries(${name}_cases PRIVATE ${ARG_DEPS})
    add_executable(${name} ${PINTLE_EMPTY_SOURCE})
    target_link_libraries(${name} PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,${name}_cases>")
  endif()
  target_link_libraries(${name} PRIVATE ${ARG_DEPS} GTest::gtest_main)
  if(TARGET unlisted_threads)
    target_link_libraries(${name} PRIVATE unlisted_threads)
  endif()
  add_test(NAME ${name} COMMAND ${name} ${ARG_ARGS} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  list(APPEND ARG_LABELS unit)
  if(ARG_THREADED)
    list(APPEND ARG_LABELS threaded)
  endif()
  pintle_describe_test(${name} "${ARG_LABELS}" ${name})
  list(TRANSFORM ARG_THREADED PREPEND /)
  list(JOIN ARG_THREADED , threaded)
  set_tests_properties(${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT}
    ENVIRONMENT "PINTLE_THREADED=,${threaded};TSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/cmake/tsan.supp")
endfunction()

# pintle_microbench(<name> SOURCES … DEPS …): a google-benchmark program. Its ctest entry keeps it compiling.
function(pintle_microbench name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  pintle_compile_as_ours(${name})
  target_link_libraries(${name} PRIVATE ${ARG_DEPS} benchmark::benchmark_main)
  add_test(NAME ${name} COMMAND ${name} --benchmark_list_tests)
  pintle_describe_test(${name} cost ${name})
endfunction()
