# The definition files become string literals of one generated source; changing one re-runs CMake.
file(GLOB definitions CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/definitions/*.schema)
set(literals "")
foreach(path ${definitions})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
  file(READ ${path} text)
  string(APPEND literals "    R\"schema(${text})schema\",\n")
endforeach()
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/definition_texts.cc @ONLY CONTENT
"#include \"server/kube/openapi/definition_texts.h\"

namespace pintle::server::kube {

const std::vector<std::string_view>& DefinitionTexts() {
  static const std::vector<std::string_view>& texts = *new std::vector<std::string_view>{
@literals@  };
  return texts;
}

}  // namespace pintle::server::kube
")

# The parts that do not depend on resources/, which uses them.
pintle_library(pintle_kube_json
  SOURCES json_limits.cc json_write.cc
  DEPS pintle_object nlohmann_json::nlohmann_json)
pintle_library(pintle_kube_schema
  SOURCES base64.cc decode.cc message_table.cc schema.cc schema_parser.cc ${CMAKE_CURRENT_BINARY_DIR}/definition_texts.cc
  DEPS pintle_base pintle_kube_json pintle_object nlohmann_json::nlohmann_json absl::status absl::statusor absl::time)

pintle_library(pintle_kube_openapi
  SOURCES
    custom_schema_json.cc
    document.cc
    json_projection.cc
    json_scan.cc
    json_text.cc
    operations.cc
    protobuf_decode.cc
    protobuf_document.cc
    protobuf_encode.cc
    schema_json.cc
    transcoder.cc
    wire_text.cc
  DEPS pintle_base pintle_kube_json pintle_kube_resources pintle_kube_schema nlohmann_json::nlohmann_json simdjson::simdjson absl::status absl::statusor absl::time)
