#include "server/undo/history/cause_finder.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"

namespace pintle::server::undo {
namespace {

// A Deployment's default progress deadline.
constexpr absl::Duration kMaxPauseInRollout = absl::Minutes(10);

bool IsInEveryNamespace(const ObjectKey& object) {
  return (object.resource == "serviceaccounts" && object.name == "default") ||
         (object.resource == "configmaps" && object.name == "kube-root-ca.crt");
}

bool BindsPod(const CauseFinder::Step& step) {
  return step.object.resource == "pods" && !step.before.has_node && step.after.has_node;
}

bool IsStepOfRollout(const CauseFinder::Step& step) {
  const std::string_view resource = step.object.resource;
  return resource == "replicasets" || resource == "controllerrevisions" ||
         (resource == "pods" && step.change.kind != ChangeKind::kEdited);
}

bool EditsOnlyMetadata(const CauseFinder::Step& step) {
  return step.change.kind == ChangeKind::kEdited && step.before.spec_hash == step.after.spec_hash &&
         step.before.replicas == step.after.replicas;
}

// The object itself shows that its owner's controller did not do this.
bool IsDoneFromOutside(const CauseFinder::Step& step) {
  if (step.change.kind == ChangeKind::kCreated) return step.after.is_manual_job;
  return step.change.kind == ChangeKind::kDeleted &&
         (step.after.is_evicted ||
          (step.object.resource == "replicasets" && step.before.replicas > 0));
}

}  // namespace

void CauseFinder::Link(const Step& step) {
  ObjectChange& change = step.change;
  const bool is_person = change.author.role() == AuthorRole::kPerson;
  Chain chain = DeletionBehind(step);
  if (chain.first == nullptr) {
    chain = TriggerBehind(step);
  } else if (is_person && !change.author.SharesCommandWith(chain.first->author)) {
    chain = {};
  }
  change.cause = chain.first;
  if (chain.first == nullptr) chain.first = std::make_shared<const ChangeHeader>(change);
  chain.is_in_scope |= selection_.MatchesKey(change.key);
  change.is_in_scope = chain.is_in_scope;
  change.is_routine = change.cause == nullptr && !step.after.owners.empty() && !is_person;
  Remember(step, chain);
}

// Those whose controllers manage the object: by UID, or a container by its key.
std::vector<std::string> CauseFinder::OwnersOf(const Step& step) const {
  if (!step.before.owners.empty()) return step.before.owners;
  if (step.object.resource == "services/endpoints" ||
      (step.change.kind == ChangeKind::kCreated && IsInEveryNamespace(step.object)))
    return {ContainersOf(selection_.keys, step.change.key).back()};
  return step.after.owners;  // an adoption
}

const CauseFinder::DeletedObject* CauseFinder::DeletedWithUid(const std::string& uid) const {
  return static_cast<const DeletedObject*>(graph_.OfUid(uid));
}

CauseFinder::Chain CauseFinder::DeletionBehind(const Step& step) const {
  const ObjectChange& change = step.change;
  if (change.kind == ChangeKind::kDeleted)
    return DeletionAbove(
        {.key = change.key, .owners = OwnersThatDoom(step), .created = change.revision});
  // A controller has created it before it saw the owner go.
  if (change.kind == ChangeKind::kCreated) return DeletionAbove({.owners = OwnersThatDoom(step)});
  if (step.before.is_terminating) {
    const DeletedObject* const itself = DeletedWithUid(change.uid);
    return itself == nullptr ? Chain() : itself->chain;
  }
  // The garbage collector removes the references to a deleted owner from the objects that stay.
  for (const std::string& uid : step.before.owners) {
    const DeletedObject* const owner = DeletedWithUid(uid);
    if (owner != nullptr && std::ranges::count(step.after.owners, uid) == 0) return owner->chain;
  }
  return {};
}

CauseFinder::Chain CauseFinder::DeletionAbove(const DependencyNode& dependent) const {
  const auto* const parent = static_cast<const DeletedObject*>(graph_.FateOf(dependent).taken_by);
  if (parent == nullptr) return {};
  // A pod may go with its namespace, and also with a selected Deployment in that namespace.
  Chain chain = parent->chain;
  for (const std::string& uid : dependent.owners) {
    const Chain& of_owner = DeletedWithUid(uid)->chain;
    chain.is_in_scope |= of_owner.first == chain.first && of_owner.is_in_scope;
  }
  return chain;
}

// The deleted owners. It is empty if one of the owners keeps the object alive or has orphaned it,
// because then the author has deleted the object for another reason.
std::vector<std::string> CauseFinder::OwnersThatDoom(const Step& step) const {
  std::vector<std::string> deleted;
  for (const std::string& uid :
       step.before.owners.empty() ? step.after.owners : step.before.owners) {
    const DeletedObject* const owner = DeletedWithUid(uid);
    if (owner != nullptr && !owner->orphans_dependents) {
      deleted.push_back(uid);
    } else if (step.change.author.role() != AuthorRole::kComponent) {
      return {};  // unlike the garbage collector, which knows of owners that went before the window
    }
  }
  return deleted;
}

CauseFinder::Chain CauseFinder::TriggerBehind(const Step& step) {
  const ObjectChange& change = step.change;
  if (change.kind == ChangeKind::kRemoved || IsDoneFromOutside(step)) return {};
  for (const std::string& owner : BindsPod(step) ? std::vector{change.uid} : OwnersOf(step)) {
    Trigger* const loss = change.kind == ChangeKind::kCreated ? losses_.Find(owner) : nullptr;
    Trigger* const copied = EditsOnlyMetadata(step) ? metadata_edits_.Find(owner) : nullptr;
    for (Trigger* const trigger : {loss, copied, triggers_.Find(owner)}) {
      if (trigger == nullptr || !IsReaction(step, *trigger)) continue;
      if (change.kind == ChangeKind::kDeleted) --trigger->deletions_left;
      if (IsStepOfRollout(step)) trigger->time = change.time;
      return trigger->chain;
    }
  }
  return {};
}

bool CauseFinder::IsReaction(const Step& step, const Trigger& trigger) {
  const ObjectChange& change = step.change;
  if (change.time > trigger.time + kMaxPauseInRollout) return false;
  if (change.kind == ChangeKind::kDeleted && trigger.deletions_left <= 0) return false;
  const AuthorRole role = change.author.role();
  if (role != AuthorRole::kUnknown) return role != AuthorRole::kPerson;
  return change.kind == ChangeKind::kCreated || BindsPod(step) ||
         (trigger.is_edit && IsStepOfRollout(step));
}

void CauseFinder::RememberTrigger(const Step& step, const Chain& chain, const std::string& id) {
  Trigger trigger{
      .chain = chain, .time = step.change.time, .is_edit = step.change.kind == ChangeKind::kEdited};
  if (step.object.CrdName().empty() && EditsOnlyMetadata(step)) {
    metadata_edits_.Put(id, trigger);
    return;
  }
  const bool only_scales =
      step.object.resource == "replicasets" ||
      (step.object.resource == "statefulsets" && step.before.spec_hash == step.after.spec_hash);
  if (only_scales) {
    const Trigger* const earlier = triggers_.Find(id);
    const bool goes_on = earlier != nullptr && trigger.time <= earlier->time + kMaxPauseInRollout;
    trigger.deletions_left = std::max<int64_t>(
        0, (goes_on ? earlier->deletions_left : 0) + step.before.replicas - step.after.replicas);
  } else if (trigger.is_edit) {
    trigger.deletions_left = INT32_MAX;
  }
  triggers_.Put(id, trigger);
  metadata_edits_.Erase(id);
  losses_.Erase(id);
}

void CauseFinder::RememberDeletion(const Step& step, const Chain& chain) {
  constexpr size_t kMaxDeletedObjects = 100'000;
  const ObjectChange& change = step.change;
  auto known = deleted_by_key_.find(change.key);
  const bool is_deleted = !change.after || change.is_terminating;
  if (known != deleted_by_key_.end() && (!is_deleted || known->second->uid != change.uid)) {
    // Controllers delete the Endpoints of a Service after the Service is gone. So a container keeps
    // its dependents until another object takes its name.
    known->second->removed = change.revision - 1;
    deleted_by_key_.erase(known);
    known = deleted_by_key_.end();
  }
  // An edit of what was terminating before the window deletes nothing.
  if (known == deleted_by_key_.end() && is_deleted && change.kind != ChangeKind::kEdited) {
    DeletedObject& added = deleted_.emplace_back(
        DeletedObject{{.key = change.key,
                       .uid = change.uid,
                       .owners = OwnersThatDoom(step),
                       .created = change.revision,
                       .deletion = DependencyNode::Deletion{change.revision, change.author}},
                      chain});
    graph_.Add(added);
    known = deleted_by_key_.emplace(change.key, &added).first;
  }
  if (known != deleted_by_key_.end())
    known->second->orphans_dependents |= step.after.orphans_dependents;
  if (deleted_.size() <= kMaxDeletedObjects) return;
  if (deleted_.front().removed == INT64_MAX) deleted_by_key_.erase(deleted_.front().key);
  graph_.Remove(deleted_.front());
  deleted_.pop_front();
}

void CauseFinder::Remember(const Step& step, const Chain& chain) {
  const ObjectChange& change = step.change;
  RememberDeletion(step, chain);
  std::vector<std::string> ids;
  if (!change.uid.empty()) ids.push_back(change.uid);
  if (IsContainer(step.object)) ids.push_back(change.key);
  for (const std::string& id : ids) {
    if (change.after && !change.is_terminating) {
      RememberTrigger(step, chain, id);
    } else {
      triggers_.Erase(id);
    }
  }
  if (change.kind != ChangeKind::kDeleted || change.cause != nullptr) return;
  for (const std::string& owner : step.before.owners) losses_.Put(owner, {chain, change.time});
}

}  // namespace pintle::server::undo
