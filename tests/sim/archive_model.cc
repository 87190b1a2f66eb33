#include "tests/sim/archive_model.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <variant>

#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "kv/record/memory_backend.h"
#include "kv/record/record.h"
#include "raft/membership.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/membership/timeline.h"

namespace pintle::sim {
namespace {

std::unique_ptr<kv::Store> NewModelStore() {
  return kv::Store::Open(std::make_shared<kv::MemoryBackend>(), {.value_cache_bytes = 1 << 20})
      .value();
}

}  // namespace

absl::StatusOr<ModelPairs> PairsOf(const kv::ReadView& view) {
  PINTLE_ASSIGN_OR_RETURN(const kv::RangeResult all, view.Range({.range = AllKeys()}));
  ModelPairs pairs;
  for (const kv::EncodedKeyValue& encoded : all.kvs) {
    kv::KeyValueView pair;
    if (!kv::ParseKeyValue(*encoded, pair)) return absl::InternalError("a pair is malformed");
    pairs.emplace(pair.key, PairText(pair));
  }
  return pairs;
}

std::string UnrevisedStateOf(const kv::ReadView& view) {
  std::string text = absl::StrCat("auth revision ", view.auth().revision());
  for (const auto& [name, role] : view.auth().roles()) absl::StrAppend(&text, ", ", name);
  for (const auto& [name, user] : view.auth().users())
    absl::StrAppend(&text, ", ", name, "=", absl::StrJoin(user->roles, "+"));
  for (const kv::LeaseInfo& lease : view.Leases())
    absl::StrAppend(&text, ", lease", lease.id.value(), "=", lease.granted_ttl_seconds);
  return text;
}

LogPoint* History::Find(int64_t revision) const {
  const auto found = std::ranges::lower_bound(log, revision, {}, &LogPoint::revision);
  return found != log.end() && (*found)->revision == revision ? *found : nullptr;
}

History& ArchiveModel::Begin(History::Kind kind, const History* parent) {
  std::unique_ptr<kv::Store> store = NewModelStore();
  if (parent == nullptr) {
    points_.push_back(
        {.pairs = std::make_shared<ModelPairs>(),
         .unrevised = std::make_shared<std::string>(UnrevisedStateOf(*store->view()))});
  }
  LogPoint* const root = parent == nullptr ? &points_.back() : parent->log.front();
  return histories_.emplace_back(
      History{.kind = kind, .parent = parent, .log = {root}, .store = std::move(store)});
}

absl::Status ArchiveModel::NoteStart(History& history, const SimMember& machine, absl::Time now) {
  return Inherit(history, machine.member().store().sequence().value(), now);
}

absl::Status ArchiveModel::NoteApplied(History& history, std::span<const raft::Entry> entries,
                                       absl::Time now) {
  for (const raft::Entry& entry : entries) {
    const size_t index = entry.id.index.value();
    PINTLE_RETURN_IF_ERROR(Inherit(history, index - 1, now));
    if (index == history.log.size()) PINTLE_RETURN_IF_ERROR(Append(history, entry, now));
    if (history.log[index]->entry != entry)
      return absl::InternalError(absl::StrCat("two members differ at index ", index));
  }
  return absl::OkStatus();
}

absl::Status ArchiveModel::Inherit(History& history, size_t index, absl::Time now) {
  while (history.log.size() <= index) {
    const History* const parent = history.parent;
    if (parent == nullptr || parent->log.size() <= index || !parent->Has(history.end()))
      return absl::InternalError("a store has an entry that no member has applied");
    PINTLE_RETURN_IF_ERROR(Append(history, parent->log[history.log.size()]->entry, now));
  }
  return absl::OkStatus();
}

absl::Status ArchiveModel::Append(History& history, const raft::Entry& entry, absl::Time now) {
  LogPoint& previous = *history.log.back();
  LogPoint point{.entry = entry,
                 .pairs = previous.pairs,
                 .unrevised = previous.unrevised,
                 .first_applied = now};
  PINTLE_RETURN_IF_ERROR(Execute(*history.store, point));
  auto known = std::ranges::find(previous.next, entry, &LogPoint::entry);
  if (known == previous.next.end())
    known = previous.next.insert(known, &points_.emplace_back(std::move(point)));
  history.log.push_back(*known);
  return absl::OkStatus();
}

absl::Status ArchiveModel::Execute(kv::Store& store, LogPoint& point) const {
  namespace replica = server::replica;
  point.revision = store.applied_revision();
  replica::DecodedProposal proposal;
  raft::ConfChange change;  // a recovery begins in one
  const bool is_change = point.entry.kind == raft::EntryKind::kConfChange &&
                         raft::DecodeConfChange(point.entry.bytes(), change);
  if (point.entry.kind == raft::EntryKind::kNoOp ||
      !DecodeProposal(is_change ? std::string_view(change.context) : point.entry.bytes(), proposal))
    return absl::OkStatus();
  // The leader revokes an expired lease with the same bytes that a client may send later.
  const bool may_be_expiry = proposal.kind == replica::RequestKind::kLeaseRevoke &&
                             proposal.caller.origin == kv::auth::Caller::Origin::kCluster;
  if (const auto sent = sent_.find(proposal.body); sent != sent_.end() && !may_be_expiry)
    point.sent = sent->second;
  point.author = AuthorOf(proposal);
  const absl::StatusOr<kv::Command> command = DecodeCommand(proposal.kind, proposal.body);
  if (replica::TimelineStart start; proposal.kind == replica::RequestKind::kTimeline &&
                                    DecodeTimelineStart(proposal.body, start)) {
    store.RaiseRevision(replica::RaisedRevision(point.revision, start.now));
  } else if (command.ok() && !std::holds_alternative<kv::CompactRequest>(*command)) {
    point.is_write = !store.Apply(*command).events.empty();
  }
  PINTLE_RETURN_IF_ERROR(store.Write(kv::Sequence(point.index()), /*term=*/1));
  store.Publish();
  point.revision = store.applied_revision();
  if (proposal.kind != replica::RequestKind::kPut)
    point.unrevised = std::make_shared<std::string>(UnrevisedStateOf(*store.view()));
  if (!point.is_write) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(ModelPairs pairs, PairsOf(*store.view()));
  point.pairs = std::make_shared<ModelPairs>(std::move(pairs));
  return absl::OkStatus();
}

absl::Status CheckTimesAndAuthors(const History& history, int64_t after, int64_t last,
                                  const std::vector<server::replica::TimeMark>& marks,
                                  const std::vector<server::replica::Authorship>& authors) {
  for (int64_t revision = last; revision > after; --revision) {
    const auto fault = [revision](const auto&... what) {
      return absl::InternalError(absl::StrCat("revision ", revision, " ", what...));
    };
    LogPoint* const point = history.Find(revision);
    if (point == nullptr) return fault("was never written");
    if (!point->is_write) break;
    const auto mark =
        std::ranges::lower_bound(marks, revision, {}, &server::replica::TimeMark::revision);
    if (mark == marks.end() || mark->is_late) return fault("has no time");
    if (point->recorded.value_or(mark->time) != mark->time) return fault("has two times");
    point->recorded = mark->time;
    const auto author = std::ranges::find_if(authors, [&](const auto& each) {
      return each.first_revision <= revision && revision <= each.last_revision;
    });
    const std::string user = author == authors.end() ? "" : author->user;
    if (user != point->author)
      return fault("has the author '", user, "' instead of '", point->author, "'");
  }
  return absl::OkStatus();
}

}  // namespace pintle::sim
