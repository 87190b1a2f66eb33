# The kinds of targets. Each lists its sources as SOURCES, or as COLD if their speed does not matter: those are compiled
# with less optimization (cmake/Units.cmake).

# CMake wants a source for every target.
set(PINTLE_EMPTY_SOURCE ${CMAKE_BINARY_DIR}/empty.cc)
file(CONFIGURE OUTPUT ${PINTLE_EMPTY_SOURCE} CONTENT "")

function(pintle_compile_as_ours target)
  target_include_directories(${target} PUBLIC $<BUILD_INTERFACE:${CMAKE_SOURCE_DIR}>)
  target_compile_options(${target} PRIVATE ${PINTLE_WARNINGS})
endfunction()

# pintle_sources(<library> [SOURCES …] [COLD …]): adds a directory's sources to a library that is defined later.
function(pintle_sources library)
  cmake_parse_arguments(ARG "" "" "SOURCES;COLD" ${ARGN})
  foreach(kind SOURCES COLD)
    foreach(source ${ARG_${kind}})
      cmake_path(ABSOLUTE_PATH source NORMALIZE)
      set_property(GLOBAL APPEND PROPERTY ${library}_${kind} ${source})
    endforeach()
  endforeach()
endfunction()

# pintle_library(<name> [SOURCES …] [COLD …] [DEPS …] [PRIVATE_DEPS …]): a static library.
function(pintle_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;COLD;DEPS;PRIVATE_DEPS" ${ARGN})
  pintle_sources(${name} SOURCES ${ARG_SOURCES} COLD ${ARG_COLD})
  get_property(hot GLOBAL PROPERTY ${name}_SOURCES)
  get_property(cold GLOBAL PROPERTY ${name}_COLD)
  pintle_join(hot ${name} ${hot})
  pintle_join_cold(cold ${name} ${cold})
  add_library(${name} STATIC ${cold})
  pintle_compile_as_ours(${name})
  target_link_libraries(${name} PUBLIC ${ARG_DEPS} PRIVATE ${ARG_PRIVATE_DEPS})
  if(NOT hot OR NOT PINTLE_JOIN)
    target_sources(${name} PRIVATE ${hot})
    return()
  endif()
  # The linker keeps the first copy of a template or inline function. CMake puts object files before all libraries, so
  # that copy is an optimized one, not that of a cold unit.
  add_library(${name}_hot OBJECT ${hot})
  pintle_compile_as_ours(${name}_hot)
  target_link_libraries(${name}_hot PRIVATE ${ARG_DEPS} ${ARG_PRIVATE_DEPS})
  target_sources(${name} PRIVATE $<TARGET_OBJECTS:${name}_hot>)
  target_link_libraries(${name} INTERFACE $<BUILD_INTERFACE:$<TARGET_OBJECTS:${name}_hot>>)
endfunction()

# pintle_program(<name> [SOURCES …] [COLD …] DEPS …): a program, built as build/<preset>/<name>.
function(pintle_program name)
  cmake_parse_arguments(ARG "" "" "SOURCES;COLD;DEPS" ${ARGN})
  pintle_join(hot ${name} ${ARG_SOURCES})
  if(ARG_COLD)  # in a library, so that it is linked after the optimized code
    pintle_library(${name}_main COLD ${ARG_COLD} DEPS ${ARG_DEPS})
    list(PREPEND ARG_DEPS ${name}_main)
  endif()
  add_executable(${name} ${hot} ${PINTLE_EMPTY_SOURCE})
  pintle_compile_as_ours(${name})
  target_link_libraries(${name} PRIVATE ${ARG_DEPS})
  if(PINTLE_SANITIZER STREQUAL "")  # a sanitizer brings its own malloc
    target_link_libraries(${name} PRIVATE PkgConfig::TCMALLOC)
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endfunction()
