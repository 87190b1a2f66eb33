#include "tests/sim/archive_model.h"

#include <algorithm>
#include <memory>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/record/record.h"

namespace pintle::sim {

absl::StatusOr<ModelPairs> PairsAt(const kv::ReadView& view, int64_t revision) {
  PINTLE_ASSIGN_OR_RETURN(const kv::RangeResult all,
                          view.Range({.range = AllKeys(), .revision = revision}));
  ModelPairs pairs;
  for (const kv::EncodedKeyValue& encoded : all.kvs) {
    kv::KeyValueView pair;
    if (!kv::ParseKeyValue(*encoded, pair)) return absl::InternalError("a pair is malformed");
    pairs.emplace(pair.key, PairText(pair));
  }
  return pairs;
}

absl::Status ArchiveModel::Observe(const SimMember& machine, absl::Time now) {
  const std::shared_ptr<const kv::ReadView> view = machine.member().view();
  const server::replica::Standing standing = machine.member().timelines().standing();
  if (!standing.is_complete) return absl::OkStatus();
  continued_.try_emplace(standing.timeline.id, 0);
  parents_.try_emplace(standing.timeline.id, 0);
  for (const auto& ancestor : standing.timeline.ancestors) {
    continued_[ancestor.id] = ancestor.last_revision - ancestor.unconfirmed;
    parents_[standing.timeline.id] = ancestor.id;  // a run has one recovery at most
  }
  Observed& observed = observed_[{standing.timeline.id, machine.place()}];
  States& states = timelines_[standing.timeline.id];
  for (int64_t revision = std::max(observed.revision + 1, standing.timeline.first_revision);
       revision <= view->revision(); ++revision) {
    // One that was applied just before a crash is first seen after the restart.
    const State fresh{.earliest = observed.revision == 0 ? now : observed.time, .latest = now};
    State& state = states.try_emplace(revision, fresh).first->second;
    if (machine.member().in_step()) state.latest = now;
    if (revision < view->compact_revision()) continue;
    PINTLE_ASSIGN_OR_RETURN(ModelPairs pairs, PairsAt(*view, revision));
    if (state.pairs && *state.pairs != pairs)
      return absl::InternalError(absl::StrCat("two members differ at revision ", revision));
    state.pairs = std::move(pairs);
  }
  observed = {view->revision(), now};
  return absl::OkStatus();
}

const ModelPairs* ArchiveModel::PairsOf(uint64_t timeline, int64_t revision) const {
  const auto state = StatesOf(timeline).find(revision);
  if (state == StatesOf(timeline).end()) return nullptr;
  const std::optional<ModelPairs>& pairs = state->second.pairs;
  return pairs ? &*pairs : nullptr;
}

std::pair<int64_t, int64_t> ArchiveModel::RevisionsDuring(uint64_t timeline, absl::Time from,
                                                          absl::Time to) const {
  int64_t first = StatesOf(timeline).begin()->first - 1;
  int64_t last = first;
  for (const auto& [revision, state] : StatesOf(timeline)) {
    if (state.latest < from && revision == first + 1) first = revision;
    if (state.earliest <= to) last = revision;
  }
  return {first, last};
}

}  // namespace pintle::sim
