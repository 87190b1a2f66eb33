#include "server/kube/meta/object_meta.h"

#include <algorithm>
#include <set>
#include <vector>

#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/typed_equal.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/meta/random.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxGeneratedBase = 58;  // with the suffix, a label's 63

// Everything but metadata and status: what a generation counts changes of.
bool DesiredStateChanged(const Resource& resource, const Json& object, const Json& old) {
  const auto changed = [&](const std::string& name) {
    if (name == "metadata" || name == "kind" || name == "apiVersion") return false;
    if (name == "status" && (resource.has_status || resource.shape == nullptr)) return false;
    // In a custom object every value counts, empty ones too.
    if (resource.shape != nullptr)
      return object.contains(name) != old.contains(name) || At(object, {name}) != At(old, {name});
    return !TypedFieldEqual(resource.definition, name, object, old);
  };
  for (const auto& [name, value] : object.items()) {
    if (changed(name)) return true;
  }
  for (const auto& [name, value] : old.items()) {
    if (!object.contains(name) && changed(name)) return true;
  }
  return false;
}

void KeepGeneration(const Resource& resource, Json& object, const Json& old, bool counts) {
  Json& metadata = object["metadata"];
  const Json& before = At(old, {"metadata", "generation"});
  if (!resource.has_generation || !counts) {
    if (before.is_null()) {
      metadata.erase("generation");
    } else {
      metadata["generation"] = before;
    }
    return;
  }
  const std::string& part = resource.generation_counts;
  const bool part_changed = !part.empty() && !StringMapsEqual(At(object, {"metadata", part}),
                                                              At(old, {"metadata", part}));
  // An object from before its kind had generations gets one with its first change.
  const int64_t generation =
      IntAt(old, {"metadata", "generation"}, resource.shape == nullptr ? 0 : 1) +
      (DesiredStateChanged(resource, object, old) || part_changed ? 1 : 0);
  metadata["generation"] = generation;
  if (generation == 0) metadata.erase("generation");
}

// Fields that only DELETE sets.
void KeepDeletionFields(Json& metadata, const Json& old, FieldErrors& errors) {
  for (const char* name : {"deletionTimestamp", "deletionGracePeriodSeconds"}) {
    const Json& before = At(old, {"metadata", name});
    const auto now = metadata.find(name);
    if (!before.is_null()) {
      metadata[name] = before;
    } else if (now != metadata.end() && !now->is_null()) {
      AddInvalid(errors, StrCat("metadata.", name), *now,
                 "field is immutable; may only be changed via deletion");
    }
  }
}

void CheckNewFinalizers(const Json& object, const Json& old, FieldErrors& errors) {
  if (!IsBeingDeleted(old)) return;
  const Json& old_finalizers = At(old, {"metadata", "finalizers"});
  const std::set<Json> before(old_finalizers.begin(), old_finalizers.end());
  std::vector<std::string> added;
  for (const Json& each : At(object, {"metadata", "finalizers"})) {
    if (!before.contains(each)) added.push_back(Dump(each));
  }
  if (added.empty()) return;
  AddForbidden(errors, "metadata.finalizers",
               StrCat("no new finalizers can be added if the object is being deleted, found "
                      "new finalizers []string{",
                      Join(added, ", "), "}"));
}

}  // namespace

void DropUnkeptMeta(Json& object) {
  Json& metadata = object["metadata"];
  for (const char* name : {"selfLink", "clusterName"}) metadata.erase(name);
  // Emptied is the same as never there: it must read so, and be the same bytes.
  for (const char* name : {"labels", "annotations", "ownerReferences", "finalizers"}) {
    const auto field = metadata.find(name);
    if (field != metadata.end() && field->empty()) metadata.erase(field);
  }
}

void PrepareMetaForCreate(const Resource& resource, Json& object, absl::Time now) {
  Json& metadata = object["metadata"];
  DropUnkeptMeta(object);
  for (const char* name : {"deletionTimestamp", "deletionGracePeriodSeconds", "resourceVersion"})
    metadata.erase(name);
  metadata["uid"] = RandomUid();
  metadata["creationTimestamp"] = Rfc3339Seconds(now);
  if (resource.has_generation) metadata["generation"] = 1;
  const std::string base = StringAt(object, {"metadata", "generateName"});
  if (Name(object).empty() && !base.empty())
    metadata["name"] = StrCat(base.substr(0, kMaxGeneratedBase), RandomNameSuffix());
}

void PrepareMetaForUpdate(const Resource& resource, Json& object, const Json& old,
                          bool counts_generation, FieldErrors& errors) {
  DropUnkeptMeta(object);
  Json& metadata = object["metadata"];
  for (const char* name : {"name", "namespace", "uid"}) {
    const Json& before = At(old, {"metadata", name});
    const auto now = metadata.find(name);
    if (now == metadata.end() || *now == "") {
      if (!before.is_null()) metadata[name] = before;
    } else if (*now != before) {
      AddInvalid(errors, StrCat("metadata.", name), *now, "field is immutable");
    }
  }
  metadata["creationTimestamp"] = At(old, {"metadata", "creationTimestamp"});
  KeepDeletionFields(metadata, old, errors);
  KeepGeneration(resource, object, old, counts_generation);
  CheckNewFinalizers(object, old, errors);
}

bool IsBeingDeleted(const Json& object) {
  return At(object, {"metadata", "deletionTimestamp"}).is_string();
}

int64_t GracePeriod(const Json& object) {
  return IntAt(object, {"metadata", "deletionGracePeriodSeconds"});
}

bool NothingHoldsIt(const Json& object) {
  const bool is_namespace =
      At(object, {"kind"}) == "Namespace" && At(object, {"apiVersion"}) == "v1";
  if (is_namespace && !At(object, {"spec", "finalizers"}).empty()) return false;
  return At(object, {"metadata", "finalizers"}).empty() && GracePeriod(object) == 0;
}

void MarkDeleted(Json& object, absl::Time when, int64_t grace_seconds) {
  Json& metadata = object["metadata"];
  metadata["deletionTimestamp"] = Rfc3339Seconds(when);
  metadata["deletionGracePeriodSeconds"] = grace_seconds;
}

Json TakeOwners(Json& object) { return TakeMember(object["metadata"], "managedFields"); }

void PutOwners(Json& object, Json owners) {
  if (!owners.empty()) object["metadata"]["managedFields"] = std::move(owners);
}

std::string Name(const Json& object) { return StringAt(object, {"metadata", "name"}); }
std::string Uid(const Json& object) { return StringAt(object, {"metadata", "uid"}); }

void SetCondition(Json& object, const std::string& type, bool holds, const std::string& reason,
                  const std::string& message, absl::Time now) {
  Json& conditions = object["status"]["conditions"];
  if (!conditions.is_array()) conditions = Json::array();
  Json condition = {{"type", type},
                    {"status", holds ? "True" : "False"},
                    {"lastTransitionTime", Rfc3339Seconds(now)},
                    {"reason", reason},
                    {"message", message}};
  for (Json& each : conditions) {
    if (StringAt(each, {"type"}) != type) continue;
    if (At(each, {"status"}) == condition["status"])
      condition["lastTransitionTime"] = At(each, {"lastTransitionTime"});
    each = std::move(condition);
    return;
  }
  conditions.push_back(std::move(condition));
}

}  // namespace pintle::server::kube
