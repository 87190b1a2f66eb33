// OtherVersion: the row of a further version of a kind, over the same stored objects.
//
// Purpose: clients ask for the version that they were built with. Everything but names comes from
// the row of the version that is stored, so that a version costs a line here and a line in
// schema/definitions. Where the two forms differ, `from_stored` and `to_stored` turn an object
// from one into the other, in place, without kind and apiVersion; defaults, checks and columns are
// then those of the stored form, and errors name its fields, as upstream's do. Pure; any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "object/model/kinds/resource.h"

namespace pintle::model {

using TurnObject = void (*)(Json& object);

// The first row of that kind, which must exist.
const Resource& StoredRow(std::span<const Resource> rows, std::string_view kind);

// `package` is "io.k8s.api.policy.v1beta1".
Resource OtherVersion(const Resource& stored, const std::string& package,
                      TurnObject from_stored = nullptr, TurnObject to_stored = nullptr);

// object[to] = object[from], when it is there; the latter goes.
void RenameMember(Json& object, const char* from, const char* to);

}  // namespace pintle::model
