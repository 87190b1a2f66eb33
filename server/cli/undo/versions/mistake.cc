#include "server/cli/undo/versions/mistake.h"

#include <algorithm>
#include <map>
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
  if (grant.creation && grant.creation->revision > other.deletion->revision) return false;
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
    if (!request.at) FindAuthors(losses);
    if (request.at || scope.named_key.empty()) AddLosses(std::move(losses));
  }
  AddRestOfReleases();
}

bool Mistake::Includes(const Life::Write& write) const {
  return request_.selection.since ? write.mark == WriteMark::kSelected
                                  : authors_.empty() || authors_.contains(write.author);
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
  if (!scope_.named_key.empty()) return;
  for (const auto& [life, deletion] : losses) authors_.insert(deletion.author);
}

// One user may be several people, and under kube-apiserver all are one. So unless the user is
// named, a role or a binding needs evidence that it was not revoked on purpose.
void Mistake::AddLosses(std::vector<Loss> losses) {
  std::erase_if(losses, [&](const Loss& each) { return !Includes(each.second); });
  std::vector<Loss> grants;
  std::vector<Loss> others;
  for (const Loss& loss : losses) {
    if (GrantsAccess(*loss.first) && request_.selection.authors.empty()) {
      grants.push_back(loss);
      continue;
    }
    deleted_.insert(loss.first);
    if (!loss.first->last->IsSkipped()) others.push_back(loss);
  }
  if (grants.empty()) return;
  const auto rank = [](const Loss& each) { return RankAsMistake(each.second); };
  const Life::Write first = std::ranges::min(others.empty() ? grants : others, {}, rank).second;
  std::erase_if(others, [&](const Loss& each) {
    return each.second.author != first.author && HelmReleaseOf(each.first->last->object).empty();
  });
  for (const Loss& grant : grants) {
    const auto went_with = [&](const Loss& other) {
      return WentTogether(*grant.first, *other.first);
    };
    if (others.empty() ? grant.second.author == first.author && !grant.first->creation
                       : std::ranges::any_of(others, went_with))
      deleted_.insert(grant.first);
  }
}

void Mistake::AddRestOfReleases() {
  std::map<std::pair<std::string, std::string>, int64_t> last_deletions;  // by release and user
  for (const auto& [key, lives] : scope_.lives->by_key()) {
    for (const Life& life : lives) {
      const std::string release = HelmReleaseOf(life.last->object);
      if (release.empty() || !HasTaken(life)) continue;
      if (const auto& deletion = cascade_.Chain(life).back()->deletion) {
        int64_t& last = last_deletions[{release, deletion->author}];
        last = std::max(last, deletion->revision);
      }
    }
  }
  for (const std::string& key : scope_.neighbors) {
    for (const Life& life : scope_.lives->Of(key)) {
      if (life.deletion &&
          last_deletions[{HelmReleaseOf(life.last->object), life.deletion->author}] >
              (life.creation ? life.creation->revision : 0))
        deleted_.insert(&life);
    }
  }
}

}  // namespace pintle::server::cli
