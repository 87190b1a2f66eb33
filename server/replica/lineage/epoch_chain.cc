#include "server/replica/lineage/epoch_chain.h"

#include <algorithm>

#include "base/check.h"
#include "proto/parse.h"
#include "proto/pintle/state.pb.h"

namespace pintle::server::replica {
namespace {

// A backup or a peer may hold anything, and sums of these must not overflow.
constexpr uint64_t kMaxEpochField = uint64_t{1} << 62;

bool IsValidPosition(const Position& position) {
  return position.index <= kMaxEpochField &&
         static_cast<uint64_t>(position.revision) <= kMaxEpochField;
}

// `common` is in both chains.
Relation RelationIn(const Epoch& common, const EpochChain& a, const EpochChain& b) {
  const Position a_end = a.EndOf(common);
  const Position b_end = b.EndOf(common);
  const bool a_has_more = common.number < a.epochs.back().number || !a_end.IsWithin(b_end);
  const bool b_has_more = common.number < b.epochs.back().number || !b_end.IsWithin(a_end);
  using Kind = Relation::Kind;
  const Kind kind = a_has_more ? (b_has_more ? Kind::kFork : Kind::kExtension)
                               : (b_has_more ? Kind::kPrefix : Kind::kSame);
  return {kind,
          common.number,
          {std::min(a_end.index, b_end.index), std::min(a_end.revision, b_end.revision)}};
}

}  // namespace

const Epoch* EpochChain::Find(uint64_t number) const {
  if (empty() || number < epochs.front().number || number > epochs.back().number) return nullptr;
  return &epochs[number - epochs.front().number];
}

Position EpochChain::EndOf(const Epoch& epoch) const {
  PINTLE_CHECK(Find(epoch.number) != nullptr, "the epoch is one of this chain");
  const Epoch* const next = Find(epoch.number + 1);
  return next == nullptr ? end : next->parent_end;
}

void EpochChain::Begin(Epoch epoch) {
  PINTLE_CHECK(epoch.id != 0, "an epoch has an ID");
  PINTLE_CHECK(epoch.start.revision >= end.revision, "revisions never fall");
  epoch.number = empty() ? 1 : epochs.back().number + 1;
  epoch.parent_end = end;
  end = epoch.start;
  if (epochs.size() == kMaxEpochs) epochs.erase(epochs.begin());
  epochs.push_back(epoch);
}

EpochChain EpochChain::Until(uint64_t number, Position position) const {
  const Epoch* const last = Find(number);
  if (last == nullptr) return {};
  return {{epochs.data(), last + 1}, position};
}

EpochChain EpochChain::UntilRevision(int64_t revision) const {
  const auto epoch = std::ranges::find_if(
      epochs, [&](const Epoch& each) { return revision <= EndOf(each).revision; });
  if (epoch == epochs.end()) return *this;
  if (revision < epoch->start.revision) return {};
  return Until(epoch->number, {epoch->start.index, revision});
}

Relation Compare(const EpochChain& a, const EpochChain& b) {
  if (a.empty() || b.empty()) return {};
  uint64_t number = std::min(a.epochs.back().number, b.epochs.back().number);
  if (a.Find(number) == nullptr || b.Find(number) == nullptr) return {};
  for (; a.Find(number) != nullptr && b.Find(number) != nullptr; --number) {
    if (a.Find(number)->id == b.Find(number)->id) return RelationIn(*a.Find(number), a, b);
  }
  return {.kind = Relation::Kind::kFork};
}

Relation Compare(uint64_t number, uint64_t id, Position end, const EpochChain& b) {
  if (id == 0) return {};
  return Compare({.epochs = {{.id = id, .number = number}}, .end = end}, b);
}

int64_t WritesAfter(const Relation& relation, const EpochChain& chain) {
  int64_t writes = 0;
  for (const Epoch& epoch : chain.epochs) {
    if (epoch.number < relation.common_epoch) continue;
    const bool is_common = epoch.number == relation.common_epoch;
    writes +=
        chain.EndOf(epoch).revision - (is_common ? relation.common.revision : epoch.start.revision);
  }
  return writes;
}

void ToProto(const EpochChain& chain, pintlepb::EpochChain& message) {
  if (chain.empty()) return;
  message.set_first_number(chain.epochs.front().number);
  message.set_index(chain.end.index);
  message.set_revision(chain.end.revision);
  for (const Epoch& epoch : chain.epochs) {
    pintlepb::EpochChain::Epoch& added = *message.add_epochs();
    added.set_id(epoch.id);
    added.set_reason(static_cast<uint32_t>(epoch.reason));
    added.set_term(epoch.term);
    added.set_parent_index(epoch.parent_end.index);
    added.set_parent_revision(epoch.parent_end.revision);
    if (epoch.start.index != epoch.parent_end.index + 1) added.set_first_index(epoch.start.index);
    added.set_skipped_revisions(epoch.start.revision - epoch.parent_end.revision);
    added.set_began_unix_ms(absl::ToUnixMillis(epoch.began));
  }
}

bool FromProto(const pintlepb::EpochChain& message, EpochChain& chain) {
  chain = {};
  if (message.epochs().empty()) return true;
  if (static_cast<size_t>(message.epochs_size()) > EpochChain::kMaxEpochs ||
      message.first_number() == 0 || message.first_number() > kMaxEpochField)
    return false;
  int64_t reached = 0;
  for (const pintlepb::EpochChain::Epoch& each : message.epochs()) {
    const Position parent_end{each.parent_index(), each.parent_revision()};
    if (each.id() == 0 || each.reason() > static_cast<uint32_t>(Epoch::Reason::kRestore) ||
        !IsValidPosition(parent_end) || parent_end.revision < reached ||
        each.skipped_revisions() >= kMaxEpochField)
      return false;
    reached = parent_end.revision + static_cast<int64_t>(each.skipped_revisions());
    chain.epochs.push_back(
        {.id = each.id(),
         .number = message.first_number() + chain.epochs.size(),
         .reason = static_cast<Epoch::Reason>(each.reason()),
         .term = each.term(),
         .parent_end = parent_end,
         .start = {each.first_index() != 0 ? each.first_index() : parent_end.index + 1, reached},
         .began = absl::FromUnixMillis(each.began_unix_ms())});
  }
  chain.end = {message.index(), message.revision()};
  return IsValidPosition(chain.end) && chain.epochs.back().start.IsWithin(chain.end);
}

std::string EncodeEpochChain(const EpochChain& chain) {
  pintlepb::EpochChain message;
  ToProto(chain, message);
  return message.SerializeAsString();
}

bool DecodeEpochChain(std::string_view bytes, EpochChain& chain) {
  pintlepb::EpochChain message;
  return proto::Parse(bytes, message) && FromProto(message, chain);
}

}  // namespace pintle::server::replica
