// ObjectBody: from what a client sent to an object of the schema.
// Pure functions; any thread.
#pragma once

#include <string>
#include <vector>

#include "server/kube/openapi/schema.h"
#include "server/kube/request/media.h"
#include "server/kube/request/write_options.h"

namespace pintle::server::kube {

// Which type a body must be of.
struct ExpectedType {
  std::string group, version, kind;
  const Definition* definition = nullptr;  // null: kept as it is
  // Of custom resources: how they are read; the definition says how they are merged, no more.
  const CustomShape* shape = nullptr;
  std::string group_version() const { return group.empty() ? version : group + "/" + version; }
};
ExpectedType TypeOf(const Resource& resource, const Schema& schema);

// Checks kind and apiVersion (absent: filled in), cuts unknown fields, refuses wrong types. Under
// Strict, unknown and duplicate fields are a 400; under Warn they go to `warnings`. `problems` has
// what parsing already met.
Result<Json> DecodeAs(const ExpectedType& type, Json body, FieldValidation validation,
                      StrictProblems problems, std::vector<std::string>& warnings);

// What somebody else made of an object (a webhook, a policy), read anew: of the right types, and
// with defaults.
Result<Json> DecodeChanged(const Resource& resource, Json object);

}  // namespace pintle::server::kube
