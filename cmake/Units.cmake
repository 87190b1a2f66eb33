# How sources become compilation units: docs/decisions/0019-large-units.md.

# CMake wants a source for every target.
set(PINTLE_EMPTY_SOURCE ${CMAKE_BINARY_DIR}/empty.cc)
file(CONFIGURE OUTPUT ${PINTLE_EMPTY_SOURCE} CONTENT "")

# One line per unit with its sources, for tests/tidy/clang_tidy.
file(WRITE ${CMAKE_BINARY_DIR}/units.txt "")

# pintle_join(<result> <name> <source>…): with PINTLE_JOIN, one file that includes the sources, so that each header is
# parsed and each template instantiated once. (CMake's own UNITY_BUILD writes absolute paths, which miss ccache in every
# other clone.)
function(pintle_join result name)
  set(paths)
  foreach(source ${ARGN})
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${CMAKE_SOURCE_DIR})
    list(APPEND paths ${source})
  endforeach()
  list(JOIN paths " " line)
  file(APPEND ${CMAKE_BINARY_DIR}/units.txt "${line}\n")
  if(NOT PINTLE_JOIN OR NOT paths)
    set(${result} ${ARGN} PARENT_SCOPE)
    return()
  endif()
  list(TRANSFORM paths REPLACE ".+" "#include \"\\0\"\n")
  list(JOIN paths "" text)
  set(file ${CMAKE_CURRENT_BINARY_DIR}/joined/${name}.cc)
  file(CONFIGURE OUTPUT ${file} CONTENT "${text}" @ONLY)
  set(${result} ${file} PARENT_SCOPE)
endfunction()

# pintle_join_cold(<result> <name> <source>…): the same, compiled with PINTLE_COLD_FLAGS.
function(pintle_join_cold result name)
  pintle_join(files ${name}_cold ${ARGN})
  if(files)
    set_source_files_properties(${files} PROPERTIES COMPILE_FLAGS "${PINTLE_COLD_FLAGS}")
  endif()
  set(${result} ${files} PARENT_SCOPE)
endfunction()
