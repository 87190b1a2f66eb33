#include "server/undo/plan/cascade.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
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

absl::StatusOr<Dependents> ReadDependents(const std::vector<const Life*>& roots,
                                          const ObjectKeys& keys, const ObjectDecoder& decoder,
                                          const ReadValues& read) {
  DependentsReader reader(keys, decoder);
  for (const Life* root : roots)
    reader.AddParent(root->key, Str(root->last->outline(), "metadata.uid"), /*by_name=*/true);
  return reader.Run(read);
}

Cascade::Cascade(const Lives& lives, const ObjectKeys& keys) : graph_(keys) {
  for (const auto& [key, of_key] : lives.by_key()) {
    for (const Life& life : of_key) {
      Node& node = nodes_[&life];
      node.life = &life;
      node.key = key;
      node.uid = Str(life.last->outline(), "metadata.uid");
      for (const nlohmann::json& owner : Array(life.last->outline(), "metadata.ownerReferences"))
        node.owners.emplace_back(Str(owner, "uid"));
      node.release = life.last->release;
      if (life.creation) node.created = life.creation->revision;
      node.removed = life.removed;
      if (life.deletion) node.deletion = {life.deletion->revision, life.deletion->author};
      node.uninstalled = life.uninstalled;
      graph_.Add(node);
    }
  }
  for (auto& [life, node] : nodes_) node.fate = graph_.FateOf(node);
  for (const auto& [life, node] : nodes_) {
    PINTLE_CHECK(node.fate.taken_by == nullptr || node.fate.origin->deletion,
                 "only a deletion takes an object along");
  }
}

std::vector<const Life*> Cascade::Ancestry(const Life& life, bool with_releases) const {
  std::vector<const Life*> lives;
  for (const DependencyNode* const node : graph_.Ancestry(nodes_.at(&life), with_releases))
    lives.push_back(LifeOf(node));
  return lives;
}

}  // namespace pintle::server::undo
