// YAML bodies, with kube-apiserver's errors.
#include "object/yaml.h"

#include <utility>

#include "object/text.h"
#include "server/kube/request/media.h"

namespace pintle::server::kube {
namespace {

static_assert(kMaxYamlDepth <= kMaxJsonDepth);

StatusError YamlError(std::string_view why) {
  return BadRequest(StrCat("error converting YAML to JSON: yaml: ", why));
}

Result<Json> ReadYamlBody(std::string_view body, StrictProblems* problems) {
  absl::StatusOr<YamlStream> stream =
      ReadYaml(body, {.max_bytes = net::kMostHttpBodyBytes, .has_upstream_errors = true});
  if (absl::IsResourceExhausted(stream.status())) return TooLargeBody(net::kMostHttpBodyBytes);
  if (!stream.ok()) return YamlError(std::string(stream.status().message()));
  std::erase_if(stream->documents, [](const YamlNode& each) { return each.is_null(); });
  if (stream->documents.size() > 1)
    return YamlError(
        StrCat("line ", stream->documents[1].line,
               ": multiple YAML documents are not supported: send each object in its own request"));
  if (problems != nullptr) problems->yaml = std::move(stream->repeated_keys);
  return YamlToJson<Json>(stream->FirstDocument());
}

}  // namespace

Result<Json> ParseYaml(std::string_view body, StrictProblems* problems) {
  // JSON is YAML, and read in a tenth of the time.
  if (Trim(body).starts_with('{')) {
    StrictProblems met;
    absl::StatusOr<Json> parsed = ParseJsonBody(body, &met);
    if (parsed.ok()) {
      // Duplicate keys are reported by their lines.
      if (problems != nullptr && !met.empty() && !ReadYamlBody(body, problems).ok())
        *problems = std::move(met);
      return *std::move(parsed);
    }
  }
  return ReadYamlBody(body, problems);
}

}  // namespace pintle::server::kube
