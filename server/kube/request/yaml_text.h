// What YAML's letters mean: encodings and scalars, as the reader behind kubectl takes them
// (sigs.k8s.io/yaml, goyaml.v2). Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>

#include "server/kube/request/media.h"

namespace pintle::server::kube {

StatusError YamlError(std::string_view why);  // a 400

// yaml-cpp makes single bytes of the escapes \N and \_, which stand for U+0085 and U+00A0.
std::string WithWholeCharacters(const std::string& text);

// UTF-8 and, with a byte order mark, UTF-16, as UTF-8 without a mark. The refusal names what is
// wrong with others.
Result<std::string> YamlAsUtf8(std::string_view text);

// An unquoted scalar without a tag: "yes" → true, "0x1F" → 31, "012" → 10, "1e3" → 1000.
Json PlainYamlScalar(const std::string& text);
// `tag`: "?" unquoted, "!" quoted, "tag:yaml.org,2002:int" for !!int.
Result<Json> YamlScalar(const std::string& tag, const std::string& text);

// The same as YAML text, keys sorted; ends in a line feed.
std::string WriteYaml(const Json& value);  // yaml_writer.cc

}  // namespace pintle::server::kube
