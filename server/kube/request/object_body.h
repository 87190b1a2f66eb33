// ObjectBody: from what a client sent to an object of the schema.
// Pure functions; any thread.
#pragma once

#include <string>
#include <vector>

#include "object/model/kinds/structural/values.h"
#include "object/model/schema/schema.h"
#include "server/kube/request/media.h"
#include "server/kube/request/request.h"
#include "server/kube/request/write_options.h"

namespace pintle::server::kube {

// Which type a body must be of.
struct ExpectedType {
  std::string group, version, kind;
  const Definition* definition = nullptr;  // null: kept as it is
  // Of custom resources: how they are read; the definition says how they are merged, no more.
  const CustomShape* shape = nullptr;
  absl::Status (*decode_annotations)(Json& object) = nullptr;  // Resource's
  Nulls nulls = Nulls::kPrune;
  std::string group_version() const { return group.empty() ? version : group + "/" + version; }
};
ExpectedType TypeOf(const Resource& resource, const Schema& schema);
// The resource's, or that of a subresource with its own kind: Scale, Eviction.
ExpectedType BodyTypeOf(const RequestInfo& info);

// Checks kind and apiVersion (absent: filled in), cuts unknown fields, refuses wrong types. Under
// Strict, unknown and duplicate fields are a 400; under Warn they go to `warnings`. `problems` has
// what parsing already met.
Result<Json> DecodeAs(const ExpectedType& type, Json body, FieldValidation validation,
                      StrictProblems problems, std::vector<std::string>& warnings,
                      std::string_view text = {});

// The request's body, as its BodyTypeOf.
Result<Json> DecodeBody(const RequestInfo& info, const net::HttpRequest& request,
                        std::vector<std::string>& warnings);

// 413 for a built-in object with too many objects in its lists, unless `old` has as many. Defaults
// and validation cost a kilobyte for each, and an empty one takes two bytes in protobuf.
inline constexpr size_t kMaxListedObjects = 50'000;
Result<Done> CheckListedObjects(const Resource& resource, const Json& object, const Json* old);

// The name and namespace of `object` must be those of the URL, where it has them; they are filled
// in when absent.
Result<Done> CheckPlace(const RequestInfo& info, Json& object);

}  // namespace pintle::server::kube
