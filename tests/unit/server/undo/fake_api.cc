#include "tests/unit/server/undo/fake_api.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/model/kinds/resource.h"
#include "object/text.h"
#include "server/undo/history/change_author.h"
#include "server/undo/history/dependency_graph.h"
#include "server/undo/plan/packed_object.h"

namespace pintle::server::undo {
namespace {

// Namespaces and CRDs have one like it.
constexpr char kContentsFinalizer[] = "example.com/contents";

const model::Resource* BuiltInResourceOf(std::string_view kind) {
  static const auto* const kByKind = [] {
    auto* by_kind = new std::map<std::string_view, const model::Resource*>;
    for (const model::Resource& each : model::AllResources()) {
      if (each.stored_api_version.empty() && !each.storage_prefix.empty())
        by_kind->emplace(each.kind, &each);
    }
    return by_kind;
  }();
  const auto found = kByKind->find(kind);
  return found == kByKind->end() ? nullptr : found->second;
}

bool HasOtherIdentity(const nlohmann::json& sent, const nlohmann::json& stored) {
  return std::ranges::any_of(
      std::array{"metadata.uid", "metadata.resourceVersion"}, [&](const char* path) {
        return !At(sent, path).is_null() && At(sent, path) != At(stored, path);
      });
}

}  // namespace

ObjectReference ReferenceOfPath(std::string_view path) {
  const std::vector<std::string_view> parts = Split(path, '/');
  const std::string kind(parts[parts.size() - 2]);
  const model::Resource* const built_in = BuiltInResourceOf(kind);
  return {built_in == nullptr ? "example.com/v1" : built_in->group_version(), kind,
          std::string(parts.size() == 3 ? parts.front() : ""), std::string(parts.back())};
}

std::string StorageKeyOf(const ObjectReference& object) {
  const model::Resource* const built_in = BuiltInResourceOf(object.kind);
  const bool is_namespaced = built_in == nullptr || built_in->namespaced;
  return StrCat(built_in == nullptr ? StrCat("/registry/example.com/", Lower(object.kind), "s")
                                    : built_in->storage_prefix,
                "/", is_namespaced ? object.name_space + "/" : "", object.name);
}

// Returns its outline.
nlohmann::json FakeApi::Store(const std::string& key, nlohmann::json object) {
  nlohmann::json& metadata = object["metadata"];
  metadata["resourceVersion"] = StrCat(store_.revision() + 1);
  for (const char* field : {"annotations", "labels", "finalizers", "ownerReferences"}) {
    if (At(metadata, field).empty()) metadata.erase(field);
  }
  nlohmann::json outline = OutlineOf(object);
  Stored stored{.uid = std::string(Str(metadata, "uid")),
                .is_terminating = metadata.contains("deletionTimestamp")};
  for (const nlohmann::json& each : Array(metadata, "ownerReferences"))
    stored.owners.emplace_back(Str(each, "uid"));
  for (const nlohmann::json& each : Array(metadata, "finalizers"))
    stored.finalizers.emplace(Str(each, ""));
  if (stored.is_terminating && stored.finalizers.empty()) {
    Remove(key);
    return outline;
  }
  stored.containers = ContainersOf(ObjectKeys(), key);
  // Pintle's own values begin with their kind.
  const std::string kind(Str(object, "kind"));
  object.erase("kind");
  store_.Put(key, StrCat(R"({"kind":")", kind, "\",", object.dump().substr(1)));
  object["kind"] = kind;
  stored.object = std::move(object);
  const Stored& kept = objects_.insert_or_assign(key, std::move(stored)).first->second;
  by_uid_[kept.uid] = &kept;
  return outline;
}

void FakeApi::Remove(const std::string& key) {
  store_.Delete(key);
  by_uid_.erase(objects_.extract(key).mapped().uid);
}

void FakeApi::ForgetDeletedKeys() {
  const base::MutexLock lock(mutex_);
  std::erase_if(objects_, [this](const auto& each) {
    return !store_.values().contains(each.first) && by_uid_.erase(each.second.uid) > 0;
  });
}

void FakeApi::BeginDeletion(const std::string& key, std::string_view policy) {
  if (!objects_.contains(key) || objects_.at(key).is_terminating) return;
  nlohmann::json object = objects_.at(key).object;
  nlohmann::json& metadata = object["metadata"];
  metadata["deletionTimestamp"] = "2027-01-01T00:00:00Z";
  if (policy != "Background")
    metadata["finalizers"].push_back(policy == "Orphan" ? "orphan" : "foregroundDeletion");
  if (Str(object, "kind") == "Namespace" || Str(object, "kind") == "CustomResourceDefinition")
    metadata["finalizers"].push_back(kContentsFinalizer);
  Store(key, std::move(object));
}

void FakeApi::DeleteWith(const ObjectReference& reference, std::string_view policy) {
  const base::MutexLock lock(mutex_);
  BeginDeletion(StorageKeyOf(reference), policy);
}

void FakeApi::RemoveFinalizer(const std::string& key, const std::string& finalizer) {
  nlohmann::json object = objects_.at(key).object;
  std::erase(object["metadata"]["finalizers"].get_ref<nlohmann::json::array_t&>(),
             nlohmann::json(finalizer));
  Store(key, std::move(object));
}

bool FakeApi::CollectGarbage(const std::string& key, const Stored& stored) {
  bool is_doomed = std::ranges::any_of(stored.containers, [this](const std::string& container) {
    return objects_.contains(container) && objects_.at(container).is_terminating;
  });
  std::set<std::string> lost;
  bool is_orphaned = false;
  for (const std::string& uid : stored.owners) {
    const Stored* const owner = by_uid_.contains(uid) ? by_uid_.at(uid) : nullptr;
    const bool orphans = owner != nullptr && owner->finalizers.contains("orphan");
    if (owner == nullptr || orphans || owner->finalizers.contains("foregroundDeletion"))
      lost.insert(uid);
    is_orphaned |= orphans;
  }
  const bool has_lost_all = !lost.empty() && lost.size() == stored.owners.size() && !is_orphaned;
  is_doomed |= has_lost_all;
  if (is_doomed && !stored.is_terminating) {
    BeginDeletion(key, "Background");
    return true;
  }
  if (lost.empty() || has_lost_all) return false;
  nlohmann::json object = stored.object;
  std::erase_if(
      object["metadata"]["ownerReferences"].get_ref<nlohmann::json::array_t&>(),
      [&lost](const nlohmann::json& each) { return lost.contains(std::string(Str(each, "uid"))); });
  Store(key, std::move(object));
  return true;
}

bool FakeApi::EndDeletion(const std::string& key, const Stored& stored) {
  for (const char* finalizer : {"orphan", "foregroundDeletion", kContentsFinalizer}) {
    if (!stored.finalizers.contains(finalizer)) continue;
    const bool waits = std::ranges::any_of(objects_, [&](const auto& other) {
      return std::string_view(finalizer) == kContentsFinalizer
                 ? std::ranges::count(other.second.containers, key) > 0
                 : std::ranges::count(other.second.owners, stored.uid) > 0;
    });
    if (waits) continue;
    RemoveFinalizer(key, finalizer);
    return true;
  }
  return false;
}

bool FakeApi::RunController() {
  const base::MutexLock lock(mutex_);
  const std::string client = std::exchange(
      store_.author, replica::EncodeAuthor({.user = "system:kube-controller-manager"}));
  const bool has_written = std::ranges::any_of(objects_, [this](const auto& each) {
    if (each.second.is_terminating && EndDeletion(std::string(each.first), each.second))
      return true;
    return CollectGarbage(std::string(each.first), each.second);
  });
  store_.author = client;
  return has_written;
}

bool FakeApi::Serves(const ObjectReference& kind) {
  const base::MutexLock lock(mutex_);
  return BuiltInResourceOf(kind.kind) != nullptr ||
         objects_.contains(ContainersOf(ObjectKeys(), StorageKeyOf(kind)).back());
}

absl::StatusOr<nlohmann::json> FakeApi::Get(const ObjectReference& reference) {
  const base::MutexLock lock(mutex_);
  const auto found = objects_.find(StorageKeyOf(reference));
  return found == objects_.end() ? nlohmann::json() : found->second.object;
}

absl::StatusOr<nlohmann::json> FakeApi::GetOutline(const ObjectReference& reference) {
  const base::MutexLock lock(mutex_);
  const auto found = store_.values().find(StorageKeyOf(reference));
  return found == store_.values().end() ? nlohmann::json() : OutlineOfText(found->second.value);
}

absl::StatusOr<std::vector<nlohmann::json>> FakeApi::ListByLabels(const ObjectReference& collection,
                                                                  const std::string& labels) {
  const base::MutexLock lock(mutex_);
  const std::string prefix = StorageKeyOf({"", collection.kind, collection.name_space, ""});
  std::vector<nlohmann::json> found;
  for (auto each = objects_.lower_bound(prefix);
       each != objects_.end() && each->first.starts_with(prefix); ++each) {
    const auto has = [&](std::string_view label) {
      const std::vector<std::string_view> pair = Split(label, '=');
      return label.empty() ||
             Str(At(each->second.object, "metadata.labels"), pair.front()) == pair.back();
    };
    if (std::ranges::all_of(Split(labels, ','), has)) found.push_back(each->second.object);
  }
  return found;
}

absl::StatusOr<nlohmann::json> FakeApi::Create(const nlohmann::json& object,
                                               std::string_view field_manager) {
  PINTLE_RETURN_IF_ERROR(before_write(ReferenceTo(object)));
  const base::MutexLock lock(mutex_);
  const std::string key = StorageKeyOf(ReferenceTo(object));
  for (const std::string& container : ContainersOf(ObjectKeys(), key)) {
    if (!objects_.contains(container)) return absl::UnavailableError(container + " is not found");
    if (objects_.at(container).is_terminating)
      return absl::PermissionDeniedError(container + " is being terminated");
  }
  if (objects_.contains(key)) return absl::AlreadyExistsError(key + " exists");
  nlohmann::json created = object;
  created["metadata"]["uid"] = StrCat("uid-", store_.revision() + 1);
  nlohmann::json& manager = created["metadata"]["managedFields"][0];
  manager["manager"] = field_manager.empty() ? kUndoManager : field_manager;
  manager["operation"] = "Update";
  return Store(key, std::move(created));
}

absl::StatusOr<nlohmann::json> FakeApi::Replace(const nlohmann::json& object) {
  PINTLE_RETURN_IF_ERROR(before_write(ReferenceTo(object)));
  const base::MutexLock lock(mutex_);
  const std::string key = StorageKeyOf(ReferenceTo(object));
  if (!objects_.contains(key) || HasOtherIdentity(object, objects_.at(key).object))
    return absl::UnavailableError(key + " has been modified");
  return Store(key, object);
}

absl::Status FakeApi::Delete(const nlohmann::json& object) {
  PINTLE_RETURN_IF_ERROR(before_write(ReferenceTo(object)));
  const base::MutexLock lock(mutex_);
  if (!by_uid_.contains(std::string(Str(object, "metadata.uid"))))
    return absl::UnavailableError("it is not found");
  BeginDeletion(StorageKeyOf(ReferenceTo(object)), "Background");
  return absl::OkStatus();
}

absl::StatusOr<nlohmann::json> FakeApi::MergePatch(const ObjectReference& reference,
                                                   const nlohmann::json& patch) {
  PINTLE_RETURN_IF_ERROR(before_write(reference));
  const base::MutexLock lock(mutex_);
  const std::string key = StorageKeyOf(reference);
  if (!objects_.contains(key) || HasOtherIdentity(patch, objects_.at(key).object))
    return absl::UnavailableError(key + " has been modified");
  nlohmann::json object = objects_.at(key).object;
  object.merge_patch(patch);
  return Store(key, std::move(object));
}

absl::Status FakeApi::PatchStatus(const ObjectReference& reference, const nlohmann::json& status) {
  nlohmann::json patch;
  patch["status"] = status;
  return MergePatch(reference, patch).status();
}

absl::StatusOr<int64_t> FakeApi::Revision(const std::string& /*name_space*/) {
  const base::MutexLock lock(mutex_);
  return store_.revision();
}

}  // namespace pintle::server::undo
