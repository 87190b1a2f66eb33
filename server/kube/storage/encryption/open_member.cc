#include "server/kube/storage/encryption/open_member.h"

#include <optional>
#include <utility>

#include "kv/hash/content_hash.h"
#include "kv/hash/kv_hash.h"
#include "server/kube/storage/store_txn.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

kv::EncodedKeyValue OpenPair(const ValueKeys& keys, kv::EncodedKeyValue pair) {
  kv::KeyValueView parsed;
  if (pair == nullptr || !kv::ParseKeyValue(*pair, parsed)) return pair;
  const absl::StatusOr<ValueKeys::Opened> opened = keys.Open(parsed.value, parsed.key);
  const std::string value =
      opened.ok() ? std::string() : SealedBecause(std::string(opened.status().message()));
  const std::string_view shown = opened.ok() ? std::string_view(opened->value) : value;
  if (shown == parsed.value) return pair;
  parsed.value = shown;
  return kv::ShareKeyValue(parsed);
}

class OpenView final : public kv::ReadView {
 public:
  OpenView(std::shared_ptr<const kv::ReadView> view, Encryption::RulesPtr rules)
      : view_(std::move(view)), rules_(std::move(rules)) {}

  absl::StatusOr<kv::RangeResult> Range(const kv::RangeRequest& request) const override {
    absl::StatusOr<kv::RangeResult> found = view_->Range(request);
    if (!found.ok() || found->kvs.empty() || request.keys_only) return found;
    const ValueKeys* const keys = rules_->For(request.range.key);
    if (keys == nullptr) return found;
    for (kv::EncodedKeyValue& pair : found->kvs) pair = OpenPair(*keys, std::move(pair));
    return found;
  }

  kv::EncodedKeyValue Record(kv::Revision revision) const override {
    kv::EncodedKeyValue record = view_->Record(revision);
    kv::KeyValueView pair;
    if (record == nullptr || !kv::ParseKeyValue(*record, pair)) return record;
    const ValueKeys* const keys = rules_->For(pair.key);
    return keys == nullptr ? record : OpenPair(*keys, record);
  }

  bool IsStaleAt(const std::string& key) const {
    const ValueKeys* const keys = rules_->For(key);
    if (keys == nullptr) return false;
    kv::RangeRequest request;
    request.range.key = key;
    const absl::StatusOr<kv::RangeResult> found = view_->Range(request);
    kv::KeyValueView pair;
    if (!found.ok() || found->kvs.empty() || !kv::ParseKeyValue(*found->kvs.front(), pair))
      return false;
    const absl::StatusOr<ValueKeys::Opened> opened = keys->Open(pair.value, pair.key);
    return opened.ok() && opened->is_stale;
  }

  int64_t revision() const override { return view_->revision(); }
  int64_t compact_revision() const override { return view_->compact_revision(); }
  kv::Sequence sequence() const override { return view_->sequence(); }
  // The façade asks for none of the next five: they have the values as they are stored.
  absl::StatusOr<kv::TxnResult> ReadOnlyTxn(const kv::TxnRequest& request) const override {
    return view_->ReadOnlyTxn(request);
  }
  absl::StatusOr<History> Events(const kv::KeyRange& range, int64_t from,
                                 size_t max_bytes) const override {
    return view_->Events(range, from, max_bytes);
  }
  ChangeList Changes(const kv::ChangeFilter& filter, int64_t from, size_t limit) const override {
    return view_->Changes(filter, from, limit);
  }
  absl::StatusOr<kv::Event> EventAt(kv::Revision revision) const override {
    return view_->EventAt(revision);
  }
  absl::StatusOr<std::unique_ptr<kv::KvHash>> StartKvHash(kv::KvHash::Span span) const override {
    return view_->StartKvHash(span);
  }
  std::unique_ptr<kv::ContentHash> StartContentHash() const override {
    return view_->StartContentHash();
  }
  void VisitSizes(std::string_view from, const VisitSize& visit) const override {
    view_->VisitSizes(from, visit);
  }
  std::vector<kv::LeaseInfo> Leases() const override { return view_->Leases(); }
  std::optional<kv::LeaseInfo> Lease(kv::LeaseId id) const override { return view_->Lease(id); }
  std::vector<std::string> LeaseKeys(kv::LeaseId id) const override { return view_->LeaseKeys(id); }
  std::vector<kv::Alarm> Alarms() const override { return view_->Alarms(); }
  const kv::auth::AuthState& auth() const override { return view_->auth(); }

 private:
  const std::shared_ptr<const kv::ReadView> view_;
  const Encryption::RulesPtr rules_;
};

class OpenSubscription final : public watch::Subscription {
 public:
  OpenSubscription(std::unique_ptr<watch::Subscription> subscription, std::string range_begin,
                   std::shared_ptr<const Encryption> encryption)
      : subscription_(std::move(subscription)),
        range_begin_(std::move(range_begin)),
        encryption_(std::move(encryption)) {}

  watch::Batch Next(size_t max_bytes) override {
    watch::Batch batch = subscription_->Next(max_bytes);
    if (batch.events.empty()) return batch;
    const Encryption::RulesPtr rules = encryption_->rules();
    const ValueKeys* const keys = rules->For(range_begin_);
    if (keys == nullptr) return batch;
    for (watch::Delivered& each : batch.events) {
      each.prev_kv = OpenPair(*keys, std::move(each.prev_kv));
      if (each.event->type == kv::EventType::kDelete) continue;
      auto event = std::make_shared<kv::Event>(*each.event);
      event->kv = OpenPair(*keys, std::move(event->kv));
      each.event = std::move(event);
    }
    return batch;
  }

  bool behind() const override { return subscription_->behind(); }
  int64_t synced_revision() const override { return subscription_->synced_revision(); }
  void StandFor(int64_t watches) override { subscription_->StandFor(watches); }

 private:
  const std::unique_ptr<watch::Subscription> subscription_;
  const std::string range_begin_;
  const std::shared_ptr<const Encryption> encryption_;
};

class OpenHub final : public watch::Hub {
 public:
  OpenHub(watch::Hub& hub, std::shared_ptr<const Encryption> encryption)
      : hub_(hub), encryption_(std::move(encryption)) {}

  std::unique_ptr<watch::Subscription> Subscribe(watch::SubscribeOptions options,
                                                 std::function<void()> wake,
                                                 int64_t& revision) override {
    std::string begin(options.range.key);
    return std::make_unique<OpenSubscription>(
        hub_.Subscribe(std::move(options), std::move(wake), revision), std::move(begin),
        encryption_);
  }
  void Publish(std::vector<kv::Event> events, int64_t revision) override {
    hub_.Publish(std::move(events), revision);
  }
  void Reset(int64_t revision) override { hub_.Reset(revision); }
  Stats stats() const override { return hub_.stats(); }

 private:
  watch::Hub& hub_;
  const std::shared_ptr<const Encryption> encryption_;
};

class OpenMember final : public replica::LocalMember {
 public:
  OpenMember(replica::LocalMember& member, std::shared_ptr<const Encryption> encryption)
      : member_(member), encryption_(std::move(encryption)), hub_(member.hub(), encryption_) {}

  void ProposeFor(const kv::auth::Caller& caller, replica::RequestKind kind, std::string_view body,
                  ProposeDone done) override {
    if (kind != replica::RequestKind::kTxn)
      return member_.ProposeFor(caller, kind, body, std::move(done));
    member_.ProposeFor(caller, kind, Sealed(std::string(body)), std::move(done));
  }
  void LinearizableRead(ReadDone done) override {
    member_.LinearizableRead([encryption = encryption_, done = std::move(done)](
                                 absl::StatusOr<std::shared_ptr<const kv::ReadView>> view) mutable {
      if (!view.ok()) return done(std::move(view));
      done(std::make_shared<const OpenView>(*std::move(view), encryption->rules()));
    });
  }
  std::shared_ptr<const kv::ReadView> view() const override {
    return std::make_shared<const OpenView>(member_.view(), encryption_->rules());
  }
  watch::Hub& hub() override { return hub_; }

  absl::Status CheckRoom(replica::RequestKind kind, std::string_view body) override {
    return member_.CheckRoom(kind, body);
  }
  bool auth_enabled() const override { return member_.auth_enabled(); }
  std::optional<std::string> UserOfToken(std::string_view token) override {
    return member_.UserOfToken(token);
  }
  replica::MemberState state() const override { return member_.state(); }
  bool Serves(replica::Access access) const override { return member_.Serves(access); }
  void WhenServing(replica::Access access, ServingDone done) override {
    member_.WhenServing(access, std::move(done));
  }
  bool in_step() const override { return member_.in_step(); }
  void Freeze(FreezeDone done) override { member_.Freeze(std::move(done)); }
  void RunInBackground(std::function<void()> work) override {
    member_.RunInBackground(std::move(work));
  }
  replica::MemberStatus status() const override { return member_.status(); }
  Identity identity() const override { return member_.identity(); }
  std::vector<replica::ClusterMember> members() const override { return member_.members(); }
  uint32_t feature_level() const override { return member_.feature_level(); }
  std::string downgrade_target() const override { return member_.downgrade_target(); }
  bool is_learner() const override { return member_.is_learner(); }
  void ChangeMembers(replica::MemberChange change, MembersDone done) override {
    member_.ChangeMembers(std::move(change), std::move(done));
  }
  void RenewLeases(std::vector<kv::LeaseId> ids, RenewDone done) override {
    member_.RenewLeases(std::move(ids), std::move(done));
  }
  void LeaseTimeToLive(kv::LeaseId id, TimeToLiveDone done) override {
    member_.LeaseTimeToLive(id, std::move(done));
  }
  void HashKv(int64_t revision, HashKvDone done) override {
    member_.HashKv(revision, std::move(done));
  }
  void HashAll(HashKvDone done) override { member_.HashAll(std::move(done)); }
  std::vector<kv::LeaseId> leases() const override { return member_.leases(); }
  int64_t min_lease_ttl_seconds() const override { return member_.min_lease_ttl_seconds(); }

 private:
  std::string Sealed(std::string txn) const {
    const Encryption::RulesPtr rules = encryption_->rules();
    return ChangeValues(std::move(txn),
                        [&](const StoreTxn::Put& put) -> std::optional<std::string> {
                          const ValueKeys* const keys = rules->For(put.key);
                          if (keys == nullptr) return std::nullopt;
                          return keys->Seal(put.value, put.key);
                        });
  }

  replica::LocalMember& member_;
  const std::shared_ptr<const Encryption> encryption_;
  OpenHub hub_;
};

}  // namespace

std::unique_ptr<replica::LocalMember> MakeOpenMember(replica::LocalMember& member,
                                                     std::shared_ptr<const Encryption> encryption) {
  return std::make_unique<OpenMember>(member, std::move(encryption));
}

bool IsStale(const kv::ReadView& view, const std::string& key) {
  const auto* const open = dynamic_cast<const OpenView*>(&view);
  return open != nullptr && open->IsStaleAt(key);
}

}  // namespace pintle::server::kube
