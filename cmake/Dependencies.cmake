# The libraries. deploy/setup installs Debian's or conda-forge's (docs/decisions/0002-dependencies.md has the reasons).
find_package(Threads REQUIRED)
find_package(ZLIB REQUIRED)
find_package(absl REQUIRED CONFIG)
# From release 22 on, only Protobuf's own package file knows which parts of Abseil it needs. Debian has none.
find_package(Protobuf QUIET CONFIG)
if(NOT Protobuf_FOUND)
  find_package(Protobuf REQUIRED MODULE)
endif()
# Abseil is 37 small shared libraries, and loading them is a third of the time to start. It is linked statically unless
# Protobuf uses it too (from 22 on), which would put two copies into the process.
if(Protobuf_VERSION VERSION_LESS 4)
  get_directory_property(imported IMPORTED_TARGETS)
  list(FILTER imported INCLUDE REGEX "^absl::")
  foreach(target IN LISTS imported)
    get_target_property(shared ${target} IMPORTED_LOCATION_NONE)
    string(REGEX REPLACE "\\.so.*" ".a" archive "${shared}")
    if(shared AND EXISTS "${archive}")
      set_target_properties(${target} PROPERTIES IMPORTED_LOCATION_NONE "${archive}")
    endif()
  endforeach()
endif()
find_package(OpenSSL REQUIRED)
find_package(spdlog REQUIRED CONFIG)
find_package(nlohmann_json REQUIRED CONFIG)
find_package(simdjson REQUIRED CONFIG)
find_package(CLI11 REQUIRED CONFIG)
find_package(PkgConfig REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(LIBYAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
pkg_check_modules(PROFILER REQUIRED IMPORTED_TARGET libprofiler)
pkg_check_modules(TCMALLOC REQUIRED IMPORTED_TARGET libtcmalloc_minimal)

# Debian's leveldb target names -lsnappy without depending on its -dev package: link the library itself.
find_library(LEVELDB_LIBRARY NAMES libleveldb.a leveldb REQUIRED)
find_path(LEVELDB_INCLUDE leveldb/db.h REQUIRED)
find_library(SNAPPY_LIBRARY snappy REQUIRED)
add_library(pintle_leveldb INTERFACE)
target_link_libraries(pintle_leveldb INTERFACE ${LEVELDB_LIBRARY} ${SNAPPY_LIBRARY})

find_library(XXHASH_LIBRARY xxhash REQUIRED)
find_path(XXHASH_INCLUDE xxhash.h REQUIRED)
add_library(pintle_xxhash INTERFACE)
target_link_libraries(pintle_xxhash INTERFACE ${XXHASH_LIBRARY})

# For the archive. These are static if possible, and libcurl is loaded on demand, so that other members load none of them.
find_library(ZSTD_LIBRARY NAMES libzstd.a zstd REQUIRED)
find_library(EXPAT_LIBRARY NAMES libexpat.a expat REQUIRED)
find_path(CURL_INCLUDE curl/curl.h REQUIRED)

find_library(CRYPT_LIBRARY crypt REQUIRED)  # libxcrypt: bcrypt

# Standalone Asio, compiled once, in net/io/asio_impl.cc.
find_path(ASIO_INCLUDE asio.hpp REQUIRED)
add_library(pintle_asio INTERFACE)
# Asio looks for aligned_alloc before it has included anything, so files would disagree on who frees what: say no.
target_compile_definitions(pintle_asio INTERFACE ASIO_STANDALONE ASIO_SEPARATE_COMPILATION ASIO_NO_DEPRECATED
  ASIO_DISABLE_STD_ALIGNED_ALLOC)
target_link_libraries(pintle_asio INTERFACE OpenSSL::SSL Threads::Threads)

if(PINTLE_TESTS)
  find_package(GTest REQUIRED CONFIG)
endif()
if(PINTLE_TESTS AND PINTLE_BENCH)
  find_package(benchmark QUIET CONFIG)  # the short tests/run does not install it
endif()
