# Precompiled standard, Abseil and JSON headers, for joined units: docs/decisions/0019-large-units.md.
# Not in the dev preset, whose compile commands clangd and clang-tidy read. They cannot load gcc's format.

set(PINTLE_COMMON_HEADERS
  algorithm atomic chrono condition_variable deque functional map memory mutex optional random ranges set span thread
  variant nlohmann/json.hpp absl/container/flat_hash_map.h absl/functional/any_invocable.h absl/status/statusor.h
  absl/strings/str_cat.h absl/strings/str_format.h absl/strings/str_join.h absl/strings/str_split.h absl/time/time.h)

# CMake would also pass the header's absolute path, which ccache does not make relative for clang.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
endif()

# pintle_precompile(<name> <flags> <header>…): only code that is compiled with the same flags can use it.
function(pintle_precompile name flags)
  if(NOT PINTLE_JOIN)
    return()
  endif()
  add_library(${name} STATIC EXCLUDE_FROM_ALL ${PINTLE_EMPTY_SOURCE})
  target_compile_options(${name} PRIVATE ${flags})
  list(TRANSFORM ARGN REPLACE ".+" "<\\0>" OUTPUT_VARIABLE headers)
  target_precompile_headers(${name} PRIVATE ${headers})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")  # its output names this clone's files, so it must not come from ccache
    set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER "")
  endif()
  # The output differs from build to build, so ccache hashes this checksum of the input instead.
  set(header CMakeFiles/${name}.dir/cmake_pch.hxx)
  add_custom_command(TARGET ${name} POST_BUILD VERBATIM
    COMMAND sh -c "${CMAKE_CXX_COMPILER} -std=c++20 -w -E -P -dD ${header} | sha256sum >${header}${CMAKE_PCH_EXTENSION}.sum")
  # A unit waits for a custom target, but not for a library. Compiled before the checksum exists, it would miss the cache.
  add_custom_target(${name}_checksum)
  add_dependencies(${name}_checksum ${name})
endfunction()

function(pintle_use_precompiled target name)
  if(TARGET ${name})
    target_precompile_headers(${target} REUSE_FROM ${name})
    add_dependencies(${target} ${name}_checksum)
  endif()
endfunction()

pintle_precompile(hot_headers "" ${PINTLE_COMMON_HEADERS})
pintle_precompile(cold_headers "${PINTLE_COLD_FLAGS}" ${PINTLE_COMMON_HEADERS})
