#include "server/kube/authentication/token_keys.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/crypto/digest.h"
#include "base/crypto/sealed.h"
#include "base/status_macros.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/storage/store.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr char kFirstRecord[] = "/registry/pintle/service-account-keys";
constexpr absl::Duration kPublishedBefore = absl::Hours(24);
constexpr absl::Duration kKeysCachedFor = absl::Minutes(10);
constexpr absl::Duration kSignsFor = absl::Hours(24 * 90);

absl::StatusOr<std::shared_ptr<const crypto::Signatures>> SigningKey(const std::string& pem,
                                                                     std::string_view method) {
  PINTLE_ASSIGN_OR_RETURN(auto signatures, crypto::Signatures::Make(method, pem, {}));
  return std::shared_ptr<const crypto::Signatures>(std::move(signatures));
}

absl::Status AddSigningKey(const std::string& pem, TokenKeySet& keys) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<crypto::PublicKey> own, crypto::ReadPublicKeys(pem));
  PINTLE_ASSIGN_OR_RETURN(keys.signing, SigningKey(pem, own.front().checks->name()));
  keys.signing_id = own.front().id;
  return absl::OkStatus();
}

void AddChecking(std::vector<crypto::PublicKey> more, TokenKeySet& keys) {
  for (crypto::PublicKey& key : more) {
    if (keys.Find(key.id) == nullptr) keys.checking.push_back(std::move(key));
  }
}

// The stored signing keys of one sealing key.
struct Record {
  std::string name;
  int64_t mod_revision = 0;  // 0: absent
  int64_t create_revision = 0;
  std::optional<std::string> text{};
};

Result<Record> ReadRecordAt(const StoreView& view, const std::string& name,
                            const std::string& sealing_key) {
  KUBE_ASSIGN_OR_RETURN(const StoredPair pair, ReadPair(view, name));
  if (!pair) return Record{name};
  return Record{name, pair.mod_revision, pair.create_revision,
                crypto::Unseal(sealing_key, name, pair.value)};
}

std::string OwnRecordName(const std::string& sealing_key) {
  return StrCat(kFirstRecord, "-",
                absl::BytesToHexString(crypto::Sha256(sealing_key).substr(0, 8)));
}

// A cluster's first sealing key uses the name that earlier releases know. Later ones get records of
// their own, so that the holder of an old keyring never learns a new signing key.
Result<Record> ReadRecord(const StoreView& view, const std::string& sealing_key) {
  KUBE_ASSIGN_OR_RETURN(Record own, ReadRecordAt(view, OwnRecordName(sealing_key), sealing_key));
  if (own.mod_revision != 0) return own;
  KUBE_ASSIGN_OR_RETURN(Record first, ReadRecordAt(view, kFirstRecord, sealing_key));
  if (first.mod_revision == 0 || first.text) return first;
  return own;
}

struct StoredKey {
  absl::Time made;
  std::string pem;
};

// The oldest first.
std::vector<StoredKey> KeysOf(const Record& record) {
  std::vector<StoredKey> keys;
  if (!record.text) return keys;
  const Json parsed = ParseJsonText(*record.text);
  for (const Json& key : At(parsed, {"keys"}))
    keys.push_back({absl::FromUnixSeconds(IntAt(key, {"made"})), StringAt(key, {"key"})});
  return keys;
}

WritePlan PlanRecord(const Record& record, const std::string& sealing_key, Json keys,
                     const StoredKey& added) {
  keys.push_back({{"made", absl::ToUnixSeconds(added.made)}, {"key", added.pem}});
  WritePlan plan;
  plan.txn.guards.push_back({record.name, record.mod_revision});
  plan.txn.puts.push_back({record.name,
                           crypto::Seal(sealing_key, record.name, Dump(Json({{"keys", keys}}))),
                           kv::LeaseId()});
  return plan;
}

}  // namespace

const crypto::PublicKey* TokenKeySet::Find(std::string_view id) const {
  const auto found = std::find_if(checking.begin(), checking.end(),
                                  [&](const crypto::PublicKey& key) { return key.id == id; });
  return found == checking.end() ? nullptr : &*found;
}

absl::StatusOr<std::unique_ptr<TokenKeys>> TokenKeys::Create(const ServiceAccountOptions& options,
                                                             Store& store) {
  const bool from_files = !options.signing_key.empty() || !options.keys.empty();
  std::unique_ptr<TokenKeys> made(
      new TokenKeys(options, !from_files && !options.sealing_keys.empty(), store));
  if (!from_files) return made;
  TokenKeySet keys;
  std::vector<std::string> texts = options.keys;
  if (!options.signing_key.empty()) {
    PINTLE_RETURN_IF_ERROR(AddSigningKey(options.signing_key, keys));
    texts.push_back(options.signing_key);
  }
  for (const std::string& pem : texts) {
    PINTLE_ASSIGN_OR_RETURN(std::vector<crypto::PublicKey> more, crypto::ReadPublicKeys(pem));
    AddChecking(std::move(more), keys);
  }
  made->keys_ = std::make_shared<const TokenKeySet>(std::move(keys));
  return made;
}

void TokenKeys::Refresh(absl::Time now) {
  const StoreView view = store_.view();
  std::vector<Record> records;
  std::vector<int64_t> mod_revisions;
  for (const std::string& sealing_key : sealing_keys_) {
    Result<Record> record = ReadRecord(view, sealing_key);
    if (!record.ok()) return;
    mod_revisions.push_back(record->mod_revision);
    records.push_back(*std::move(record));
  }
  if (mod_revisions == mod_revisions_ && now < look_again_ && look_again_ - now <= kKeysCachedFor)
    return;
  mod_revisions_ = std::move(mod_revisions);
  look_again_ = now + kKeysCachedFor;  // a key may have come of age meanwhile
  TokenKeySet keys;
  for (const StoredKey& key : KeysOf(records.front())) {
    newest_ = key.made;
    if (keys.signing == nullptr || now - key.made >= kPublishedBefore)
      AddSigningKey(key.pem, keys).IgnoreError();
  }
  for (const Record& record : records) {
    for (const StoredKey& key : KeysOf(record)) {
      absl::StatusOr<std::vector<crypto::PublicKey>> more = crypto::ReadPublicKeys(key.pem);
      if (more.ok()) AddChecking(*std::move(more), keys);
    }
  }
  keys_ = std::make_shared<const TokenKeySet>(std::move(keys));
}

std::shared_ptr<const TokenKeySet> TokenKeys::Current(absl::Time now) {
  const std::lock_guard lock(mutex_);
  if (are_generated_) Refresh(now);
  return keys_;
}

bool TokenKeys::WantsRenewal(absl::Time now) {
  const std::lock_guard lock(mutex_);
  if (!are_generated_) return false;
  Refresh(now);
  return keys_->signing == nullptr || now - newest_ > kSignsFor;
}

Result<int64_t> TokenKeys::RotationRevision(const StoreView& view) const {
  // A rotation's new key has no record until a member has switched to it.
  int64_t oldest = 0;
  for (const std::string& sealing_key : sealing_keys_) {
    KUBE_ASSIGN_OR_RETURN(const Record record, ReadRecord(view, sealing_key));
    if (record.name == kFirstRecord) return int64_t{0};
    if (record.create_revision != 0 && (oldest == 0 || record.create_revision < oldest))
      oldest = record.create_revision;
  }
  return oldest;
}

bool TokenKeys::LacksRecordOfRotation(const StoreView& view) {
  if (sealing_keys_.empty()) return false;
  const std::pair mod_revisions(ModRevisionOfKey(view, OwnRecordName(sealing_keys_.front())),
                                ModRevisionOfKey(view, kFirstRecord));
  {
    const std::lock_guard lock(mutex_);
    if (settled_mod_revisions_ == mod_revisions) return false;
  }
  const Result<Record> record = ReadRecord(view, sealing_keys_.front());
  if (!record.ok()) return false;  // the next call reads it again
  const bool has_begun = sealing_keys_.size() > 1 || record->name != kFirstRecord;
  if (has_begun && record->mod_revision == 0) return true;
  const std::lock_guard lock(mutex_);
  settled_mod_revisions_ = mod_revisions;
  return false;
}

void TokenKeys::GenerateFirstKey() {
  std::call_once(first_key_once_, [this] { first_key_ = crypto::NewRsaKey(); });
  has_first_key_.store(true, std::memory_order_release);
}

Result<WritePlan> TokenKeys::PlanRecordOfRotation(const StoreView& view, absl::Time now) {
  if (!has_first_key() || !LacksRecordOfRotation(view)) return WritePlan();
  KUBE_ASSIGN_OR_RETURN(const Record record, ReadRecord(view, sealing_keys_.front()));
  return PlanRecord(record, sealing_keys_.front(), Json::array(), {now, first_key_});
}

Result<WritePlan> TokenKeys::PlanRenewal(const StoreView& view, absl::Time now) const {
  const std::string& sealing_key = sealing_keys_.front();
  KUBE_ASSIGN_OR_RETURN(const Record record, ReadRecord(view, sealing_key));
  const std::vector<StoredKey> keys = KeysOf(record);
  if (record.mod_revision != 0 && keys.empty()) {
    return InternalError(StrCat("the signing keys at ", record.name,
                                " are corrupt; delete them with etcdctl to generate new ones"));
  }
  // Somebody was faster.
  if (!keys.empty() && now - keys.back().made <= kSignsFor) return WritePlan();
  // Of two neighbours the older signs until the younger is published long enough. This goes
  // by the previous renewal's time, so that one clock that is ahead drops no key that is in use.
  const auto is_over = [&](size_t i) {
    return i + 1 < keys.size() && keys.back().made - keys[i + 1].made > kPublishedBefore + longest_;
  };
  Json kept = Json::array();
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!is_over(i))
      kept.push_back({{"made", absl::ToUnixSeconds(keys[i].made)}, {"key", keys[i].pem}});
  }
  return PlanRecord(record, sealing_key, std::move(kept), {now, crypto::NewRsaKey()});
}

}  // namespace pintle::server::kube
