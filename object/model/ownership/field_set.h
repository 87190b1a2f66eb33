// FieldSet: a set of field paths, kept in the form in which objects carry it (FieldsV1).
//
// A tree of JSON objects, one per path element: `f:<name>` a member, `k:{"name":"c"}` an item of a
// list with keys, `v:"x"` a value of a set, `i:0` an index. `{}` is a path that belongs to the set;
// a path that belongs to it and has others below it says so with ".". The whole set is empty when
// its top is `{}`. Since that is what is stored and answered, nothing is encoded or decoded, and
// entries that a write does not touch are only looked at where it changed something.
//
// Pure functions; any thread. Depth is that of objects (codec/decode.h).
// Source: structured-merge-diff v4, fieldpath.Set.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "object/model/kinds/resource.h"

namespace pintle::model::ownership {

using FieldSet = Json;

void Add(FieldSet& set, const FieldSet& more);     // union
void Remove(FieldSet& set, const FieldSet& gone);  // exact paths; what is below them stays
FieldSet Common(const FieldSet& left, const FieldSet& right);

void RemoveBranches(FieldSet& set, const FieldSet& gone);  // with all that is below them

// True for a node, not the top, whose own path is in the set.
bool IsMember(const FieldSet& node);

// Calls `visit` with each path as messages show it: `.spec.containers[name="c"].image`,
// `.metadata.finalizers[="x"]`. Paths come before those below them.
void ForEachPath(const FieldSet& set, const std::function<void(const std::string& path)>& visit);
std::string ElementText(std::string_view element);  // `f:data` → `.data`

// False for what is no such tree.
bool IsFieldSet(const Json& json);
// A client's set as the server spells it, without elements of unknown types.
FieldSet Canonical(const FieldSet& set);

}  // namespace pintle::model::ownership
