# Everything comes from the packages of Debian 12 or 13 (docs/decisions/0002-dependencies.md has the reasons).
find_package(Threads REQUIRED)
find_package(ZLIB REQUIRED)
find_package(absl REQUIRED CONFIG)
find_package(Protobuf REQUIRED)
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
find_package(yaml-cpp REQUIRED CONFIG)
find_package(nlohmann_json REQUIRED CONFIG)
find_package(simdjson REQUIRED CONFIG)
find_package(CLI11 REQUIRED CONFIG)
find_package(prometheus-cpp REQUIRED CONFIG COMPONENTS core)
find_package(PkgConfig REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(LIBYAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
pkg_check_modules(PROFILER REQUIRED IMPORTED_TARGET libprofiler)
pkg_check_modules(TCMALLOC REQUIRED IMPORTED_TARGET libtcmalloc_minimal)

# Debian's leveldb target names -lsnappy without depending on its -dev package: link the library itself.
# It is linked statically, so that server/storage/store/leveldb_overrides.cc can replace its CRC-32C.
find_library(LEVELDB_ARCHIVE libleveldb.a REQUIRED)
find_path(LEVELDB_INCLUDE leveldb/db.h REQUIRED)
find_library(SNAPPY_LIBRARY snappy REQUIRED)
add_library(pintle_leveldb INTERFACE)
target_link_libraries(pintle_leveldb INTERFACE ${LEVELDB_ARCHIVE} ${SNAPPY_LIBRARY})
target_link_options(pintle_leveldb INTERFACE LINKER:--wrap=_ZN7leveldb6crc32c6ExtendEjPKcm)

find_library(XXHASH_LIBRARY xxhash REQUIRED)
find_path(XXHASH_INCLUDE xxhash.h REQUIRED)
add_library(pintle_xxhash INTERFACE)
target_link_libraries(pintle_xxhash INTERFACE ${XXHASH_LIBRARY})

# For the archive. These are static and libcurl is loaded on demand, so that a member without an archive loads none of them.
find_library(ZSTD_ARCHIVE libzstd.a REQUIRED)
find_library(EXPAT_ARCHIVE libexpat.a REQUIRED)
find_path(CURL_INCLUDE curl/curl.h REQUIRED)

find_library(CRYPT_LIBRARY crypt REQUIRED)  # libxcrypt: bcrypt

# Standalone Asio, compiled once, in net/io/asio_impl.cc.
find_path(ASIO_INCLUDE asio.hpp REQUIRED)
add_library(pintle_asio INTERFACE)
# Asio looks for aligned_alloc before it has included anything, so files would disagree on who frees what: say no.
target_compile_definitions(pintle_asio INTERFACE ASIO_STANDALONE ASIO_SEPARATE_COMPILATION ASIO_NO_DEPRECATED
  ASIO_DISABLE_STD_ALIGNED_ALLOC)
target_link_libraries(pintle_asio INTERFACE OpenSSL::SSL Threads::Threads)

# Debian 12 has no llhttp library, only its generated C sources in node-llhttp.
set(LLHTTP_SOURCES /usr/share/llhttp CACHE PATH "Directory of llhttp.c, api.c and http.c")
if(EXISTS ${LLHTTP_SOURCES}/llhttp.c)
  find_path(LLHTTP_INCLUDE llhttp.h PATHS /usr/share/include/llhttp NO_DEFAULT_PATH REQUIRED)
  add_library(pintle_llhttp STATIC ${LLHTTP_SOURCES}/llhttp.c ${LLHTTP_SOURCES}/api.c ${LLHTTP_SOURCES}/http.c)
  target_include_directories(pintle_llhttp SYSTEM PUBLIC $<BUILD_INTERFACE:${LLHTTP_INCLUDE}>)
else()
  find_library(LLHTTP_LIBRARY llhttp REQUIRED)
  find_path(LLHTTP_INCLUDE llhttp.h REQUIRED)
  add_library(pintle_llhttp INTERFACE)
  target_include_directories(pintle_llhttp SYSTEM INTERFACE $<BUILD_INTERFACE:${LLHTTP_INCLUDE}>)
  target_link_libraries(pintle_llhttp INTERFACE ${LLHTTP_LIBRARY})
endif()

if(PINTLE_TESTS)
  find_package(GTest REQUIRED CONFIG)
endif()
if(PINTLE_TESTS AND PINTLE_BENCH)
  find_package(benchmark QUIET CONFIG)  # the short tests/run does not install it
endif()
