#include "object/model/kinds/other_version.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace pintle::model {
namespace {

Json Turned(TurnObject turn, Json object) {
  turn(object);
  return object;
}

// The stored form's functions, for objects in the other form.
void WrapFunctions(Resource& row, TurnObject from, TurnObject to) {
  row.set_defaults = [from, to, stored = row.set_defaults](Json& object) {
    to(object);
    stored(object);
    from(object);
  };
  row.prepare_for_create = [from, to, stored = row.prepare_for_create](Json& object,
                                                                       absl::Time now) {
    to(object);
    stored(object, now);
    from(object);
  };
  row.prepare_for_update = [from, to, stored = row.prepare_for_update](Json& object,
                                                                       const Json& old) {
    to(object);
    stored(object, Turned(to, old));
    from(object);
  };
  row.validate = [to, stored = row.validate](const Json& object, const Json* old,
                                             FieldErrors& errors) {
    const Json before = old == nullptr ? Json() : Turned(to, *old);
    stored(Turned(to, object), old == nullptr ? nullptr : &before, errors);
  };
  if (row.warn != nullptr) {
    row.warn = [to, stored = row.warn](const Json& object, const Json* old, Warnings& warnings) {
      const Json before = old == nullptr ? Json() : Turned(to, *old);
      stored(Turned(to, object), old == nullptr ? nullptr : &before, warnings);
    };
  }
  row.row = [to, stored = row.row](const Json& object) { return stored(Turned(to, object)); };
  for (FieldLabel& label : row.field_labels) {
    label.value = [to, stored = label.value](const Json& object) {
      return stored(Turned(to, object));
    };
  }
}

}  // namespace

const Resource& StoredRow(std::span<const Resource> rows, std::string_view kind) {
  const auto found = std::ranges::find(rows, kind, &Resource::kind);
  PINTLE_CHECK(found != rows.end(), "a further version comes before the stored one");
  return *found;
}

Resource OtherVersion(const Resource& stored, const std::string& package, TurnObject from_stored,
                      TurnObject to_stored) {
  Resource row = stored;
  row.stored_api_version = stored.group_version();
  row.version = package.substr(package.rfind('.') + 1);
  row.definition = package + "." + row.kind;
  if (row.version.find("beta") != std::string::npos)
    row.deprecation = row.group_version() + " " + row.kind + " is deprecated; use " +
                      stored.group_version() + " " + row.kind;
  if (from_stored == nullptr) return row;
  row.from_stored = from_stored;
  row.to_stored = to_stored;
  WrapFunctions(row, from_stored, to_stored);
  return row;
}

void RenameMember(Json& object, const char* from, const char* to) {
  const auto found = object.find(from);
  if (found == object.end()) return;
  Json value = std::move(*found);
  object.erase(found);
  object[to] = std::move(value);
}

}  // namespace pintle::model
