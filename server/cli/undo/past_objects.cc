#include "server/cli/undo/past_objects.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "server/cli/core/plan.h"
#include "server/cli/undo/earlier_deletions.h"
#include "server/cli/undo/object_rules.h"

namespace pintle::server::cli {
namespace {

constexpr std::string_view kVolumeKeys = "/registry/persistentvolumes/";
constexpr std::string_view kDefinitionKeys =
    "/registry/apiextensions.k8s.io/customresourcedefinitions/";
constexpr std::string_view kEventKeys = "/registry/events/";
constexpr std::string_view kClusterKey = "/registry/namespaces/kube-system";
constexpr size_t kMaxWarnings = 20;

struct StoredPast {
  std::map<std::string, std::string> values;
  EarlierDeletions deletions;
  absl::Time time;
};

// /registry/PLURAL/NAMESPACE/NAME, or with a group or "services/specs" before the namespace.
bool HasNamespace(std::string_view key) {
  const std::vector<std::string> parts =
      absl::StrSplit(std::string(key.substr(kObjectsPrefix.size())), '/');
  return parts.size() > (parts.front().find('.') == std::string::npos ? 2U : 3U);
}

// Meaningless for a key that has none.
std::string_view NamespaceInKey(std::string_view key) {
  const std::string_view directory = key.substr(0, key.rfind('/'));
  return directory.substr(directory.rfind('/') + 1);
}

std::string PrefixOfDefinition(const std::string& name) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(name, absl::MaxSplits('.', 1));
  return absl::StrCat("/registry/", parts.second, "/", parts.first, "/");
}

// Which keys may belong to the target's objects. The objects themselves decide later.
class KeyScope {
 public:
  explicit KeyScope(const Target& target) : target_(target), name_space_(target.ScopeNamespace()) {
    if (target.key() == kDefinitionKeys) prefix_ = PrefixOfDefinition(target.name());
  }

  // A dependent that is a namespace or a CRD was deleted with its objects. True: the scope grew.
  bool AddContentsOf(const nlohmann::json& dependent) {
    const std::string name(Str(dependent, "metadata.name"));
    if (IsKind(dependent, "Namespace")) return dependent_namespaces_.insert(name).second;
    return IsKind(dependent, "CustomResourceDefinition") &&
           dependent_prefixes_.insert(PrefixOfDefinition(name)).second;
  }

  bool Contains(std::string_view key) const {
    if (!key.starts_with(kObjectsPrefix) || key.starts_with(kEventKeys)) return false;
    if (!prefix_.empty()) return key.starts_with(prefix_);
    return NamespaceInKey(key) == name_space_;
  }
  bool IsInDependent(std::string_view key) const {
    if (!key.starts_with(kObjectsPrefix) || key.starts_with(kEventKeys)) return false;
    return (dependent_namespaces_.contains(NamespaceInKey(key)) && HasNamespace(key)) ||
           std::ranges::any_of(dependent_prefixes_,
                               [&](const std::string& each) { return key.starts_with(each); });
  }
  // Owners without a namespace may have dependents anywhere. Controllers replace pods.
  bool MayDepend(std::string_view key) const {
    if (!key.starts_with(kObjectsPrefix) || key.starts_with(kEventKeys) ||
        key.starts_with("/registry/pods/"))
      return false;
    if (target_.is_namespace()) return !dependent_prefixes_.empty() || !HasNamespace(key);
    return target_.may_be_cluster_scoped();
  }
  bool IsWanted(std::string_view key) const {
    return Contains(key) || IsInDependent(key) || MayDepend(key) || target_.Matches(key) ||
           key == kClusterKey || key.starts_with(kVolumeKeys) || key.starts_with(kDefinitionKeys);
  }

 private:
  const Target& target_;
  std::string name_space_;
  std::string prefix_;
  std::set<std::string, std::less<>> dependent_namespaces_;
  std::set<std::string> dependent_prefixes_;
};

absl::StatusOr<StoredPast> ReadStoredPast(const Past& past, const archive::Moment& moment,
                                          const KeyScope& scope) {
  StoredPast stored;
  const auto visit = [&](const archive::Change& change) {
    if (!scope.IsWanted(change.pair.key)) return absl::OkStatus();
    const std::string key(change.pair.key);
    if (!change.id.tombstone) {
      stored.values[key] = change.pair.value;
    } else if (auto removed = stored.values.extract(key); removed && scope.Contains(key)) {
      stored.deletions.Add(change, std::move(removed.mapped()));
    }
    return absl::OkStatus();
  };
  PINTLE_ASSIGN_OR_RETURN(const archive::Replayed state, past.Replay(moment, false, visit));
  stored.time = state.time;
  return stored;
}

// Moves those of `candidates` to `objects` that depend on one there, directly or not.
void AddDependents(std::vector<nlohmann::json> candidates, std::vector<nlohmann::json>& objects) {
  std::multimap<std::string, size_t> by_owner;
  for (size_t i = 0; i < candidates.size(); ++i) {
    for (const nlohmann::json& owner : Array(candidates[i], "metadata.ownerReferences"))
      by_owner.emplace(Str(owner, "uid"), i);
  }
  for (size_t next = 0; next < objects.size(); ++next) {
    const auto [first, last] =
        by_owner.equal_range(std::string(Str(objects[next], "metadata.uid")));
    for (auto each = first; each != last; ++each) {
      if (!candidates[each->second].is_null())
        objects.push_back(std::exchange(candidates[each->second], {}));
    }
  }
}

// An object stays stored in a version that is no longer served. Without a conversion webhook, the
// versions differ only in name.
void UseServedVersion(const nlohmann::json& definition, nlohmann::json& object) {
  if (Str(definition, "spec.conversion.strategy") == "Webhook") return;
  std::string chosen;
  for (const nlohmann::json& version : Array(definition, "spec.versions")) {
    if (!Bool(version, "served")) continue;
    const std::string name =
        std::string(Str(definition, "spec.group")).append("/").append(Str(version, "name"));
    if (name == Str(object, "apiVersion")) return;
    if (chosen.empty() || Bool(version, "storage")) chosen = name;
  }
  if (!chosen.empty()) object["apiVersion"] = chosen;
}

class PastObjectsReader {
 public:
  PastObjectsReader(const Target& target, const ObjectDecoder& decoder, const StoredPast& stored)
      : target_(target), decoder_(decoder), stored_(stored) {}

  absl::StatusOr<PastObjects> Read(const std::string& target_key, const KeyScope& scope) {
    PINTLE_ASSIGN_OR_RETURN(nlohmann::json own, Decode(target_key));
    const bool is_namespace = target_.is_namespace();
    const bool takes_all = is_namespace || target_.key() == kDefinitionKeys;
    const std::string name_space(Str(own, is_namespace ? "metadata.name" : "metadata.namespace"));
    found_.objects.push_back(std::move(own));
    std::vector<nlohmann::json> others;
    for (const auto& [key, value] : stored_.values) {
      const bool is_inside = scope.Contains(key) && (takes_all || !name_space.empty());
      const bool may_depend = scope.MayDepend(key) && (is_namespace || name_space.empty());
      const bool is_in_dependent = scope.IsInDependent(key);
      if (key == target_key || !(is_inside || is_in_dependent || may_depend)) continue;
      absl::StatusOr<nlohmann::json> object = Decode(key);
      const bool is_sealed = absl::IsPermissionDenied(object.status());
      if (is_sealed && (is_in_dependent || (is_inside && takes_all))) return object.status();
      if (!object.ok()) {
        // Elsewhere, there are also keys that hold no object.
        if ((is_inside || is_in_dependent || is_sealed) && found_.warnings.size() < kMaxWarnings)
          found_.warnings.push_back(absl::StrCat("left out: ", object.status().message()));
      } else if (is_in_dependent ||
                 (is_inside && takes_all &&
                  (name_space.empty() || Str(*object, "metadata.namespace") == name_space))) {
        found_.objects.push_back(*std::move(object));
      } else if (!Array(*object, "metadata.ownerReferences").empty()) {
        others.push_back(*std::move(object));
      }
    }
    AddDependents(std::move(others), found_.objects);
    PINTLE_RETURN_IF_ERROR(AddNeeded());
    if (is_namespace) AddDeletedBefore();
    found_.time = stored_.time;
    return std::move(found_);
  }

 private:
  absl::StatusOr<nlohmann::json> Decode(const std::string& key) {
    const auto value = stored_.values.find(key);
    if (value == stored_.values.end()) return nlohmann::json();
    PINTLE_ASSIGN_OR_RETURN(ObjectDecoder::Decoded decoded, decoder_.Decode(key, value->second));
    if (!decoded.lost_field.empty() && found_.warnings.size() < kMaxWarnings)
      found_.warnings.push_back(
          absl::StrCat(key, " loses a field that is unknown here: ", decoded.lost_field));
    key_of_uid_[std::string(Str(decoded.object, "metadata.uid"))] = key;
    return std::move(decoded.object);
  }

  absl::Status AddNeeded() {
    PINTLE_ASSIGN_OR_RETURN(const nlohmann::json system, Decode(std::string(kClusterKey)));
    found_.cluster_uid = Str(system, "metadata.uid");
    const auto add = [&](std::string_view prefix, const std::string& name, auto& objects) {
      if (objects.contains(name)) return absl::OkStatus();
      PINTLE_ASSIGN_OR_RETURN(nlohmann::json object, Decode(std::string(prefix) + name));
      if (!object.is_null()) objects[name] = std::move(object);
      return absl::OkStatus();
    };
    for (nlohmann::json& object : found_.objects) {
      if (Str(object, "kind") == "PersistentVolumeClaim")
        PINTLE_RETURN_IF_ERROR(
            add(kVolumeKeys, std::string(Str(object, "spec.volumeName")), found_.volumes));
      // /registry/GROUP/PLURAL/...
      const std::vector<std::string> parts =
          absl::StrSplit(key_of_uid_[std::string(Str(object, "metadata.uid"))], '/');
      if (parts.size() <= 4) continue;
      const std::string type = parts[3] + "." + parts[2];
      PINTLE_RETURN_IF_ERROR(add(kDefinitionKeys, type, found_.definitions));
      if (found_.definitions.contains(type)) UseServedVersion(found_.definitions[type], object);
    }
    return absl::OkStatus();
  }

  void AddDeletedBefore() {
    for (const EarlierDeletions::Deleted* each : stored_.deletions.ShortlyBefore(stored_.time)) {
      if (stored_.values.contains(each->key)) continue;
      if (auto decoded = decoder_.Decode(each->key, each->last_value); decoded.ok())
        found_.deleted_before.push_back({std::move(decoded->object), each->revision});
    }
  }

  const Target& target_;
  const ObjectDecoder& decoder_;
  const StoredPast& stored_;
  std::map<std::string, std::string> key_of_uid_;
  PastObjects found_;
};

absl::StatusOr<PastObjects> ReadObjectsInScope(const Past& past, const archive::Moment& moment,
                                               const Target& target, const ObjectDecoder& decoder,
                                               const KeyScope& scope) {
  PINTLE_ASSIGN_OR_RETURN(const StoredPast stored, ReadStoredPast(past, moment, scope));
  std::vector<std::string> keys;
  for (const auto& [key, value] : stored.values) {
    if (target.Matches(key)) keys.push_back(key);
  }
  if (keys.empty()) {
    return absl::NotFoundError(absl::StrCat(target.text(), " did not exist at ",
                                            DescribeState(moment.revision, stored.time)));
  }
  if (keys.size() > 1)
    return Obstacle("several objects match: " + absl::StrJoin(keys, ", "),
                    "Use PLURAL.GROUP/NAME.");
  return PastObjectsReader(target, decoder, stored).Read(keys.front(), scope);
}

}  // namespace

absl::StatusOr<PastObjects> ReadPastObjects(const Past& past, const archive::Moment& moment,
                                            const Target& target, const ObjectDecoder& decoder) {
  KeyScope scope(target);
  while (true) {
    PINTLE_ASSIGN_OR_RETURN(PastObjects found,
                            ReadObjectsInScope(past, moment, target, decoder, scope));
    bool has_grown = false;
    for (size_t i = 1; i < found.objects.size(); ++i) {
      if (WhySkipped(found.objects[i]).empty()) has_grown |= scope.AddContentsOf(found.objects[i]);
    }
    if (!has_grown) return found;
  }
}

absl::StatusOr<PastObjects> FindPastObjects(Past& past, const UndoRequest& request,
                                            const ObjectDecoder& decoder, LiveApi& api) {
  const auto live_revision = [&] { return api.Revision(request.target.ScopeNamespace()); };
  PINTLE_ASSIGN_OR_RETURN(UndoMoment found, FindUndoMoment(past, request, decoder, live_revision));
  PINTLE_ASSIGN_OR_RETURN(PastObjects objects,
                          ReadPastObjects(past, found.moment, request.target, decoder));
  const absl::StatusOr<nlohmann::json> system = api.Get({"v1", "Namespace", "", "kube-system"});
  if (!system.ok() || Str(*system, "metadata.uid") != objects.cluster_uid)
    found.doubt = "the objects come from another cluster than the one that is reached";
  Plan checked{.warnings = objects.warnings};
  PINTLE_RETURN_IF_ERROR(CheckDoubt(found.doubt, request, "--kubeconfig", checked));
  objects.warnings = checked.warnings;
  objects.heading = found.Describe(request.target, objects.time);
  return objects;
}

}  // namespace pintle::server::cli
