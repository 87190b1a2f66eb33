// What server-side apply does to an object: laying an applied configuration over it, and taking
// out what is no longer applied. No directives, unlike strategic merge.
// Pure functions; any thread. `definition` null: no schema.
// Source: structured-merge-diff v4, typed.Merge, typed.RemoveItems and merge.Updater.prune.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "object/model/ownership/field_set.h"
#include "object/model/ownership/value_type.h"

namespace pintle::model::ownership {

// What keeps `applied` from being merged by its schema, each with its path:
// `.spec.bogus: field not declared in schema`.
std::vector<std::string> ProblemsOf(const Json& applied, const Definition* definition);

// Scalars and leaves are replaced, lists with keys merged in the order that was applied.
void Merge(Json& object, const Json& applied, const Definition* definition);

struct VersionedSet {
  std::string api_version;
  const Definition* definition = nullptr;
  FieldSet fields = Json::object();
};
using ConvertObject =
    std::function<void(Json& object, const std::string& from, const std::string& to)>;

// Takes out of `object`, which is of `api_version`, what is in `last`, unless one of `kept` has it
// too. An item goes with all that is in it; an object within an object stays for what others have
// there, if only as a null.
void Prune(Json& object, const std::string& api_version, const VersionedSet& last,
           std::vector<VersionedSet> kept, const ConvertObject& convert);

// After a change of a CRD: who owns a part of what has become atomic owns all of it.
void CollapseAtomic(FieldSet& set, const ValueType& type);

}  // namespace pintle::model::ownership
