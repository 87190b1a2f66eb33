add_subdirectory(storage)
add_subdirectory(backup)
add_subdirectory(crypto)
add_subdirectory(keyring)
add_subdirectory(takeover)
add_subdirectory(replica)
add_subdirectory(etcd)
add_subdirectory(kube)
add_subdirectory(admin)
add_subdirectory(page)
add_subdirectory(inspect)

pintle_library(pintle_server_config
  SOURCES api_urls.cc config.cc config_file.cc file_limits.cc default_host.cc flag_setters.cc flag_table.cc flag_table_api.cc flag_table_rest.cc flags.cc journal_sink.cc log_rotation.cc logging.cc notify.cc rotating_file.cc keyring/keyring_config.cc
  DEPS pintle_base pintle_net pintle_server_keyring absl::time spdlog::spdlog
  PRIVATE_DEPS nlohmann_json::nlohmann_json yaml-cpp)

# What stands before the HTTP of the client and the metrics URLs.
pintle_library(pintle_server_http_access
  SOURCES clean_paths.cc http_access.cc
  DEPS pintle_net
  PRIVATE_DEPS pintle_server_etcd absl::strings)

pintle_library(pintle_server
  SOURCES api_options.cc audit_file.cc etcd_files.cc listeners.cc membership.cc server.cc tls_policies.cc encryption_file.cc keyring_check.cc
  DEPS pintle_server_config pintle_server_http_access pintle_server_admin pintle_server_etcd pintle_server_kube pintle_server_page pintle_server_node
    pintle_server_peers pintle_server_leveldb pintle_server_takeover pintle_net
  PRIVATE_DEPS pintle_asio pintle_server_inspect)
