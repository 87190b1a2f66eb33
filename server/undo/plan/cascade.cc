#include "server/undo/plan/cascade.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "server/undo/history/object_facts.h"

namespace pintle::server::undo {
namespace {

// Where the dependents of some objects can be.
struct SearchArea {
  archive::KeySet namespaces;  // "": the cluster-scoped kinds
  bool is_everywhere = false;

  void Add(const ObjectKey& parent) {
    namespaces.emplace(parent.name_space);
    if (parent.resource == kNamespaceResource) {
      namespaces.emplace(parent.name);
    } else if (parent.name_space.empty()) {
      is_everywhere = true;
    }
  }
  bool Has(const ObjectKey& object) const {
    if (IsNoiseByKey(object) || object.resource == "minions") return false;
    return namespaces.contains(object.name_space) || (is_everywhere && object.resource != "pods");
  }
  bool operator==(const SearchArea&) const = default;
};

class DependentsReader {
 public:
  DependentsReader(const ObjectKeys& keys, const ObjectDecoder& decoder)
      : keys_(keys), decoder_(decoder) {}

  void AddParent(const std::string& key, std::string_view uid, bool by_name) {
    parents_.emplace_back(uid);
    if (by_name) parents_.push_back(key);
    if (const std::optional<ObjectKey> object = keys_.Parse(key)) area_.Add(*object);
  }

  absl::StatusOr<Dependents> Run(const ReadValues& read) {
    for (SearchArea searched; searched != area_;) {
      const auto is_new = [&](std::string_view key) {
        const std::optional<ObjectKey> object = keys_.Parse(key);
        return object && area_.Has(*object) && !searched.Has(*object);
      };
      PINTLE_ASSIGN_OR_RETURN(archive::Values values, read(is_new));
      searched = area_;
      for (const auto& [key, pair] : values) Index(pair);
      candidates_.merge(values);
      for (size_t next = 0; next < parents_.size();) TakeChildren(next++);
    }
    for (const auto& [key, problem] : sealed_) {
      if (candidates_.contains(key)) found_.unreadable.push_back(problem);
    }
    return std::move(found_);
  }

 private:
  void Index(const kv::KeyValue& pair) {
    const VersionPtr stored = LifeVersion::Of(pair, &decoder_);
    const LifeVersion& version = *stored;
    if (absl::IsPermissionDenied(version.problem)) sealed_[pair.key] = version.problem;
    const Child child{pair.key, std::string(Str(version.outline(), "metadata.uid")),
                      version.is_being_deleted};
    for (const std::string& container : ContainersOf(keys_, pair.key))
      children_[container].push_back(child);
    for (const nlohmann::json& owner : Array(version.outline(), "metadata.ownerReferences"))
      children_[std::string(Str(owner, "uid"))].push_back(child);
  }

  void TakeChildren(size_t parent) {
    for (const Child& child : children_[parents_[parent]]) {
      if (found_.values.insert(candidates_.extract(child.key)).inserted)
        AddParent(child.key, child.uid, !child.is_terminating);
    }
  }

  struct Child {
    std::string key;
    std::string uid;
    bool is_terminating = false;
  };

  const ObjectKeys& keys_;
  const ObjectDecoder& decoder_;
  SearchArea area_;
  std::vector<std::string> parents_;                    // UIDs and keys
  std::map<std::string, std::vector<Child>> children_;  // by those
  archive::Values candidates_;
  std::map<std::string, absl::Status> sealed_;
  Dependents found_;
};

}  // namespace

std::vector<std::string> ContainersOf(const ObjectKeys& keys, std::string_view key) {
  std::vector<std::string> containers;
  const std::optional<ObjectKey> object = keys.Parse(key);
  if (!object) return containers;
  if (!object->name_space.empty())
    containers.push_back(keys.KeyOf({kNamespaceResource, "", object->name_space}));
  if (const std::string crd = object->CrdName(); !crd.empty())
    containers.push_back(keys.KeyOf({kCrdResource, "", crd}));
  if (object->resource == "services/endpoints")
    containers.push_back(keys.KeyOf({"services/specs", object->name_space, object->name}));
  return containers;
}

absl::StatusOr<Dependents> ReadDependents(const std::vector<const Life*>& roots,
                                          const ObjectKeys& keys, const ObjectDecoder& decoder,
                                          const ReadValues& read) {
  DependentsReader reader(keys, decoder);
  for (const Life* root : roots)
    reader.AddParent(root->key, Str(root->last->outline(), "metadata.uid"), /*by_name=*/true);
  return reader.Run(read);
}

Cascade::Cascade(const Lives& lives, const ObjectKeys& keys) : lives_(lives), keys_(keys) {
  std::vector<const Life*> all;
  std::multimap<int64_t, const Life*> deletions;
  for (const auto& [key, of_key] : lives.by_key()) {
    for (const Life& life : of_key) {
      all.push_back(&life);
      by_uid_[Str(life.last->outline(), "metadata.uid")] = &life;
      if (life.deletion) deletions.emplace(life.deletion->revision, &life);
      if (life.deletion && life.uninstalled != 0) uninstalls_[life.last->release].push_back(&life);
    }
  }
  std::map<const Life*, std::vector<const Life*>> children;
  for (const Life* life : all) {
    for (const Life* parent : ParentsOf(*life, /*with_releases=*/true))
      children[parent].push_back(life);
  }
  // The earliest deletion that reaches an object has sealed its fate.
  for (const auto& [revision, root] : deletions) {
    if (!fates_.emplace(root, Fate{nullptr, root}).second) continue;
    for (std::vector<const Life*> rest = {root}; !rest.empty();) {
      const Life* const parent = rest.back();
      rest.pop_back();
      for (const Life* child : children[parent]) {
        if (fates_.emplace(child, Fate{parent, root}).second) rest.push_back(child);
      }
    }
  }
}

const Life* Cascade::OfUid(std::string_view uid) const {
  const auto found = by_uid_.find(uid);
  return uid.empty() || found == by_uid_.end() ? nullptr : found->second;
}

std::vector<const Life*> Cascade::ParentsOf(const Life& life, bool with_releases) const {
  std::vector<const Life*> parents;
  for (const nlohmann::json& reference : Array(life.last->outline(), "metadata.ownerReferences")) {
    if (const Life* const owner = OfUid(Str(reference, "uid"))) parents.push_back(owner);
  }
  const int64_t born = life.creation ? life.creation->revision : 0;
  for (const std::string& key : ContainersOf(keys_, life.key)) {
    const std::vector<Life>& containers = lives_.Of(key);
    const auto found = std::ranges::lower_bound(containers, born, {}, &Life::removed);
    if (found != containers.end()) parents.push_back(&*found);
  }
  if (!with_releases || !life.deletion || !uninstalls_.contains(life.last->release)) return parents;
  for (const Life* record : uninstalls_.at(life.last->release)) {
    const int64_t revision = life.deletion->revision;
    if (record->deletion->revision < revision && revision <= record->uninstalled &&
        record->deletion->author.SharesCommandWith(life.deletion->author))
      parents.push_back(record);
  }
  return parents;
}

std::vector<const Life*> Cascade::Ancestry(const Life& life, bool with_releases) const {
  std::vector<const Life*> found = {&life};
  for (size_t next = 0; next < found.size();) {
    for (const Life* parent : ParentsOf(*found[next++], with_releases)) {
      if (std::ranges::count(found, parent) == 0) found.push_back(parent);
    }
  }
  return found;
}

}  // namespace pintle::server::undo
