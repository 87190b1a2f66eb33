# Each library is built on earlier ones. The directories are in the order of their layers, and each adds its
# sources to a library (cmake/Targets.cmake).

# A member without an API. The ThreadSanitizer tests need no more than this.
add_subdirectory(storage)
add_subdirectory(replica)
pintle_library(pintle_member
  DEPS pintle_raft pintle_kv pintle_watch pintle_net pintle_proto pintle_visible_text Threads::Threads absl::flat_hash_map absl::str_format
  PRIVATE_DEPS pintle_asio pintle_leveldb OpenSSL::SSL ${SNAPPY_LIBRARY})

# etcd's API, files and metrics.
add_subdirectory(activity)
add_subdirectory(convert)
add_subdirectory(etcd)
add_subdirectory(metrics)
# It is apart, so that the tests of a full store need only a member beside it.
pintle_library(pintle_kind_filter DEPS pintle_member)
pintle_library(pintle_etcd
  DEPS pintle_member pintle_crypto nlohmann_json::nlohmann_json absl::btree absl::node_hash_map
  PRIVATE_DEPS pintle_commit pintle_leveldb OpenSSL::Crypto PkgConfig::SODIUM ${CRYPT_LIBRARY} absl::symbolize PkgConfig::PROFILER
    PkgConfig::RE2)

# The archive of all writes.
add_subdirectory(archive)
pintle_library(pintle_archive DEPS pintle_etcd PRIVATE_DEPS ${ZSTD_LIBRARY} ${EXPAT_LIBRARY} ${CMAKE_DL_LIBS})

# The diagnosis, which the simulator runs too.
add_subdirectory(health)
pintle_library(pintle_health DEPS pintle_archive)

# The Kubernetes API.
add_subdirectory(kube)
pintle_library(pintle_kube
  DEPS pintle_etcd pintle_model absl::btree absl::random_random
  PRIVATE_DEPS pintle_commit PkgConfig::ISAL)

# History and undo, without their commands.
add_subdirectory(undo)
pintle_library(pintle_undo DEPS pintle_archive pintle_model PRIVATE_DEPS pintle_kube)

add_subdirectory(process)
add_subdirectory(cli)
# The store as a process: flags, startup, the web UI and Server. It must not depend on the Kubernetes API, the object model or
# the controllers, which the link of tests/e2e/store_only.cc proves.
pintle_library(pintle_process
  COLD server.cc
  DEPS pintle_health pintle_kind_filter pintle_object spdlog::spdlog
  PRIVATE_DEPS pintle_asio)
# The rest of `pintle`: the Kubernetes API's place in the process, and the commands.
pintle_library(pintle_server
  DEPS pintle_process pintle_kube pintle_undo pintle_controllers
  PRIVATE_DEPS pintle_asio CLI11::CLI11)
