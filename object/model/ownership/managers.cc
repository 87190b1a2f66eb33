#include "object/model/ownership/managers.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "object/model/codec/decode.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/ownership/merge.h"
#include "object/text.h"

namespace pintle::model::ownership {
namespace {

constexpr const char* kApply = "Apply";
constexpr const char* kUpdate = "Update";
constexpr const char* kAncient = "ancient-changes";
constexpr const char* kLastApplied = "kubectl.kubernetes.io/last-applied-configuration";

Json NewEntry(const Write& write, std::string_view manager, const char* operation,
              const std::string& time, FieldSet fields) {
  Json entry = {{"manager", manager},
                {"operation", operation},
                {"apiVersion", write.api_version},
                {"fieldsType", "FieldsV1"}};
  entry["fieldsV1"] = std::move(fields);
  if (!time.empty()) entry["time"] = time;
  if (!write.subresource.empty()) entry["subresource"] = write.subresource;
  return entry;
}

// An applier keeps its entry when it goes on with another version.
bool IsEntryOf(const Json& entry, const Write& write, std::string_view operation) {
  return StringAt(entry, {"manager"}) == write.manager &&
         StringAt(entry, {"operation"}) == operation &&
         StringAt(entry, {"subresource"}) == write.subresource &&
         (operation == kApply || StringAt(entry, {"apiVersion"}) == write.api_version);
}

Form FormOf(const Write& write, const std::string& api_version) {
  return write.form_of == nullptr || api_version == write.api_version ? Form()
                                                                      : write.form_of(api_version);
}

// Versions of the same form as the write's count as that one.
VersionedSet EmptySetIn(const Write& write, const std::string& api_version) {
  const Definition* other = FormOf(write, api_version).definition;
  return other == nullptr ? VersionedSet{write.api_version, write.definition}
                          : VersionedSet{api_version, other};
}

// Of several entries of one manager, the last counts. A kind may have lost a version, or made a
// field atomic, since they were written.
void FitToSchema(Json& managed, const Write& write) {
  auto& entries = managed.get_ref<Json::array_t&>();
  std::set<std::tuple<std::string, std::string, std::string>> seen;
  std::reverse(entries.begin(), entries.end());  // they are sorted in the end
  std::erase_if(entries, [&](const Json& entry) {
    const std::string version = StringAt(entry, {"apiVersion"});
    return !seen.emplace(StringAt(entry, {"manager"}), StringAt(entry, {"subresource"}),
                         At(entry, {"operation"}) == kApply ? "" : version)
                .second ||
           !FormOf(write, version).exists;
  });
  for (Json& entry : managed)
    CollapseAtomic(entry["fieldsV1"],
                   {EmptySetIn(write, StringAt(entry, {"apiVersion"})).definition});
}

// The changes of one write, as entries of each version see them.
class ChangesInVersions {
 public:
  ChangesInVersions(const Json& before, const Json& after, const Write& write, bool applied)
      : before_(before), after_(after), write_(write), applied_(applied) {
    own_ = ChangesBetween(before, after, write.definition, applied);
    if (is_bound_to_version()) whole_ = own_;
    KeepWithinReach(own_);
  }

  FieldChanges& own() { return own_; }
  const FieldChanges& In(const std::string& api_version) {
    const Definition* definition = FormOf(write_, api_version).definition;
    if (definition == nullptr)
      return is_bound_to_version() && api_version != write_.api_version ? whole_ : own_;
    const auto known = others_.find(api_version);
    if (known != others_.end()) return known->second;
    Json before = before_, after = after_;
    write_.convert(after, write_.api_version, api_version);
    if (!before.empty()) write_.convert(before, write_.api_version, api_version);
    FieldChanges& changes = others_[api_version] =
        ChangesBetween(before, after, definition, applied_);
    if (!is_bound_to_version()) KeepWithinReach(changes);
    return changes;
  }

 private:
  // As upstream, `out_of_reach` then holds only for entries of the write's version.
  bool is_bound_to_version() const { return write_.is_custom && write_.subresource.empty(); }

  void KeepWithinReach(FieldChanges& changes) const {
    RemoveBranches(changes.set, write_.out_of_reach);
    RemoveBranches(changes.removed, write_.out_of_reach);
  }

  const Json& before_;
  const Json& after_;
  const Write& write_;
  const bool applied_;
  FieldChanges own_, whole_;
  std::map<std::string, FieldChanges, std::less<>> others_;
};

// Takes from every entry what was changed or removed; who has nothing left is no manager.
void TakeFromAll(Json& managed, ChangesInVersions& changes) {
  Json left = Json::array();
  for (Json& entry : managed) {
    const FieldChanges& seen = changes.In(StringAt(entry, {"apiVersion"}));
    FieldSet& fields = entry["fieldsV1"];
    Remove(fields, seen.set);
    Remove(fields, seen.removed);
    if (!fields.empty()) left.push_back(std::move(entry));
  }
  managed = std::move(left);
}

auto AgeOrder(const Json& entry) {
  return std::tuple(StringAt(entry, {"time"}), StringAt(entry, {"manager"}),
                    StringAt(entry, {"apiVersion"}), StringAt(entry, {"subresource"}));
}

// The oldest updates of each version become one entry, until there are few enough.
void MergeAncient(Json& managed) {
  const auto is_update = [](const Json& entry) {
    return StringAt(entry, {"operation"}) == kUpdate;
  };
  size_t count = static_cast<size_t>(std::count_if(managed.begin(), managed.end(), is_update));
  if (count <= kMostUpdaters) return;
  SortEntries(managed);
  std::stable_partition(managed.begin(), managed.end(),
                        [](const Json& entry) { return At(entry, {"manager"}) == kAncient; });
  std::map<std::string, size_t> first_of;  // by version
  Json left = Json::array();
  for (Json& entry : managed) {
    const std::string version = StringAt(entry, {"apiVersion"});
    const auto first = first_of.find(version);
    if (!is_update(entry) || count <= kMostUpdaters || first == first_of.end()) {
      if (is_update(entry)) first_of.try_emplace(version, left.size());
      left.push_back(std::move(entry));
      continue;
    }
    Json& bucket = left[first->second];
    bucket["manager"] = kAncient;
    bucket.erase("subresource");
    if (entry.contains("time")) bucket["time"] = entry["time"];
    Add(bucket["fieldsV1"], entry["fieldsV1"]);
    --count;
  }
  managed = std::move(left);
}

void AddUpdate(Json& managed, const Write& write, std::string_view manager, FieldSet fields) {
  if (fields.empty()) return;
  Write named = write;
  named.manager = manager;
  const auto own = std::find_if(managed.begin(), managed.end(), [&](const Json& entry) {
    return IsEntryOf(entry, named, kUpdate);
  });
  if (own == managed.end()) {
    managed.push_back(NewEntry(write, manager, kUpdate, write.time, std::move(fields)));
  } else {
    Add((*own)["fieldsV1"], fields);
    (*own)["time"] = write.time;
  }
}

std::string ManagerText(const Json& entry) {
  std::string text = Dump(StringAt(entry, {"manager"}));
  const std::string subresource = StringAt(entry, {"subresource"});
  if (!subresource.empty()) text += " with subresource " + Dump(subresource);
  if (StringAt(entry, {"operation"}) == kUpdate)
    text += " using " + StringAt(entry, {"apiVersion"});
  return text;
}

// What client-side `kubectl apply` wrote into the object and nobody changed since: `kubectl apply
// --server-side` takes it over without a word.
FieldSet AppliedByClient(const Json& object, const Write& write) {
  const std::string text = StringAt(object, {"metadata", "annotations", kLastApplied});
  if (write.manager != "kubectl" || text.empty()) return Json::object();
  absl::StatusOr<Json> last = ParseJsonBody(text, nullptr);
  if (!last.ok() || StringAt(*last, {"apiVersion"}) != write.api_version ||
      StringAt(*last, {"kind"}).empty())
    return Json::object();
  if (write.definition != nullptr && !ProblemsOf(*last, write.definition).empty())
    return Json::object();
  if (write.definition != nullptr && !write.is_custom &&
      !DecodeObject(*write.definition, *last, nullptr).ok())
    return Json::object();
  FieldSet fields = FieldsOf(*last, write.definition);
  const FieldChanges since = ChangesBetween(*last, object, write.definition);
  Remove(fields, since.set);
  Remove(fields, since.removed);
  return fields;
}

std::vector<Conflict> FindConflicts(const Json& managed, const Json& object,
                                    ChangesInVersions& changes, const Write& write) {
  std::vector<Conflict> conflicts;
  FieldSet allowed;
  for (const Json& entry : managed) {
    FieldSet both =
        Common(At(entry, {"fieldsV1"}), changes.In(StringAt(entry, {"apiVersion"})).set);
    if (both.empty()) continue;
    if (allowed.is_null()) allowed = AppliedByClient(object, write);
    Remove(both, allowed);
    ForEachPath(both, [&](const std::string& path) {
      conflicts.push_back({ManagerText(entry), path});
    });
  }
  std::stable_sort(conflicts.begin(), conflicts.end(),
                   [](const Conflict& a, const Conflict& b) { return a.manager < b.manager; });
  return conflicts;
}

// All that is owned once `applied` is the writer's.
std::vector<VersionedSet> OwnedByVersion(const Json& others, const FieldSet& applied,
                                         const Write& write) {
  std::vector<VersionedSet> sets = {{write.api_version, write.definition, applied}};
  for (const Json& entry : others) {
    VersionedSet empty = EmptySetIn(write, StringAt(entry, {"apiVersion"}));
    auto set = std::ranges::find(sets, empty.api_version, &VersionedSet::api_version);
    if (set == sets.end()) set = sets.insert(set, std::move(empty));
    Add(set->fields, At(entry, {"fieldsV1"}));
  }
  return sets;
}

}  // namespace

void SortEntries(Json& managed) {
  std::sort(managed.begin(), managed.end(), [](const Json& a, const Json& b) {
    const std::string left = StringAt(a, {"operation"}), right = StringAt(b, {"operation"});
    return left != right ? left < right : AgeOrder(a) < AgeOrder(b);
  });
}

void RecordUpdate(Json& managed, const Json& before, const Json& after, const Write& write,
                  bool is_sent) {
  if (!CanBeRead(managed)) managed = Json::array();
  if (managed.empty() && !before.empty()) return;
  if (is_sent) {
    for (Json& entry : managed) entry["fieldsV1"] = Canonical(At(entry, {"fieldsV1"}));
  }
  if (is_sent || write.is_custom) FitToSchema(managed, write);
  ChangesInVersions changes(before, after, write, /*applied=*/false);
  TakeFromAll(managed, changes);
  AddUpdate(managed, write, write.manager, std::move(changes.own().set));
  MergeAncient(managed);
  SortEntries(managed);
}

std::vector<Conflict> Apply(Json& object, Json& managed, const Json& applied, const Write& write,
                            bool force) {
  Json owners = CanBeRead(managed) ? managed : Json::array();
  if (owners.empty() && !object.empty()) {
    FieldSet all = ChangesBetween(Json::object(), object, write.definition).set;
    RemoveBranches(all, write.out_of_reach);
    AddUpdate(owners, write, "before-first-apply", std::move(all));
  }
  FitToSchema(owners, write);
  FieldSet fields = FieldsOf(applied, write.definition);
  RemoveBranches(fields, write.out_of_reach);

  Json merged = object;
  Merge(merged, applied, write.definition);
  const auto own = std::find_if(owners.begin(), owners.end(),
                                [&](const Json& entry) { return IsEntryOf(entry, write, kApply); });
  std::string last_time;
  if (own != owners.end()) {
    last_time = StringAt(*own, {"time"});
    VersionedSet last = EmptySetIn(write, StringAt(*own, {"apiVersion"}));
    last.fields = std::move((*own)["fieldsV1"]);
    owners.erase(own);
    Prune(merged, write.api_version, last, OwnedByVersion(owners, fields, write), write.convert);
  }

  ChangesInVersions changes(object, merged, write, /*applied=*/true);
  if (!force) {
    std::vector<Conflict> conflicts = FindConflicts(owners, object, changes, write);
    if (!conflicts.empty()) return conflicts;
  }
  TakeFromAll(owners, changes);
  // A new time would reorder the entries, and so turn a repeated apply into a write.
  const std::string& time = merged == object ? last_time : write.time;
  if (!fields.empty())
    owners.push_back(NewEntry(write, write.manager, kApply, time, std::move(fields)));
  SortEntries(owners);
  object = std::move(merged);
  managed = std::move(owners);
  return {};
}

bool SameOwners(const Json& left, const Json& right) {
  if (left.size() != right.size()) return false;
  for (size_t i = 0; i < left.size(); ++i) {
    for (const char* name :
         {"manager", "operation", "apiVersion", "subresource", "fieldsType", "fieldsV1"}) {
      if (At(left[i], {name}) != At(right[i], {name})) return false;
    }
  }
  return true;
}

bool ClearsOwners(const Json& managed) {
  return managed.is_array() && (managed.empty() || (managed.size() == 1 && managed[0].empty()));
}

std::string WhyUnreadable(const Json& managed) {
  for (size_t i = 0; managed.is_array() && i < managed.size(); ++i) {
    const Json& entry = managed[i];
    const std::string operation = StringAt(entry, {"operation"});
    if (operation != kApply && operation != kUpdate) return "operation must be `Apply` or `Update`";
    if (StringAt(entry, {"apiVersion"}).empty()) return "apiVersion must not be empty";
    if (const std::string type = StringAt(entry, {"fieldsType"}); type != "FieldsV1")
      return StrCat(type.empty() ? "missing fieldsType" : "invalid fieldsType " + Quoted(type),
                    " in managed fields entry ", i);
    if (const Json& set = At(entry, {"fieldsV1"}); !set.is_null() && !IsFieldSet(set))
      return StrCat("error decoding versioned set from managed fields entry ", i);
  }
  return "";
}

bool CanBeRead(const Json& managed) { return managed.is_array() && WhyUnreadable(managed).empty(); }

}  // namespace pintle::model::ownership
