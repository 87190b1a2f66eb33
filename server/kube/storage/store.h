// Store: the API server's only way to the member. It decrypts what is read and watched, and
// encrypts what is committed.
//
// Threads: any. A callback runs exactly once, on any thread, and must only post: a request waits
// with Await (handlers/await.h), other code with ResumeOn. Errors are the member's (FromMember).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "net/io/executor.h"
#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"
#include "server/kube/storage/cache/derived_cache.h"
#include "server/kube/storage/decrypted_subscription.h"
#include "server/kube/storage/encryption/plaintext_guard.h"
#include "server/kube/storage/store_owner.h"
#include "server/kube/storage/store_txn.h"
#include "server/kube/storage/store_view.h"
#include "server/replica/author.h"
#include "server/replica/member_state.h"
#include "watch/hub.h"

namespace pintle::server::replica {
class LocalMember;
}

namespace pintle::server::kube {

class Encryption;

struct Committed {
  bool succeeded = false;  // false: a guard broke, and nothing was written
  int64_t revision = 0;
};

class Store {
 public:
  template <typename Value>
  using Callback = absl::AnyInvocable<void(absl::StatusOr<Value>)>;
  using StatusCallback = absl::AnyInvocable<void(absl::Status)>;

  // `member` outlives this. `encryption` may be null.
  Store(replica::LocalMember& member, std::shared_ptr<const Encryption> encryption,
        bool is_api_implied = false, size_t cache_bytes = DerivedCache::kDefaultBytes)
      : member_(member),
        encryption_(std::move(encryption)),
        owner_(is_api_implied),
        derived_(cache_bytes) {}

  // This member's newest view, which may be behind. StoreView::At reads the past.
  StoreView view() const;
  // A view with every write that has been acknowledged, by any member.
  void Read(Callback<StoreView> done);
  // `wake` must only post.
  std::unique_ptr<watch::Subscription> Watch(watch::SubscribeOptions options,
                                             std::function<void()> wake,
                                             OnPendingKey on_pending = OnPendingKey::kDeliver);
  // After an error it may still take effect. `done` may be null. An empty author is not recorded.
  void Commit(const StoreTxn& txn, Callback<Committed> done,
              const replica::Author& author = {.user = "system:apiserver"});

  // It lasts at least `ttl`.
  void GrantLease(absl::Duration ttl, Callback<kv::LeaseId> done);
  // With the seconds that are left; 0: it has expired.
  void RenewLease(kv::LeaseId lease, Callback<int64_t> done);
  void Compact(int64_t revision, StatusCallback done);
  void SetApiCompacts(bool compacts);
  bool compacts_early() const;
  // For reads that no request waits for. Dropped when the member stops first.
  void RunInBackground(std::function<void()> work);

  // --- Other API servers, as in StoreOwner. Commit fails on a foreign store.
  bool IsForeign() { return owner_.may_be_foreign() && owner_.IsForeign(view()); }
  // No API server has written to it yet, and the API is only implied.
  bool IsUnclaimed() { return !IsForeign() && owner_.may_be_foreign(); }
  bool LeavesUpkeep(const StoreView& seen) { return owner_.LeavesUpkeep(seen); }

  // --- What is derived from the values (served_objects.h)
  DerivedCache& derived() const { return derived_; }
  // Rises when a revision may read otherwise: with other keys, or after a repair by snapshot.
  uint64_t content_version() const;
  bool IsEncrypted(const Resource& resource) const;

  // --- KMS (encryption/kms_plugin.h)
  bool uses_kms() const;
  uint64_t arrived_keys() const;
  void WhenSeedSettled(uint64_t seed, absl::AnyInvocable<void()> post);

  // --- The member's state, as in LocalMember
  bool Serves(replica::Access access) const;
  bool serves_objects() const { return Serves(replica::Access::kObjects); }
  void WhenServing(replica::Access access, StatusCallback done);
  bool is_usable() const;
  bool in_step() const;
  bool has_leader() const;
  int64_t leader_changes() const;
  bool awaits_promotion() const;
  bool awaits_listing() const;
  bool cannot_commit() const;
  bool has_etcd_authentication() const;

 private:
  StoreView ViewOf(std::shared_ptr<const kv::ReadView> view) const;

  replica::LocalMember& member_;
  const std::shared_ptr<const Encryption> encryption_;
  PlaintextGuard plaintext_guard_;
  StoreOwner owner_;
  mutable DerivedCache derived_;
};

// A callback for any thread, which passes its value to `next` on the executor's.
template <typename Next>
auto ResumeOn(net::Executor& executor, Next next) {
  return [home = executor.Share(), next = std::move(next)](auto value) mutable {
    home->Post(
        [next = std::move(next), value = std::move(value)]() mutable { next(std::move(value)); });
  };
}

}  // namespace pintle::server::kube
