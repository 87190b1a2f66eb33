add_subdirectory(process/keyring)
add_subdirectory(storage)
add_subdirectory(convert/backup)
add_subdirectory(archive)
add_subdirectory(convert/conversion)
add_subdirectory(convert/takeover)
add_subdirectory(replica)
add_subdirectory(etcd)
add_subdirectory(kube)
add_subdirectory(undo)
add_subdirectory(cli)

pintle_test(server_tests SOURCES apiserver_flags_test.cc config_test.cc controllers_main_test.cc defaults_test.cc file_limits_test.cc http_access_test.cc logging_test.cc
  config_values_test.cc known_data_test.cc memory_limits_test.cc operations_test.cc
  DEPS pintle_server nlohmann_json::nlohmann_json spdlog::spdlog)
pintle_test(metrics_test SOURCES metrics_test.cc
  DEPS pintle_etcd)
pintle_test(webui_test SOURCES cluster_sign_ins_test.cc webui_test.cc
  DEPS pintle_server)
pintle_test(activity_test THREADED activity_test.cc
  DEPS pintle_etcd)
