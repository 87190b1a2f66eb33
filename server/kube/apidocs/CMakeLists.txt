pintle_library(pintle_kube_apidocs
  SOURCES
    custom_schema_json.cc
    document.cc
    operations.cc
    protobuf_document.cc
    schema_json.cc
  DEPS pintle_kube_openapi pintle_kube_resources nlohmann_json::nlohmann_json)
