#include "server/kube/storage/store.h"

#include <algorithm>
#include <string>
#include <variant>

#include "base/status_macros.h"
#include "object/stored_value.h"
#include "server/kube/meta/random.h"
#include "server/kube/storage/encryption/encryption.h"
#include "server/kube/storage/encryption/sealed.h"
#include "server/replica/feature_level.h"
#include "server/replica/local_member.h"

namespace pintle::server::kube {
namespace {

absl::StatusOr<std::string> EncodeEncrypted(const StoreTxn& txn, std::string_view author,
                                            const EncryptionRules& rules) {
  const auto is_encrypted = [&](const StoreTxn::Put& put) { return rules.For(put.key) != nullptr; };
  if (std::ranges::none_of(txn.puts, is_encrypted)) return EncodeTxn(txn, author);
  StoreTxn encrypted = txn;
  for (StoreTxn::Put& put : encrypted.puts) {
    const ValueKeys* const keys = rules.For(put.key);
    if (keys == nullptr) continue;
    if (IsSealed(put.value))  // the stand-in for a value that could not be decrypted
      return absl::FailedPreconditionError(std::string(WhySealed(put.value)));
    PINTLE_ASSIGN_OR_RETURN(put.value, keys->Seal(put.value, put.key));
  }
  return EncodeTxn(encrypted, author);
}

}  // namespace

StoreView Store::ViewOf(std::shared_ptr<const kv::ReadView> view) const {
  if (encryption_ == nullptr) return {std::move(view), nullptr};
  const uint64_t version = content_version();  // first, so that it is not newer than the rules
  return {std::move(view), encryption_->rules(), &derived_, version};
}

StoreView Store::view() const { return ViewOf(member_.view()); }

void Store::Read(Callback<StoreView> done) {
  member_.LinearizableRead([this, done = std::move(done)](const auto& view) mutable {
    if (!view.ok()) return done(view.status());
    done(ViewOf(*view));
  });
}

std::unique_ptr<watch::Subscription> Store::Watch(watch::SubscribeOptions options,
                                                  std::function<void()> wake,
                                                  OnPendingKey on_pending) {
  int64_t revision = 0;
  if (encryption_ == nullptr)
    return member_.hub().Subscribe(std::move(options), std::move(wake), revision);
  return SubscribeDecrypted(*this, member_.hub(), std::move(options), std::move(wake), encryption_,
                            on_pending);
}

void Store::Commit(const StoreTxn& txn, Callback<Committed> done, const replica::Author& author) {
  if (done == nullptr) done = [](const absl::StatusOr<Committed>&) {};
  if (IsForeign()) return done(absl::UnavailableError(kForeignStoreMessage));
  const Encryption::RulesPtr rules = encryption_ == nullptr ? nullptr : encryption_->rules();
  for (const StoreTxn::Put& put : txn.puts) {
    if (rules != nullptr && rules->For(put.key) != nullptr) continue;
    const absl::Status allowed = plaintext_guard_.Check(put.key, [this] { return member_.view(); });
    if (!allowed.ok()) return done(allowed);
  }
  // A write without a user is the server's own, and gets no note.
  const std::string note = replica::EncodeAuthor(author.user.empty() ? replica::Author() : author);
  const absl::StatusOr<std::string> encoded =
      rules == nullptr ? EncodeTxn(txn, note) : EncodeEncrypted(txn, note, *rules);
  if (!encoded.ok()) return done(encoded.status());
  auto respond = [done = std::move(done)](const absl::StatusOr<replica::Applied>& applied) mutable {
    if (!applied.ok()) return done(applied.status());
    const auto* result = std::get_if<kv::TxnResult>(&applied->result);
    if (result == nullptr)
      return done(absl::InternalError("unexpected response type for a transaction"));
    done(Committed{result->succeeded, result->revision});
  };
  if (rules == nullptr)
    return member_.Propose(replica::RequestKind::kTxn, *encoded, std::move(respond));
  const bool is_terminating = std::ranges::any_of(
      txn.puts, [](const StoreTxn::Put& put) { return IsTerminatingValue(put.value) == true; });
  member_.ProposeEncrypted(*encoded, is_terminating, std::move(respond));
}

void Store::GrantLease(absl::Duration ttl, Callback<kv::LeaseId> done) {
  const kv::LeaseId id(RandomPositive());
  const int64_t seconds = std::max(absl::ToInt64Seconds(absl::Ceil(ttl, absl::Seconds(1))),
                                   member_.min_lease_ttl_seconds());
  member_.Propose(replica::RequestKind::kLeaseGrant, EncodeLeaseGrant(id, seconds),
                  [id, done = std::move(done)](const auto& applied) mutable {
                    if (!applied.ok()) return done(applied.status());
                    done(id);
                  });
}

void Store::RenewLease(kv::LeaseId lease, Callback<int64_t> done) {
  member_.LeaseKeepAlive(lease, std::move(done));
}

void Store::Compact(int64_t revision, StatusCallback done) {
  member_.Propose(
      replica::RequestKind::kCompaction, EncodeCompaction(revision),
      [done = std::move(done)](const auto& applied) mutable { done(applied.status()); });
}

void Store::SetApiCompacts(bool compacts) { member_.SetApiCompacts(compacts); }

bool Store::compacts_early() const { return member_.compacts_early(); }

void Store::RunInBackground(std::function<void()> work) {
  member_.RunInBackground(std::move(work));
}

uint64_t Store::content_version() const {
  return member_.hub().resets() + (encryption_ == nullptr ? 0 : encryption_->version());
}

bool Store::IsEncrypted(const Resource& resource) const {
  return encryption_ != nullptr &&
         encryption_->rules()->For(resource.storage_prefix + "/") != nullptr;
}

bool Store::uses_kms() const {
  return encryption_ != nullptr && !encryption_->rules()->kms_plugins().empty();
}

uint64_t Store::arrived_keys() const {
  return encryption_ == nullptr ? 0 : encryption_->kms().arrived_seeds();
}

void Store::WhenSeedSettled(uint64_t seed, absl::AnyInvocable<void()> post) {
  encryption_ == nullptr ? post() : encryption_->kms().WhenSettled(std::move(post), seed);
}

bool Store::Serves(replica::Access access) const { return member_.Serves(access); }

void Store::WhenServing(replica::Access access, StatusCallback done) {
  member_.WhenServing(access, std::move(done));
}

bool Store::is_usable() const { return member_.store_usable(); }
bool Store::in_step() const { return member_.in_step(); }
bool Store::has_leader() const { return member_.has_leader(); }
int64_t Store::leader_changes() const { return member_.status().leader_changes; }
bool Store::has_etcd_authentication() const { return member_.auth_enabled(); }

bool Store::cannot_commit() const { return member_.cannot_commit(); }

bool Store::awaits_listing() const { return member_.awaits_listing(); }

bool Store::awaits_promotion() const {
  const uint64_t id = member_.identity().member_id;
  return std::ranges::any_of(member_.members(), [id](const replica::ClusterMember& each) {
    return each.id == id && each.promotes_itself;
  });
}

}  // namespace pintle::server::kube
