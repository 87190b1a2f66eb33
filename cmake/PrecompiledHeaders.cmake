# Precompiled standard, Abseil and JSON headers, for joined units and gcc: docs/decisions/0019-large-units.md.
# Not in the dev preset, whose compile commands clangd and clang-tidy read. They cannot load gcc's format.

set(PINTLE_COMMON_HEADERS
  algorithm atomic chrono condition_variable deque functional map memory mutex optional random ranges set span thread
  variant nlohmann/json.hpp absl/container/flat_hash_map.h absl/functional/any_invocable.h absl/status/statusor.h
  absl/strings/str_cat.h absl/strings/str_format.h absl/strings/str_join.h absl/strings/str_split.h absl/time/time.h)

# pintle_precompile(<name> <flags> <header>…): only code that is compiled with the same flags can use it.
function(pintle_precompile name flags)
  if(NOT PINTLE_JOIN OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    return()
  endif()
  add_library(${name} STATIC EXCLUDE_FROM_ALL ${PINTLE_EMPTY_SOURCE})
  target_compile_options(${name} PRIVATE ${flags})
  list(TRANSFORM ARGN REPLACE ".+" "<\\0>" OUTPUT_VARIABLE headers)
  target_precompile_headers(${name} PRIVATE ${headers})
  # gcc's output differs from build to build, so ccache hashes this checksum of the input instead.
  set(header CMakeFiles/${name}.dir/cmake_pch.hxx)
  add_custom_command(TARGET ${name} POST_BUILD VERBATIM
    COMMAND sh -c "${CMAKE_CXX_COMPILER} -std=c++20 -E -P -dD ${header} | sha256sum >${header}.gch.sum")
endfunction()

function(pintle_use_precompiled target name)
  if(TARGET ${name})
    target_precompile_headers(${target} REUSE_FROM ${name})
  endif()
endfunction()

pintle_precompile(hot_headers "" ${PINTLE_COMMON_HEADERS})
pintle_precompile(cold_headers "${PINTLE_COLD_FLAGS}" ${PINTLE_COMMON_HEADERS})
