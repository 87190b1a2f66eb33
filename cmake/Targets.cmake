# pintle_join(<result> <name> <source>…): a target's sources as they are compiled. Most of the time goes into headers, so
# PINTLE_JOIN sources at a time become one file that includes them and reads each header once. Names in anonymous
# namespaces are therefore unique in a folder; -DPINTLE_JOIN=1000 shows every clash. (CMake's own UNITY_BUILD writes
# absolute paths: misses for ccache in every other clone.)
function(pintle_join result name)
  if(PINTLE_JOIN LESS 2)
    set(${result} ${ARGN} PARENT_SCOPE)
    return()
  endif()
  set(files)
  set(text)
  set(count 0)
  foreach(source ${ARGN})
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} NORMALIZE)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${CMAKE_SOURCE_DIR})
    string(APPEND text "#include \"${source}\"\n")
    math(EXPR count "${count} + 1")
    math(EXPR full "${count} % ${PINTLE_JOIN}")
    list(LENGTH ARGN all)
    if(full EQUAL 0 OR count EQUAL all)
      set(file ${CMAKE_CURRENT_BINARY_DIR}/joined/${name}_${count}.cc)
      file(CONFIGURE OUTPUT ${file} CONTENT "${text}" @ONLY)
      list(APPEND files ${file})
      set(text)
    endif()
  endforeach()
  set(${result} ${files} PARENT_SCOPE)
endfunction()

# pintle_library(<name> SOURCES … [DEPS …]): a static library with the repository root as include path and our warnings.
function(pintle_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS;PRIVATE_DEPS" ${ARGN})
  pintle_join(files ${name} ${ARG_SOURCES})
  add_library(${name} STATIC ${files})
  target_include_directories(${name} PUBLIC $<BUILD_INTERFACE:${CMAKE_SOURCE_DIR}>)
  target_compile_options(${name} PRIVATE ${PINTLE_WARNINGS})
  target_link_libraries(${name} PUBLIC ${ARG_DEPS} PRIVATE ${ARG_PRIVATE_DEPS})
endfunction()

# pintle_program(<name> SOURCES … DEPS …): a program, built under build/<preset>/<name>.
function(pintle_program name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  pintle_join(files ${name} ${ARG_SOURCES})
  add_executable(${name} ${files})
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR})
  target_compile_options(${name} PRIVATE ${PINTLE_WARNINGS})
  target_link_libraries(${name} PRIVATE ${ARG_DEPS})
  if(PINTLE_SANITIZER STREQUAL "")  # a sanitizer brings its own malloc
    target_link_libraries(${name} PRIVATE PkgConfig::TCMALLOC)
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endfunction()

# Everything that the sanitizer rounds of tests/run build and run.
add_custom_target(unit_tests)
add_custom_target(threaded_tests)

# pintle_test(<name> SOURCES … DEPS … [ARGS …] [THREADED]): one GoogleTest program, one ctest entry named <name>,
# labelled unit; THREADED adds it to the ThreadSanitizer round. It runs in the repository's root, which it finds as
# PINTLE_SOURCE_DIR; the path is relative so that every clone's compilations are the same to ccache.
function(pintle_test name)
  cmake_parse_arguments(ARG "THREADED" "TIMEOUT" "SOURCES;DEPS;ARGS" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 300)
  endif()
  pintle_join(files ${name} ${ARG_SOURCES})
  add_executable(${name} ${files})
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR})
  target_compile_options(${name} PRIVATE ${PINTLE_WARNINGS})
  target_compile_definitions(${name} PRIVATE PINTLE_SOURCE_DIR=".")
  # Optimised, a test's own code takes twice as long to compile and saves nothing when it runs.
  target_compile_options(${name} PRIVATE -O0)
  target_link_libraries(${name} PRIVATE ${ARG_DEPS} GTest::gmock GTest::gtest_main)
  add_test(NAME ${name} COMMAND ${name} ${ARG_ARGS} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set(labels unit)
  add_dependencies(unit_tests ${name})
  if(ARG_THREADED)
    list(APPEND labels threaded)
    add_dependencies(threaded_tests ${name})
  endif()
  set_tests_properties(${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS "${labels}"
    ENVIRONMENT TSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/cmake/tsan.supp)
endfunction()

# pintle_microbench(<name> SOURCES … DEPS …): a google-benchmark program.
function(pintle_microbench name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR})
  target_compile_options(${name} PRIVATE ${PINTLE_WARNINGS})
  target_link_libraries(${name} PRIVATE ${ARG_DEPS} benchmark::benchmark_main)
endfunction()
