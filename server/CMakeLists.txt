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
add_subdirectory(envtest)

pintle_library(pintle_server_config
  SOURCES
    config/api_urls.cc
    config/config.cc
    config/config_file.cc
    config/default_host.cc
    config/flag_setters.cc
    config/flag_table.cc
    config/flag_table_api.cc
    config/flag_table_rest.cc
    config/flags.cc
    keyring/keyring_config.cc
    logging/journal_sink.cc
    logging/log_rotation.cc
    logging/logging.cc
    logging/rotating_file.cc
    startup/file_limits.cc
    startup/notify.cc
  DEPS pintle_object pintle_base pintle_net pintle_server_keyring absl::time spdlog::spdlog
  PRIVATE_DEPS nlohmann_json::nlohmann_json yaml-cpp)

# What stands before the HTTP of the client and the metrics URLs.
pintle_library(pintle_server_http_access
  SOURCES etcd/http/clean_paths.cc etcd/http/http_access.cc
  DEPS pintle_net
  PRIVATE_DEPS pintle_server_etcd absl::strings)

pintle_library(pintle_server
  SOURCES
    logging/audit_file.cc
    server.cc
    startup/api_options.cc
    startup/encryption_file.cc
    startup/etcd_files.cc
    startup/keyring_check.cc
    startup/listeners.cc
    startup/membership.cc
    startup/tls_policies.cc
  DEPS pintle_server_config pintle_server_http_access pintle_server_admin pintle_server_etcd pintle_server_kube pintle_server_page pintle_server_node
    pintle_server_peers pintle_server_leveldb pintle_server_takeover pintle_net
  PRIVATE_DEPS pintle_asio pintle_server_inspect)
