// YAML bodies, parsed by libyaml, of which kube-apiserver's parser is a port.
#include <yaml.h>

#include <utility>

#include "absl/cleanup/cleanup.h"
#include "object/text.h"
#include "server/kube/request/media.h"
#include "server/kube/request/yaml_builder.h"
#include "server/kube/request/yaml_text.h"

namespace pintle::server::kube {
namespace {

std::string YamlString(const yaml_char_t* text) {
  return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

// With the line that upstream names, which is one too low for errors of the grammar.
StatusError SyntaxError(const yaml_parser_t& parser) {
  size_t line = parser.context_mark.line;
  if (parser.problem_mark.line != 0)
    line = parser.problem_mark.line + (parser.error == YAML_SCANNER_ERROR ? 1 : 0);
  const char* problem = parser.problem == nullptr ? "out of memory" : parser.problem;
  return YamlError(line == 0 ? problem : StrCat("line ", line, ": ", problem));
}

Result<Done> AddYamlEvent(const yaml_event_t& event, YamlBuilder& builder) {
  const int line = static_cast<int>(event.start_mark.line);
  switch (event.type) {
    case YAML_SCALAR_EVENT: {
      const auto& scalar = event.data.scalar;
      std::string tag = YamlString(scalar.tag);
      if (tag.empty()) tag = scalar.style == YAML_PLAIN_SCALAR_STYLE ? "?" : "!";
      return builder.Scalar(tag, {reinterpret_cast<const char*>(scalar.value), scalar.length},
                            YamlString(scalar.anchor), line);
    }
    case YAML_ALIAS_EVENT:
      return builder.Alias(YamlString(event.data.alias.anchor), line);
    case YAML_SEQUENCE_START_EVENT:
      return builder.Open(Json::array(), YamlString(event.data.sequence_start.anchor), line);
    case YAML_MAPPING_START_EVENT:
      return builder.Open(Json::object(), YamlString(event.data.mapping_start.anchor), line);
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
      return builder.Close();
    default:
      return Done{};
  }
}

Result<Json> ReadYamlStream(const std::string& text, StrictProblems* problems) {
  yaml_parser_t parser;
  if (yaml_parser_initialize(&parser) == 0) return InternalError("out of memory");
  const absl::Cleanup delete_parser = [&] { yaml_parser_delete(&parser); };
  yaml_parser_set_input_string(&parser, reinterpret_cast<const unsigned char*>(text.data()),
                               text.size());
  Json found;
  YamlBuilder builder(text.size(), problems);
  for (int first_line = 0;;) {
    yaml_event_t event;
    if (yaml_parser_parse(&parser, &event) == 0) return SyntaxError(parser);
    const absl::Cleanup delete_event = [&] { yaml_event_delete(&event); };
    if (event.type == YAML_STREAM_END_EVENT) return found;
    KUBE_RETURN_IF_ERROR(AddYamlEvent(event, builder));
    if (event.type == YAML_DOCUMENT_START_EVENT)
      first_line = static_cast<int>(event.start_mark.line);
    if (event.type == YAML_DOCUMENT_END_EVENT)
      KUBE_RETURN_IF_ERROR(KeepOnlyDocument(builder.Take(), first_line, found));
  }
}

}  // namespace

Result<Json> ParseYaml(std::string_view body, StrictProblems* problems) {
  KUBE_ASSIGN_OR_RETURN(const std::string text, YamlAsUtf8(body));
  // JSON is YAML, and read in a tenth of the time.
  if (Trim(text).starts_with('{')) {
    StrictProblems met;
    absl::StatusOr<Json> parsed = ParseJsonBody(text, &met);
    if (parsed.ok()) {
      // Duplicate keys are reported by their lines.
      if (problems != nullptr && !met.empty() && !ReadYamlStream(text, problems).ok())
        *problems = std::move(met);
      return *std::move(parsed);
    }
  }
  return ReadYamlStream(text, problems);
}

}  // namespace pintle::server::kube
