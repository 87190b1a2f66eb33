// Which fields an object has, and which a write changed. One walk each; objects are only read.
// Pure functions; any thread. Objects are decoded (codec/decode.h). `definition` null: no schema.
// Source: structured-merge-diff v4, typed.ToFieldSet and typed.Compare.
#pragma once

#include <vector>

#include "object/model/ownership/field_set.h"
#include "object/model/ownership/value_type.h"

namespace pintle::model::ownership {

// Never owned by anybody: identity and what the server keeps (`kind`, `metadata.uid`, …).
const FieldSet& UntrackedFields();

// What somebody who applies `object` lays claim to.
FieldSet FieldsOf(const Json& object, const Definition* definition);

// False for lists and maps that are empty, and for zeros that mean nothing else than no value:
// upstream's objects leave them out. `field`: that holds the value; null without a schema.
bool IsPresent(const Json& value, const Field* field);
// A member that upstream's objects always have, if only empty.
bool IsAlwaysThere(const Field& field);
// Those of them that `object` leaves out.
std::vector<const Field*> ImpliedMembers(const Json& object, const ValueType& type);
// The zero of a required scalar, which upstream's objects have before anybody sets it.
bool IsImpliedZero(const Json& value, const Field* field);

struct FieldChanges {
  FieldSet set = Json::object();  // new, or of another value
  FieldSet removed = Json::object();
};
// `applied`: what is empty or zero in `after` was said, and is no absence.
FieldChanges ChangesBetween(const Json& before, const Json& after, const Definition* definition,
                            bool applied = false);

}  // namespace pintle::model::ownership
