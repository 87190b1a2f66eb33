// TokenKeys: with which keys tokens of service accounts are signed and checked.
//
// They come from the operator's files, or the cluster makes them itself: then they lie in the
// store, sealed with a key that only the members have (docs/formats/service-account-keys.md), and
// are renewed without an outage: a new key is published a day before tokens are signed with it, and
// an old one is believed until the last of its tokens has ended.
//
// Owner: ServiceAccountTokens. Threads: any.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/crypto/public_keys.h"
#include "server/kube/authentication/options.h"
#include "server/kube/storage/write_plan.h"

namespace pintle::server::kube {

class Store;
class StoreView;

struct TokenKeySet {
  std::shared_ptr<const crypto::Signatures> signing;  // null: no tokens are issued here
  std::string signing_id;
  std::vector<crypto::PublicKey> checking;

  const crypto::PublicKey* Find(std::string_view id) const;
};

class TokenKeys {
 public:
  // INVALID_ARGUMENT: a key that is none. `store` outlives this.
  static absl::StatusOr<std::unique_ptr<TokenKeys>> Create(const ServiceAccountOptions& options,
                                                           Store& store);

  // As this member has applied them.
  std::shared_ptr<const TokenKeySet> Current(absl::Time now);
  bool are_generated() const { return are_generated_; }
  // Whether the store lacks a key, or one that is young enough.
  bool WantsRenewal(absl::Time now);
  // The revision at which the last finished rotation switched to the new keys; 0 without one.
  Result<int64_t> RotationRevision(const StoreView& view) const;
  // Whether a rotation has begun, and the current sealing key has no record yet. It needs one,
  // since that record's revision dates the switch. Unseals nothing while the records are unchanged.
  bool LacksRecordOfRotation(const StoreView& view);
  // Makes the key for that record, once. It can take a second, so it belongs on a worker.
  void GenerateFirstKey();
  bool has_first_key() const { return has_first_key_.load(std::memory_order_acquire); }
  // Creates that record. Nothing if it is not lacking, or before GenerateFirstKey.
  Result<WritePlan> PlanRecordOfRotation(const StoreView& view, absl::Time now);
  // Adds a key to those in the store, and drops what no token can need any more.
  Result<WritePlan> PlanRenewal(const StoreView& view, absl::Time now) const;

 private:
  TokenKeys(const ServiceAccountOptions& options, bool are_generated, Store& store)
      : sealing_keys_(options.sealing_keys),
        are_generated_(are_generated),
        longest_(options.longest),
        store_(store) {}

  void Refresh(absl::Time now);  // under the lock

  const std::vector<std::string> sealing_keys_;  // empty: there is no keyring
  const bool are_generated_;      // false: the records only date the keyring's rotations
  const absl::Duration longest_;  // that a token lives
  Store& store_;
  // PlanRecordOfRotation is repeated until its write succeeds, always with this key.
  std::string first_key_;
  std::once_flag first_key_once_;
  std::atomic<bool> has_first_key_ = false;

  std::mutex mutex_;  // guards the rest
  // Of the current sealing key's two possible records, when it last lacked none.
  std::optional<std::pair<int64_t, int64_t>> settled_mod_revisions_;
  std::shared_ptr<const TokenKeySet> keys_ = std::make_shared<const TokenKeySet>();
  std::vector<int64_t> mod_revisions_;  // of the records that `keys_` were read from
  absl::Time newest_ = absl::InfinitePast();
  absl::Time look_again_ = absl::InfinitePast();
};

}  // namespace pintle::server::kube
