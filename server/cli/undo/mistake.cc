#include "server/cli/undo/mistake.h"

#include <algorithm>
#include <tuple>

#include "object/dotted_path.h"
#include "server/cli/past/author_roles.h"
#include "server/cli/undo/object_rules.h"

namespace pintle::server::cli {
namespace {

// Operators and controllers write all the time, so a person's write comes first.
auto RankAsMistake(const Life::Write& write) {
  return std::tuple(write.is_automatic, IsServiceAccountUser(write.author), write.revision);
}

// Whether one command deleted both. A wrong yes would give revoked access back.
bool WentTogether(const Life& grant, const Life& other) {
  if (!grant.deletion || !other.deletion || grant.deletion->author != other.deletion->author)
    return false;
  const nlohmann::json& object = other.last->object;
  if (const std::string release = HelmReleaseOf(object); !release.empty())
    return release == HelmReleaseOf(grant.last->object);
  if (absl::AbsDuration(grant.deletion->time - other.deletion->time) > kMaxPauseInDeletion)
    return false;
  const auto is_other = [&](const nlohmann::json& subject) {
    return At(subject, "kind") == At(object, "kind") &&
           At(subject, "name") == At(object, "metadata.name");
  };
  const nlohmann::json& subjects = Array(grant.last->object, "subjects");
  if (IsKind(object, "Namespace")) return false;
  return grant.deletion->revision < other.deletion->revision || subjects.empty() ||
         std::ranges::any_of(subjects, is_other);
}

}  // namespace

Mistake::Mistake(const UndoRequest& request, const UndoScope& scope, const Cascade& cascade)
    : request_(request),
      scope_(scope),
      cascade_(cascade),
      authors_(request.selection.authors.begin(), request.selection.authors.end()) {
  for (const auto& [key, lives] : scope.lives->by_key()) {
    for (const Life& life : lives) {
      // Removing a finalizer ends a deletion that began before the window.
      if (life.deletion &&
          ((life.deletion->mark == WriteMark::kSelected && !IsBeingDeleted(life.last->object)) ||
           (key == scope.named_key && !life.creation)))
        deleted_.insert(&life);
    }
  }
  if (!request.selection.since) {
    std::vector<Loss> losses = LossesOfMembers();
    if (authors_.empty()) FindAuthors(losses);
    if (request.at || scope.named_key.empty()) AddLosses(std::move(losses));
  }
  AddRestOfReleases();
}

bool Mistake::Includes(const Life::Write& write) const {
  return request_.selection.since ? write.mark == WriteMark::kSelected
                                  : authors_.contains(write.author);
}

bool Mistake::HasTaken(const Life& life) const {
  const std::vector<const Life*> chain = cascade_.Chain(life);
  if (std::ranges::any_of(chain, [&](const Life* each) { return deleted_.contains(each); }))
    return true;
  // A namespace takes an owner and its dependents at once.
  return chain.size() > 1 && std::ranges::any_of(cascade_.Ancestry(life), [&](const Life* each) {
           return deleted_.contains(each) && cascade_.Chain(*each).back() == chain.back();
         });
}

bool Mistake::IsCloseTo(const Life::Write& deletion) const {
  return std::ranges::any_of(deleted_, [&](const Life* each) {
    return each->deletion && each->deletion->author == deletion.author &&
           absl::AbsDuration(each->deletion->time - deletion.time) <= absl::Seconds(10);
  });
}

std::vector<Mistake::Loss> Mistake::LossesOfMembers() const {
  std::vector<Loss> losses;
  std::set<const Life*> seen;
  for (const std::string& key : scope_.members) {
    for (const Life& life : scope_.lives->Of(key)) {
      const Life* const origin = cascade_.Chain(life).back();
      if (origin->deletion && seen.insert(origin).second)
        losses.emplace_back(origin, *origin->deletion);
    }
  }
  std::ranges::stable_sort(losses, {}, [](const Loss& each) { return each.second.revision; });
  return losses;
}

void Mistake::FindAuthors(const std::vector<Loss>& losses) {
  authors_.emplace();  // a write without an author cannot be told from the mistake
  for (const Life* named : deleted_) {
    if (const auto& deletion = cascade_.Chain(*named).back()->deletion)
      authors_.insert(deletion->author);
  }
  std::vector<Life::Write> writes;
  std::vector<Life::Write> revocations;
  for (const auto& [life, deletion] : losses) {
    if (!request_.at && scope_.named_key.empty()) authors_.insert(deletion.author);
    if (life->last->IsSkipped() || life->last->lease) continue;
    (GrantsAccess(*life) ? revocations : writes).push_back(deletion);
  }
  if (!request_.at) return;
  const auto add_first = [&](const std::vector<Life::Write>& among) {
    if (!among.empty()) authors_.insert(std::ranges::min(among, {}, RankAsMistake).author);
  };
  add_first(writes);
  if (!writes.empty() && !request_.overwrites) return;
  if (writes.empty()) writes = revocations;
  if (!request_.overwrites) add_first(writes);
  for (const std::string& key : scope_.members) {
    const std::vector<Life::Edit>& edits = scope_.lives->Of(key).front().edits;
    writes.insert(writes.end(), edits.begin(), edits.end());
  }
  add_first(writes);
}

// One user may be several people, and under kube-apiserver all are one. So unless the user is
// named, a role or a binding needs evidence that it was not revoked on purpose.
void Mistake::AddLosses(std::vector<Loss> losses) {
  std::erase_if(losses, [&](const Loss& each) { return !Includes(each.second); });
  std::vector<const Life*> others;
  for (const auto& [life, deletion] : losses) {
    if (!GrantsAccess(*life) && !life->last->IsSkipped()) others.push_back(life);
  }
  for (const Loss& loss : losses) {
    const auto went_with = [&](const Life* other) { return WentTogether(*loss.first, *other); };
    if (!GrantsAccess(*loss.first) || !request_.selection.authors.empty() || others.empty() ||
        std::ranges::any_of(others, went_with))
      deleted_.insert(loss.first);
  }
}

void Mistake::AddRestOfReleases() {
  std::set<std::pair<std::string, std::string>> releases;  // with the user who deleted them
  for (const auto& [key, lives] : scope_.lives->by_key()) {
    for (const Life& life : lives) {
      const std::string release = HelmReleaseOf(life.last->object);
      if (release.empty() || !HasTaken(life)) continue;
      if (const auto& deletion = cascade_.Chain(life).back()->deletion)
        releases.emplace(release, deletion->author);
    }
  }
  for (const std::string& key : scope_.neighbors) {
    for (const Life& life : scope_.lives->Of(key)) {
      if (life.deletion &&
          releases.contains({HelmReleaseOf(life.last->object), life.deletion->author}))
        deleted_.insert(&life);
    }
  }
}

}  // namespace pintle::server::cli
