#include "tests/sim/reference_store.h"

#include <algorithm>
#include <variant>

#include "absl/strings/str_cat.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "kv/record/memory_backend.h"
#include "kv/record/record.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/codec/proposal_codec.h"

namespace pintle::sim {
namespace {

std::string DescribePairs(const std::vector<kv::EncodedKeyValue>& pairs) {
  std::string text;
  for (const kv::EncodedKeyValue& encoded : pairs) {
    kv::KeyValueView pair;
    if (encoded == nullptr || !kv::ParseKeyValue(*encoded, pair)) continue;
    absl::StrAppend(&text, " ", std::string(pair.key), "@", pair.mod_revision, "#",
                    base::Hash64(*encoded, 0) % 1000000);
  }
  return text;
}

struct ResponseText {
  std::string operator()(const kv::RangeResult& range) const {
    return absl::StrCat("count ", range.count, range.more ? " more" : "", DescribePairs(range.kvs));
  }
  std::string operator()(const kv::PutResult& put) const {
    return absl::StrCat("put at ", put.revision, DescribePairs({put.prev_kv}));
  }
  std::string operator()(const kv::DeleteRangeResult& removal) const {
    return absl::StrCat("deleted ", removal.deleted, DescribePairs(removal.prev_kvs));
  }
  std::string operator()(const kv::TxnResult& txn) const {
    std::string text = txn.succeeded ? "succeeded" : "failed";
    for (const auto& each : txn.responses) absl::StrAppend(&text, ", ", std::visit(*this, each));
    return text;
  }
  template <typename Other>
  std::string operator()(const Other& /*without values*/) const {
    return "";
  }
};

}  // namespace

std::string Describe(const kv::RangeResult& result) { return ResponseText()(result); }
std::string Describe(const kv::CommandResult& result) { return std::visit(ResponseText(), result); }

bool ReferenceStore::Record::IsLive(int64_t compacted) const {
  return replaced_at > compacted &&
         (event.type == kv::EventType::kPut || event.revision.main >= compacted);
}

std::string ReferenceStore::Record::Name() const {
  return absl::StrCat("record ", event.revision.main, ".", event.revision.sub, " (",
                      std::string(event.key), ")");
}

ReferenceStore::ReferenceStore()
    : store_(kv::Store::Open(std::make_shared<kv::MemoryBackend>(), {.value_cache_bytes = 1 << 20})
                 .value()),
      entries_(1) {}

absl::Status ReferenceStore::Follow(const SimMember& machine) {
  const kv::Store& store = machine.member().store();
  const raft::MemoryLog& log = machine.member().replica().log();
  const uint64_t applied = store.sequence().value();
  const raft::Index committed =
      std::min(machine.member().raft_status().commit_index, log.LastIndex());
  while (last_index() < std::max(applied, committed.value())) {
    const raft::Index next(last_index() + 1);
    if (next < log.FirstIndex() || next > log.LastIndex())
      return absl::InternalError("a store has an entry that no member has committed");
    std::vector<raft::Entry> entry;
    log.Entries({next, next}, SIZE_MAX, entry);
    PINTLE_RETURN_IF_ERROR(Apply(entry.at(0)));
    PINTLE_RETURN_IF_ERROR(store_->Write(kv::Sequence(next.value()), /*term=*/1));
    store_->Publish();
  }
  Entry& expected = entries_[applied];
  if (expected.hash_chain == 0) expected.hash_chain = store.hash();
  if (store.view()->revision() == expected.revision && store.hash() == expected.hash_chain)
    return absl::OkStatus();
  return absl::InternalError(absl::StrCat("the entries up to ", applied,
                                          " had another outcome on member ", machine.place()));
}

absl::Status ReferenceStore::Apply(const raft::Entry& entry) {
  entries_.push_back({.revision = entries_.back().revision, .compacted = compacted()});
  Entry& outcome = entries_.back();
  server::replica::DecodedProposal proposal;
  if (entry.kind != raft::EntryKind::kNormal || !DecodeProposal(entry.bytes(), proposal))
    return absl::OkStatus();
  const absl::StatusOr<kv::Command> command = DecodeCommand(proposal.kind, proposal.body);
  if (!command.ok()) return absl::OkStatus();  // not for the store
  if (const auto* compaction = std::get_if<kv::CompactRequest>(&*command)) {
    outcome.compacted = std::max(outcome.compacted, compaction->revision);
    return absl::OkStatus();
  }
  const auto* alarm = std::get_if<kv::AlarmRequest>(&*command);
  if (alarm != nullptr && alarm->alarm.type == kv::AlarmType::kCorrupt)
    return absl::InternalError("unreadable blocks have raised a CORRUPT alarm");
  const kv::ApplyResult applied = store_->Apply(*command);
  outcome.response =
      applied.result.ok() ? Describe(*applied.result) : applied.result.status().ToString();
  if (!applied.result.ok()) rejected_.emplace(proposal.body, outcome.response);
  for (const kv::Event& event : applied.events) {
    outcome.revision = event.revision.main;
    const auto [newest, is_first] = newest_.try_emplace(std::string(event.key));
    if (!is_first) records_[newest->second].replaced_at = event.revision.main;
    newest->second = records_.size();
    records_.push_back({event, last_index()});
  }
  return absl::OkStatus();
}

bool ReferenceStore::HasRejected(const std::string& body, const absl::Status& error) const {
  return rejected_.contains({body, error.ToString()});
}

size_t ReferenceStore::FirstFrom(kv::Revision revision) const {
  const auto is_earlier = [&](const Record& record) { return record.event.revision < revision; };
  return std::partition_point(records_.begin(), records_.end(), is_earlier) - records_.begin();
}

std::optional<size_t> ReferenceStore::Find(std::string_view key, std::string_view value) const {
  const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
  const size_t number = id ? FirstFrom(id->revision) : records_.size();
  if (number == records_.size()) return std::nullopt;
  const kv::Event& event = records_[number].event;
  if (key != kv::RecordKey(event.revision, event.type == kv::EventType::kDelete) ||
      value != *event.kv)
    return std::nullopt;
  return number;
}

absl::Status ReferenceStore::Compare(const kv::BackendReader& content) const {
  const auto state = [&](const std::string& key) { return content.Get(key).value_or(""); };
  const int64_t revision =
      kv::ParseState(state(kv::StateKey())).value_or(kv::StoredState()).revision;
  const int64_t scheduled = kv::ParseNumber(state(kv::ScheduledCompactionKey())).value_or(-1);
  const int64_t finished = kv::ParseNumber(state(kv::FinishedCompactionKey())).value_or(-1);
  std::vector<bool> present(records_.size());
  absl::Status wrong;
  const auto note = [&](std::string_view key, std::string_view value) {
    const std::optional<size_t> number = Find(key, value);
    if (number) present[*number] = true;
    if (!number) wrong = absl::InternalError(kv::Printable(key) + " is not what was written");
    return wrong.ok();
  };
  PINTLE_RETURN_IF_ERROR(content.Scan(kv::FirstRecordKey(0), kv::kFirstStateKey, note));
  PINTLE_RETURN_IF_ERROR(wrong);
  for (size_t number = 0, end = FirstFrom({revision + 1, 0}); number < end; ++number) {
    const Record& record = records_[number];
    if (!present[number] && record.IsLive(scheduled))
      return absl::InternalError(record.Name() + " is missing without an error");
    if (present[number] && !record.IsLive(finished))
      return absl::InternalError(record.Name() + " is back after its compaction");
  }
  return absl::OkStatus();
}

}  // namespace pintle::sim
