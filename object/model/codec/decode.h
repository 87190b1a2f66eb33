// DecodeObject: from JSON as a client sent it to JSON as the façade keeps it, by the schema.
//
// Purpose: the strictness of a typed API server without its types. Unknown fields are cut out and
// reported, wrong types are refused in Kubernetes' words, values with several spellings get the
// canonical one (quantities, times). Null means absent and is cut out, and so is an
// empty list or map, or a zero ("", 0, false), where a Go type could not tell the two apart:
// defaults apply to either. Raw parts (managedFields, ControllerRevision.data) are kept as they
// came. Threads: any; works in place; recursion is bounded by the depth limit.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "object/model/document/json.h"
#include "object/model/document/json_limits.h"
#include "object/model/schema/schema.h"

namespace pintle::model {

// Strict decoding stops collecting here, as upstream does.
inline constexpr size_t kMaxStrictProblems = 100;

// What fieldValidation=Warn|Strict talks about, in the order met: `unknown field "spec.bogus"`,
// `duplicate field "spec.replicas"`.
struct StrictProblems {
  std::vector<std::string> yaml;  // `line 5: key "name" already set in map`: YAML's own, told first
  std::vector<std::string> messages;
  // "spec.ports[1].name": the value of the wrong type, or else the first unknown field.
  std::string path{};
  bool empty() const { return yaml.empty() && messages.empty(); }
  // `strict decoding error: unknown field "a", unknown field "b"`: the detail of the 400 under
  // Strict.
  std::string StrictError() const;
  // Puts the messages in the order of the text that was decoded, if that is JSON and not large.
  void SortAsIn(std::string_view json);
};

// Text to JSON. Duplicate keys are reported (the last one wins, as in Go); depth is limited. An
// error's message is the detail for a 400 (`invalid character …`).
absl::StatusOr<Json> ParseJsonBody(std::string_view text, StrictProblems* problems);

// Is a member with this value no more than one that is missing? The same for both forms of objects.
bool CountsAsAbsent(const Field& field, const Json& value);

// The object at large is of type `definition`. The error is InvalidArgument; its message is what
// follows `Deployment in version "v1" cannot be handled as a Deployment: ` in the 400.
absl::Status DecodeObject(const Definition& definition, Json& object, StrictProblems* problems);

// True if `object` is frozen and DecodeObject would leave it as it is.
bool IsDecodedText(const Definition& definition, const Json& object);

}  // namespace pintle::model
