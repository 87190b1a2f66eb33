# How sources become compilation units: docs/decisions/0019-large-units.md.

# CMake wants a source for every target.
set(PINTLE_EMPTY_SOURCE ${CMAKE_BINARY_DIR}/empty.cc)
file(CONFIGURE OUTPUT ${PINTLE_EMPTY_SOURCE} CONTENT "")

# One line per unit with its sources, for tests/tidy.
file(WRITE ${CMAKE_BINARY_DIR}/units.txt "")

# Sanitizer and profile-guided builds are hardly ever rebuilt after an edit, so they are spared the cost of more units.
if(PINTLE_JOIN AND PINTLE_SANITIZER STREQUAL "" AND PINTLE_PROFILE STREQUAL "")
  include(SplitUnits)
endif()

# pintle_add_unit(<list> <name> <path>…): with PINTLE_JOIN, appends one file that includes the sources, so that each header is
# parsed and each template instantiated once. (CMake's own UNITY_BUILD writes absolute paths, which miss ccache in every
# other clone.)
function(pintle_add_unit list name)
  list(JOIN ARGN " " line)
  file(APPEND ${CMAKE_BINARY_DIR}/units.txt "${line}\n")
  if(NOT PINTLE_JOIN OR NOT ARGN)
    return()
  endif()
  list(TRANSFORM ARGN REPLACE ".+" "#include \"\\0\"\n" OUTPUT_VARIABLE includes)
  list(JOIN includes "" text)
  set(file ${CMAKE_CURRENT_BINARY_DIR}/joined/${name}.cc)
  file(CONFIGURE OUTPUT ${file} CONTENT "${text}" @ONLY)
  set(${list} ${${list}} ${file} PARENT_SCOPE)
endfunction()

# pintle_join(<result> <name> <source>…): the files to compile for these sources. Each pattern in split_<name>
# (SplitUnits.cmake) takes the sources that it matches into a unit of their own, and the rest form one more.
function(pintle_join result name)
  set(paths)
  foreach(source ${ARGN})
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${CMAKE_SOURCE_DIR})
    list(APPEND paths ${source})
  endforeach()
  set(units)
  set(number 0)
  foreach(pattern IN LISTS split_${name})
    math(EXPR number "${number} + 1")
    set(matches ${paths})
    list(FILTER matches INCLUDE REGEX "${pattern}")
    list(FILTER paths EXCLUDE REGEX "${pattern}")
    if(NOT matches)
      message(FATAL_ERROR "cmake/SplitUnits.cmake: no source of ${name} matches ${pattern}")
    endif()
    pintle_add_unit(units ${name}_${number} ${matches})
  endforeach()
  pintle_add_unit(units ${name} ${paths})
  if(PINTLE_JOIN)
    set(${result} ${units} PARENT_SCOPE)
  else()
    set(${result} ${ARGN} PARENT_SCOPE)
  endif()
endfunction()

# pintle_join_cold(<result> <name> <source>…): the same, compiled with PINTLE_COLD_FLAGS.
function(pintle_join_cold result name)
  pintle_join(files ${name}_cold ${ARGN})
  if(files)
    set_source_files_properties(${files} PROPERTIES COMPILE_FLAGS "${PINTLE_COLD_FLAGS}")
  endif()
  set(${result} ${files} PARENT_SCOPE)
endfunction()
