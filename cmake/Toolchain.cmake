# Language level, warnings, sanitizers, and the two accelerators: ccache for compiling, mold for linking.
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_C_STANDARD 11)

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE})
endif()
find_program(MOLD mold)
if(MOLD)
  add_link_options(-fuse-ld=mold)
endif()

if(PINTLE_SANITIZER STREQUAL "address")
  set(sanitizers address,undefined)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")  # one build for the unit tests and the fuzz targets
    set(PINTLE_FUZZ ON)
    string(APPEND sanitizers ,fuzzer-no-link)
  endif()
  add_compile_options(-fsanitize=${sanitizers} -fno-sanitize-recover=undefined -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
elseif(PINTLE_SANITIZER STREQUAL "thread")
  # -Wno-tsan: Asio uses fences, which TSan does not model; the warning is gcc's, the code is correct.
  add_compile_options(-fsanitize=thread -Wno-tsan)
  add_link_options(-fsanitize=thread)
elseif(NOT PINTLE_SANITIZER STREQUAL "")
  message(FATAL_ERROR "PINTLE_SANITIZER is '${PINTLE_SANITIZER}': use address, thread or nothing")
endif()

# Put on our own targets only: generated and foreign sources are not ours to warn about.
set(PINTLE_WARNINGS -Wall -Wextra -Werror -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual
    -Wno-missing-field-initializers)
# CI uses gcc 12. A warning that another version adds must not stop a user's build.
if(NOT CMAKE_CXX_COMPILER_VERSION MATCHES "^12\\.")
  list(REMOVE_ITEM PINTLE_WARNINGS -Werror)
endif()
# Joined sources (cmake/Targets.cmake) are included, and gcc takes what is included for a header.
if(PINTLE_JOIN GREATER 1)
  list(APPEND PINTLE_WARNINGS -Wno-subobject-linkage)
endif()
# gcc's documentation says it: with sanitizers this warning sees ghosts (in std::variant, for one).
if(NOT PINTLE_SANITIZER STREQUAL "")
  list(APPEND PINTLE_WARNINGS -Wno-maybe-uninitialized)
endif()
# gcc, the compiler of the other presets, has the say on warnings.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set(PINTLE_WARNINGS "")
endif()
