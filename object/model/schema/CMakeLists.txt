# The definition files become string literals of one generated source; changing one re-runs CMake.
file(GLOB definitions CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/definitions/*.schema)
set(literals "")
foreach(path ${definitions})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
  file(READ ${path} text)
  string(APPEND literals "    R\"schema(${text})schema\",\n")
endforeach()
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/definition_texts.cc @ONLY CONTENT
"#include \"object/model/schema/definition_texts.h\"

namespace pintle::model {

const std::vector<std::string_view>& DefinitionTexts() {
  static const std::vector<std::string_view>& texts = *new std::vector<std::string_view>{
@literals@  };
  return texts;
}

}  // namespace pintle::model
")

pintle_sources(pintle_model
  SOURCES
    message_table.cc
    schema.cc
    schema_parser.cc
  COLD
    field_rules.cc)
# Apart from the rest, so that an edit of a schema compiles nothing else.
pintle_library(pintle_definitions SOURCES ${CMAKE_CURRENT_BINARY_DIR}/definition_texts.cc)
