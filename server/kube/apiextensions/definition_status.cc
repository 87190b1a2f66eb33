#include "server/kube/apiextensions/definition_status.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/status_error.h"
#include "server/kube/meta/text.h"
#include "server/kube/openapi/scalars.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

struct NameConflict {
  std::string reason;  // empty: none
  std::string message;
};

// Names are unique within a group, whatever the version.
NameConflict FindConflict(const Registry& registry, const Json& definition) {
  const Json& names = At(definition, {"spec", "names"});
  const std::string group = StringAt(definition, {"spec", "group"});
  const std::string plural = StringAt(names, {"plural"});
  const auto taken = [&](const Json& name, const char* reason) -> NameConflict {
    return {reason, StrCat(Quoted(name.get<std::string>()), " is already in use")};
  };
  for (const Resource* row : registry.resources()) {
    if (row->group != group || (row->shape != nullptr && row->plural == plural)) continue;
    const auto is_name = [&](const Json& name) {
      return name.is_string() && (name == row->plural || name == row->singular ||
                                  std::find(row->short_names.begin(), row->short_names.end(),
                                            name) != row->short_names.end());
    };
    const auto is_kind = [&](const Json& name) {
      return name.is_string() && (name == row->kind || name == row->ListKind());
    };
    if (is_name(At(names, {"plural"}))) return taken(At(names, {"plural"}), "PluralConflict");
    if (is_name(At(names, {"singular"}))) return taken(At(names, {"singular"}), "SingularConflict");
    for (const Json& name : At(names, {"shortNames"})) {
      if (is_name(name)) return taken(name, "ShortNamesConflict");
    }
    if (is_kind(At(names, {"kind"}))) return taken(At(names, {"kind"}), "KindConflict");
    if (is_kind(At(names, {"listKind"}))) return taken(At(names, {"listKind"}), "ListKindConflict");
  }
  return {};
}

void RememberStoredVersion(Json& definition) {
  Json& stored = definition["status"]["storedVersions"];
  if (!stored.is_array()) stored = Json::array();
  for (const Json& version : At(definition, {"spec", "versions"})) {
    const Json& name = At(version, {"name"});
    if (At(version, {"storage"}) == true &&
        std::find(stored.begin(), stored.end(), name) == stored.end())
      stored.push_back(name);
  }
}

}  // namespace

bool IsEstablished(const Json& definition) {
  for (const Json& condition : At(definition, {"status", "conditions"})) {
    if (StringAt(condition, {"type"}) == "Established")
      return StringAt(condition, {"status"}) == "True";
  }
  return false;
}

void SettleDefinitionStatus(const Registry& registry, Json& definition, absl::Time now) {
  const NameConflict conflict = FindConflict(registry, definition);
  const bool free = conflict.reason.empty();
  const bool established = IsEstablished(definition);
  Json& accepted = definition["status"]["acceptedNames"];
  if (free) {
    accepted = At(definition, {"spec", "names"});
  } else if (!accepted.is_object()) {
    accepted = {{"plural", ""}, {"kind", ""}};
  }
  SetCondition(definition, "NamesAccepted", free, free ? "NoConflicts" : conflict.reason,
               free ? "no conflicts found" : conflict.message, now);
  if (free) {
    SetCondition(definition, "Established", true, "InitialNamesAccepted",
                 "the initial names have been accepted", now);
  } else if (!established) {
    SetCondition(definition, "Established", false, "NotAccepted", "not all names are accepted",
                 now);
  }
  RememberStoredVersion(definition);
}

}  // namespace pintle::server::kube
