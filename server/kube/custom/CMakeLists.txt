pintle_library(pintle_kube_custom
  SOURCES
    custom_rows.cc
    json_path.cc
  DEPS pintle_kube_openapi pintle_kube_resources pintle_object nlohmann_json::nlohmann_json absl::time PkgConfig::RE2)
