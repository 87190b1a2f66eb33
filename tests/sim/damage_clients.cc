#include "tests/sim/damage_clients.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "kv/errors.h"
#include "kv/hash/kv_hash.h"
#include "kv/record/memory_backend.h"
#include "tests/sim/store_checks.h"

namespace pintle::sim {

using server::replica::RequestKind;

DamageClients::DamageClients(const Settings& settings, ReferenceStore& reference, Outcome& outcome)
    : settings_(settings),
      reference_(reference),
      outcome_(outcome),
      random_(settings.seed ^ 0xdac11e),
      needs_values_(random_.Below(4) != 0) {}

void DamageClients::Call(SimMember& machine) {
  ++outcome_.calls;
  const auto view = machine.member().ServedView(server::replica::Access::kKeys);
  if (!view.ok()) return;
  machine.Wake();
  const uint64_t draw = random_.Below(200);
  if (draw < 110) return Write(machine);
  if (draw < 150) return Read(machine, **view);
  if (draw < 170) return LinearizableRead(machine);
  if (draw < 196) return PullWatch(machine);
  if (draw < 198) return Hash(machine);
  if (draw < 199) return Backup(machine);
  machine.member().Defragment([](const absl::Status&) {});
}

std::string DamageClients::DrawKey() {
  return absl::StrCat("key", 100 + random_.Below(settings_.keys));
}

// One key, or up to ten.
kv::KeyRange DamageClients::DrawRange() {
  std::string key = DrawKey();
  std::string end = random_.Below(4) == 0 ? key.substr(0, key.size() - 1) + "~" : "";
  return {std::move(key), std::move(end)};
}

int64_t DamageClients::DrawRevision(const kv::ReadView& view) {
  return static_cast<int64_t>(
      random_.Between(std::max<int64_t>(view.compact_revision(), 1), view.revision()));
}

etcdserverpb::PutRequest DamageClients::DrawPut() {
  etcdserverpb::PutRequest put;
  put.set_key(DrawKey());
  put.set_prev_kv(random_.Below(4) == 0);
  if (random_.Below(8) == 0) put.set_lease(last_lease_);
  put.set_ignore_value(needs_values_ && random_.Below(10) == 0);
  if (put.ignore_value()) return put;
  const size_t size = random_.Between(8, settings_.value_bytes);
  std::string& value = *put.mutable_value();
  const size_t incompressible = random_.Below(2) == 0 ? size : 8;
  while (value.size() < incompressible) value.push_back(static_cast<char>(random_.Next()));
  value.resize(size, '.');
  return put;
}

// Its compare usually holds.
etcdserverpb::TxnRequest DamageClients::DrawTxn() {
  etcdserverpb::TxnRequest txn;
  etcdserverpb::Compare& compare = *txn.add_compare();
  compare.set_key(DrawKey());
  const kv::RangeResult current = reference_.view()->Range({.range = {compare.key(), ""}}).value();
  kv::KeyValueView pair;
  if (!current.kvs.empty()) kv::ParseKeyValue(*current.kvs[0], pair);
  if (random_.Below(4) == 0) compare.set_result(etcdserverpb::Compare::NOT_EQUAL);
  if (needs_values_ && random_.Below(3) != 0) {
    compare.set_target(etcdserverpb::Compare::VALUE);
    compare.set_value(std::string(pair.value));
  } else {
    compare.set_target(etcdserverpb::Compare::MOD);
    compare.set_mod_revision(pair.mod_revision);
  }
  *txn.add_success()->mutable_request_put() = DrawPut();
  const etcdserverpb::PutRequest second = DrawPut();
  if (second.key() > txn.success(0).request_put().key())
    *txn.add_success()->mutable_request_put() = second;
  if (random_.Below(2) == 0) txn.add_success()->mutable_request_range()->set_key(DrawKey());
  txn.add_failure()->mutable_request_range()->set_key(compare.key());
  return txn;
}

void DamageClients::Put(SimMember& machine) {
  Propose(machine, RequestKind::kPut, DrawPut().SerializeAsString());
}

void DamageClients::Write(SimMember& machine) {
  const uint64_t draw = random_.Below(100);
  if (draw < 30) return Propose(machine, RequestKind::kTxn, DrawTxn().SerializeAsString());
  if (draw < 40) {
    const kv::KeyRange range = DrawRange();
    etcdserverpb::DeleteRangeRequest removal;
    removal.set_key(std::string(range.key));
    removal.set_range_end(std::string(range.end));
    removal.set_prev_kv(random_.Below(2) == 0);
    return Propose(machine, RequestKind::kDeleteRange, removal.SerializeAsString());
  }
  if (draw < 43) {
    etcdserverpb::LeaseGrantRequest grant;
    grant.set_id(++last_lease_);
    grant.set_ttl(random_.Below(2) == 0 ? 3 : 1000);
    return Propose(machine, RequestKind::kLeaseGrant, grant.SerializeAsString());
  }
  if (draw < 45 && settings_.compacts) {
    etcdserverpb::CompactionRequest compaction;
    compaction.set_revision(DrawRevision(*machine.member().view()));
    return machine.member().Propose(RequestKind::kCompaction, compaction.SerializeAsString(),
                                    [](const auto&) {});
  }
  Put(machine);
}

void DamageClients::Propose(SimMember& machine, RequestKind kind, const std::string& body) {
  machine.member().Propose(kind, body, [this, &machine, body](auto applied) {
    if (applied.ok() && applied->unread != nullptr) {
      if (absl::Status read = applied->unread->ReadInto(applied->result); !read.ok())
        applied = read;
    }
    if (!Responded(machine, applied.status())) return;
    if (applied.ok()) {
      acknowledged_ = std::max(acknowledged_, applied->raft_index);
      Expect(machine, "a write", Describe(applied->result),
             reference_.ResponseAt(applied->raft_index));
    } else if (!reference_.HasRejected(body, applied.status())) {
      Fail(machine, "a write wrongly returns " + applied.status().ToString());
    }
  });
  machine.Wake();
}

void DamageClients::LinearizableRead(SimMember& machine) {
  machine.member().LinearizableRead([this, &machine, floor = acknowledged_](const auto& view) {
    if (!machine.up() || !view.ok()) return;
    if ((*view)->sequence().value() < floor) Fail(machine, "a linearizable read is stale");
    Read(machine, **view);
  });
}

void DamageClients::Read(const SimMember& machine, const kv::ReadView& view) {
  kv::RangeRequest request{.range = random_.Below(20) == 0 ? AllKeys() : DrawRange()};
  if (random_.Below(3) == 0) request.revision = DrawRevision(view);
  if (random_.Below(4) == 0) request.limit = 2;
  request.keys_only = random_.Below(6) == 0;
  request.count_only = random_.Below(6) == 0;
  const absl::StatusOr<kv::RangeResult> got = view.Range(request);
  if (!Responded(machine, got.status())) return;
  if (request.revision == 0) request.revision = view.revision();
  Expect(machine, "a range", got.ok() ? Describe(*got) : got.status().ToString(),
         Describe(reference_.view()->Range(request).value()));
}

void DamageClients::PullWatch(SimMember& machine) {
  Watch& watch = watches_[machine.place()];
  if (watch.subscription == nullptr || random_.Below(8) == 0) {
    watch.range = random_.Below(2) == 0 ? AllKeys() : DrawRange();
    watch.prev_kv = random_.Below(2) == 0;
    watch.next = {DrawRevision(*machine.member().view()), 0};
    int64_t revision = 0;
    watch.subscription = machine.member().hub().Subscribe(
        {.range = watch.range, .start_revision = watch.next.main, .prev_kv = watch.prev_kv}, [] {},
        revision);
  }
  const watch::Batch batch = watch.subscription->Next(size_t{1} << 16);
  if (batch.compacted && watch.next.main >= reference_.compacted())
    Fail(machine, "a watch ends as compacted, although its history is live");
  if (!Responded(machine, batch.error) || !batch.error.ok() || batch.compacted)
    return watch.subscription.reset();
  CheckEvents(machine, watch, batch);
}

const kv::Event* DamageClients::NextEvent(const Watch& watch) const {
  const auto& records = reference_.records();
  for (size_t number = reference_.FirstFrom(watch.next); number < records.size(); ++number) {
    if (watch.range.Contains(records[number].event.key)) return &records[number].event;
  }
  return nullptr;
}

void DamageClients::CheckEvents(const SimMember& machine, Watch& watch, const watch::Batch& batch) {
  for (const watch::Delivered& got : batch.events) {
    const kv::Event* const expected = NextEvent(watch);
    const int64_t revision = got.event->revision.main;
    if (expected == nullptr || *expected->kv != *got.event->kv)
      return Fail(machine, absl::StrCat("a watch gets a wrong event at revision ", revision));
    watch.next = {revision, expected->revision.sub + 1};
    if (got.prev_kv == nullptr &&
        (!watch.prev_kv || expected->previous.main == 0 || revision <= reference_.compacted()))
      continue;
    const kv::Event& previous =
        reference_.records()[reference_.FirstFrom(expected->previous)].event;
    if (got.prev_kv == nullptr || *got.prev_kv != *previous.kv)
      return Fail(machine, absl::StrCat("a watch gets a wrong prev_kv at revision ", revision));
  }
  const kv::Event* const next = NextEvent(watch);
  if (next != nullptr && next->revision.main <= watch.subscription->synced_revision())
    Fail(machine, absl::StrCat("a watch skips revision ", next->revision.main));
}

void DamageClients::Hash(SimMember& machine) {
  if (!machine.member().Serves(server::replica::Access::kKeys)) return;
  machine.member().HashKv(/*revision=*/0, [this, &machine](const auto& got) {
    if (!Responded(machine, got.status()) || !got.ok()) return;
    const std::unique_ptr<kv::KvHash> expected =
        reference_.view()->StartKvHash({got->compact_revision, got->hash_revision}).value();
    while (!expected->done()) outcome_.violation.Update(expected->Step(size_t{1} << 20));
    Expect(machine, "HashKV", absl::StrCat(got->hash), absl::StrCat(expected->hash()));
  });
  machine.Wake();
}

void DamageClients::Backup(SimMember& machine) {
  machine.member().Freeze([this, &machine](const auto& content) {
    if (!machine.up() || !content.ok()) return;
    kv::MemoryBackend restored;
    absl::Status status = SaveAndRestore(*content, restored);
    if (!Responded(machine, status)) return;
    if (status.ok()) status = reference_.Compare(restored);
    if (!status.ok()) Fail(machine, "in a backup: " + status.ToString());
  });
}

bool DamageClients::Responded(const SimMember& machine, const absl::Status& status) {
  if (!machine.up()) return false;
  outcome_.faults["damage-requests-failed"] += absl::IsDataLoss(status);
  if (absl::IsDataLoss(status) || absl::IsUnavailable(status)) return false;
  ++outcome_.answered;
  outcome_.violation.Update(reference_.Follow(machine));
  return outcome_.violation.ok();
}

void DamageClients::Expect(const SimMember& machine, const char* request, const std::string& got,
                           const std::string& expected) {
  if (got != expected)
    Fail(machine, absl::StrCat(request, " returns [", got, "] instead of [", expected, "]"));
}

void DamageClients::Fail(const SimMember& machine, const std::string& what) {
  outcome_.violation.Update(
      absl::InternalError(absl::StrCat("member ", machine.place(), ": ", what)));
}

}  // namespace pintle::sim
