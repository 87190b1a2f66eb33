# Language level, warnings, hardening, sanitizers, and the accelerators: ccache and tcmalloc for compiling, mold for linking.
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_C_STANDARD 11)

set(launcher env)
find_library(COMPILER_MALLOC tcmalloc_minimal)
if(COMPILER_MALLOC AND NOT CMAKE_CROSSCOMPILING)  # gcc takes 6% less time than with glibc's malloc
  list(APPEND launcher LD_PRELOAD=${COMPILER_MALLOC})
endif()
find_program(CCACHE ccache)
# A profile fits only a build with the same source paths, and ccache may rewrite those of one build but not of the other.
if(CCACHE AND PINTLE_PROFILE STREQUAL "")
  # Paths are made relative, so that one clone's compilations serve the next. Precompiled headers need the sloppiness.
  list(APPEND launcher CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1
    CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_PCH_EXTSUM=1 ${CCACHE})
endif()
if(NOT DEFINED CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
  set(CMAKE_C_COMPILER_LAUNCHER ${launcher})
endif()
include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=mold LINKS_WITH_MOLD)  # a cross compiler, or gcc before 12, cannot use an installed one
if(LINKS_WITH_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

# Calls into shared libraries, such as memcpy and operator new, take one jump less.
add_compile_options(-fno-plt)
# Some dependencies add it, and a unit must agree on it with its precompiled header.
add_compile_options(-pthread)

if(PINTLE_HARDENING AND PINTLE_SANITIZER STREQUAL "")
  set(is_no_module $<NOT:$<STREQUAL:$<TARGET_PROPERTY:TYPE>,MODULE_LIBRARY>>)
  add_compile_options($<${is_no_module}:-fPIE> -fstack-protector-strong -fstack-clash-protection)
  add_link_options($<${is_no_module}:-pie> LINKER:-z,relro,-z,now)
  string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
  if("${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}" MATCHES "-O[123s]")  # without optimization, glibc only warns
    add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
  endif()
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND PINTLE_JOIN)
  # gcc's garbage collector first runs at 1.2 GB instead of 128 MB. The largest unit still needs less than 3 GB.
  add_compile_options(--param=ggc-min-heapsize=1200000 --param=ggc-min-expand=40)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND PINTLE_JOIN AND PINTLE_PROFILE STREQUAL "")
  # These passes hardly lower the counts of tests/cost, and take a quarter of the compile time.
  add_compile_options(-fno-schedule-insns2 -fno-ipa-icf -fno-ipa-modref -fno-ipa-vrp -fno-ipa-bit-cp -fno-gcse
    -fno-tree-pta -fno-code-hoisting -fno-tree-tail-merge -fno-crossjumping -fno-rerun-cse-after-loop
    -fno-tree-pre -fno-tree-vrp -fno-tree-vectorize -fno-ipa-sra -fno-ipa-cp -fno-ira-hoist-pressure -fno-lra-remat
    -fno-cse-follow-jumps -fno-dse)
endif()

# The two builds of deploy/optimize. -flto changes the control flow that gcc counts, so the first needs it too.
if(PINTLE_PROFILE STREQUAL "generate")
  add_compile_options(-flto=auto -fprofile-generate -fprofile-update=atomic)
  add_link_options(-flto=auto -fprofile-generate)
elseif(PINTLE_PROFILE STREQUAL "use")
  # Partial: what the training does not run is still optimized for speed.
  add_compile_options(-flto=auto -fprofile-use -fprofile-partial-training -Wno-missing-profile)
  add_link_options(-flto=auto)
elseif(NOT PINTLE_PROFILE STREQUAL "")
  message(FATAL_ERROR "PINTLE_PROFILE is '${PINTLE_PROFILE}': use generate, use or nothing")
endif()
if(NOT PINTLE_PROFILE STREQUAL "")  # conda-forge's ar does not find gcc's LTO plugin by itself
  set(CMAKE_AR ${CMAKE_CXX_COMPILER_AR})
  set(CMAKE_RANLIB ${CMAKE_CXX_COMPILER_RANLIB})
endif()

if(PINTLE_SANITIZER STREQUAL "address")
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    add_compile_options(-fsanitize-address-outline-instrumentation)  # a call for each check compiles faster than inline code
    # ccache hashes the file only with this spelling of the flag, and shares results between clones only with a relative path.
    file(RELATIVE_PATH ignorelist ${CMAKE_BINARY_DIR} ${CMAKE_CURRENT_LIST_DIR}/ubsan_ignorelist.txt)
    if(CMAKE_GENERATOR STREQUAL "Ninja")  # Make runs the compiler in other directories
      add_compile_options(-fsanitize-blacklist=${ignorelist})
    endif()
    if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 15)  # it would generate this check, and leave it off at run time
      add_compile_options(-fsanitize-address-use-after-return=never)
    endif()
  endif()
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer)
  if(PINTLE_FUZZ)  # without the coverage data for libFuzzer's reports and value profiles, which is slow to compile
    add_compile_options(-fsanitize=fuzzer-no-link -fno-sanitize-coverage=pc-table,indirect-calls)
  endif()
  add_link_options(-fsanitize=address,undefined)
elseif(PINTLE_SANITIZER STREQUAL "thread")
  # -Wno-tsan: Asio uses fences, which TSan does not model; the warning is gcc's, the code is correct.
  add_compile_options(-fsanitize=thread $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
  add_link_options(-fsanitize=thread)
elseif(NOT PINTLE_SANITIZER STREQUAL "")
  message(FATAL_ERROR "PINTLE_SANITIZER is '${PINTLE_SANITIZER}': use address, thread or nothing")
endif()

# Put on our own targets only: generated and foreign sources are not ours to warn about.
set(PINTLE_WARNINGS -Wall -Wextra -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual
    -Wno-missing-field-initializers)
# A warning must not stop a user's build. CI sets the variable, and the build directory remembers it.
if(DEFINED ENV{PINTLE_WERROR})
  set_property(CACHE PINTLE_WERROR PROPERTY VALUE $ENV{PINTLE_WERROR})
endif()
if(PINTLE_WERROR AND PINTLE_PROFILE STREQUAL "")
  list(APPEND PINTLE_WARNINGS -Werror)
endif()
# Joined sources (cmake/Units.cmake) are included, and gcc takes what is included for a header.
if(PINTLE_JOIN)
  list(APPEND PINTLE_WARNINGS -Wno-subobject-linkage)
endif()
# Without the passes that are disabled above, these two report overflows inside std::string that cannot happen.
if(PINTLE_JOIN AND PINTLE_SANITIZER STREQUAL "")
  list(APPEND PINTLE_WARNINGS -Wno-array-bounds -Wno-stringop-overflow)
endif()
# gcc's documentation says it: with sanitizers this warning sees ghosts (in std::variant, for one).
if(NOT PINTLE_SANITIZER STREQUAL "")
  list(APPEND PINTLE_WARNINGS -Wno-maybe-uninitialized)
endif()
# gcc, the compiler of the other presets, has the say on warnings. Only clang can check ABSL_GUARDED_BY.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set(PINTLE_WARNINGS -Werror=thread-safety)
endif()
