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
constexpr std::string_view kServiceResource = "services/specs";

bool IsReferredToByName(const ObjectKey& object) {
  return object.resource == kNamespaceResource || object.resource == kCrdResource ||
         object.resource == kServiceResource;
}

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

std::vector<std::string> CauseFinder::OwnersOf(const Step& step) const {
  const ObjectKey& object = step.object;
  if (!step.before.owners.empty()) return step.before.owners;
  if (object.resource == "services/endpoints")
    return {selection_.keys.KeyOf({kServiceResource, object.name_space, object.name})};
  if (step.change.kind == ChangeKind::kCreated && IsInEveryNamespace(object))
    return {selection_.keys.KeyOf({kNamespaceResource, "", object.name_space})};
  return step.after.owners;  // an adoption
}

CauseFinder::Chain CauseFinder::DeletionOf(const std::string& id) {
  const Deletion* const found = deletions_.Find(id);
  return found == nullptr ? Chain() : found->chain;
}

CauseFinder::Chain CauseFinder::DeletionBehind(const Step& step) {
  const ChangeKind kind = step.change.kind;
  if (kind == ChangeKind::kCreated) {
    // The controller has not yet seen its owner go.
    return step.after.owners.empty() ? Chain() : DeletionOfOwners(step);
  }
  if (kind != ChangeKind::kDeleted) {
    if (step.before.is_terminating) return DeletionOf(step.change.uid);
    for (const std::string& owner : step.before.owners) {
      if (std::ranges::count(step.after.owners, owner) == 0 && deletions_.Find(owner) != nullptr)
        return DeletionOf(owner);
    }
    return {};
  }
  // The first of these sealed its fate.
  const ObjectKeys& keys = selection_.keys;
  Chain earliest;
  bool is_in_scope = false;
  for (const Chain& each :
       {DeletionOfOwners(step),
        DeletionOf(keys.KeyOf({kNamespaceResource, "", step.object.name_space})),
        DeletionOf(keys.KeyOf({kCrdResource, "", step.object.CrdName()}))}) {
    if (each.first == nullptr || (earliest.first != nullptr && earliest.first->id < each.first->id))
      continue;
    is_in_scope = each.is_in_scope || (is_in_scope && each.first == earliest.first);
    earliest = {each.first, is_in_scope};
  }
  return earliest;
}

// A dependent goes with its last owner.
CauseFinder::Chain CauseFinder::DeletionOfOwners(const Step& step) {
  Chain latest;
  for (const std::string& owner : OwnersOf(step)) {
    const Deletion* const deletion = deletions_.Find(owner);
    if (deletion == nullptr || deletion->orphans_dependents) {
      // The garbage collector knows of owners that went before the window.
      if (step.change.author.role() != AuthorRole::kComponent) return {};
    } else if (latest.first == nullptr || latest.first->id < deletion->chain.first->id) {
      latest = deletion->chain;
    }
  }
  return latest;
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

void CauseFinder::Remember(const Step& step, const Chain& chain) {
  const ObjectChange& change = step.change;
  std::vector<std::string> ids;
  if (!change.uid.empty()) ids.push_back(change.uid);
  if (IsReferredToByName(step.object)) ids.push_back(change.key);
  for (const std::string& id : ids) {
    if (change.after && !change.is_terminating) {
      RememberTrigger(step, chain, id);
      deletions_.Erase(id);
      continue;
    }
    triggers_.Erase(id);
    Deletion* deletion = deletions_.Find(id);
    // An edit of what was terminating before the window deletes nothing.
    if (deletion == nullptr && change.kind != ChangeKind::kEdited)
      deletion = deletions_.Put(id, {chain});
    if (deletion != nullptr) deletion->orphans_dependents |= step.after.orphans_dependents;
  }
  if (change.kind != ChangeKind::kDeleted || change.cause != nullptr) return;
  for (const std::string& owner : step.before.owners) losses_.Put(owner, {chain, change.time});
}

}  // namespace pintle::server::undo
