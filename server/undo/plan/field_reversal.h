// Reverses an edit in a later version of its object, field by field. A list goes item by item if
// its schema has merge keys or makes it a set; any other list is one field. Pure.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>

namespace pintle::server::undo {

// By path, such as spec.containers[web].image: how somebody else has changed that field.
using FieldNotes = std::map<std::string, std::string>;

struct FieldEdit {
  const nlohmann::json& before;
  const nlohmann::json& after;
  const nlohmann::json& definition;  // the CRD of a custom resource, or null
  // These conflict even if they have the edit's value again.
  const FieldNotes* changed_later = nullptr;
  bool forces = false;  // conflicts are reversed too
};

// A field that has neither the edit's value nor the one before is a conflict. To reverse several
// edits, pass the latest first, and the same `conflicts`.
void ReverseEdit(const FieldEdit& edit, nlohmann::json& object, FieldNotes& conflicts);

// The fields that it has changed, each with `note`.
FieldNotes FieldsOfEdit(const FieldEdit& edit, const std::string& note);

}  // namespace pintle::server::undo
