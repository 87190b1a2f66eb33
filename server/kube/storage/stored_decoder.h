// The one decoder of stored values, whoever wrote them. A built-in object comes out in the version
// that Pintle stores. One that another program wrote also gets its defaults, as on kube-apiserver;
// Pintle's own are only parsed. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "object/model/document/json.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

// kube-apiserver ends its JSON with a line feed.
inline bool IsOwnValue(std::string_view stored) {
  return stored.starts_with(R"({"kind":")") && stored.ends_with('}');
}

// kLazy leaves objects frozen where it can (document/members.h). The result is the same, but keeps
// several times the value's size in memory, and is slower to read in full.
enum class Parsing { kWhole, kLazy };

struct DecodedValue {
  Json object;
  // A protobuf field that `object` lacks because the schema does: "number 43 of PodSpec". Unknown
  // JSON fields stay in the object.
  std::string lost_field{};
};
// Fails for what is no object, and for a built-in kind in a version that is not known.
absl::StatusOr<DecodedValue> DecodeValue(std::string_view stored,
                                         Parsing parsing = Parsing::kWhole);
// The object; null if that fails.
Json ParseStored(std::string_view stored, Parsing parsing = Parsing::kWhole);

// A protobuf value with the generation, finalizers and deletion fields of `object`, and every other
// byte as it was.
std::optional<std::string> WithDeletionFields(std::string_view envelope, const Json& object);

}  // namespace pintle::server::kube
