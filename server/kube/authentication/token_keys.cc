#include "server/kube/authentication/token_keys.h"

#include <algorithm>
#include <utility>

#include "base/bounded_json.h"
#include "base/status_macros.h"
#include "server/crypto/sealed.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr char kKey[] = "/registry/pintle/service-account-keys";
constexpr absl::Duration kPublishedBefore = absl::Hours(24);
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

}  // namespace

const crypto::PublicKey* TokenKeySet::Find(std::string_view id) const {
  const auto found = std::find_if(checking.begin(), checking.end(),
                                  [&](const crypto::PublicKey& key) { return key.id == id; });
  return found == checking.end() ? nullptr : &*found;
}

absl::StatusOr<std::unique_ptr<TokenKeys>> TokenKeys::Create(const ServiceAccountOptions& options,
                                                             replica::LocalMember& member) {
  const bool from_files = !options.signing_key.empty() || !options.keys.empty();
  std::unique_ptr<TokenKeys> made(
      new TokenKeys(from_files ? std::string() : options.sealing_key, options.longest, member));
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

std::vector<TokenKeys::StoredKey> TokenKeys::Read(std::string_view sealed) const {
  std::vector<StoredKey> keys;
  const std::optional<std::string> text = crypto::Unseal(sealing_key_, kKey, sealed);
  if (!text) return keys;
  const Json parsed = base::ParseJson(*text);
  for (const Json& key : At(parsed, {"keys"}))
    keys.push_back({absl::FromUnixSeconds(IntAt(key, {"made"})), StringAt(key, {"key"})});
  return keys;
}

void TokenKeys::Refresh(absl::Time now) {
  const Result<kv::EncodedKeyValue> pair = ReadPair(*member_.view(), kKey);
  kv::KeyValueView parsed;
  if (!pair.ok() || *pair == nullptr || !kv::ParseKeyValue(**pair, parsed)) return;
  if (parsed.mod_revision == mod_revision_ && now < look_again_) return;
  mod_revision_ = parsed.mod_revision;
  look_again_ = now + absl::Minutes(10);  // a key may have come of age meanwhile
  TokenKeySet keys;
  for (const StoredKey& key : Read(parsed.value)) {  // the oldest first
    newest_ = key.made;
    if (keys.signing == nullptr || now - key.made >= kPublishedBefore)
      AddSigningKey(key.pem, keys).IgnoreError();
    absl::StatusOr<std::vector<crypto::PublicKey>> more = crypto::ReadPublicKeys(key.pem);
    if (more.ok()) AddChecking(*std::move(more), keys);
  }
  keys_ = std::make_shared<const TokenKeySet>(std::move(keys));
}

std::shared_ptr<const TokenKeySet> TokenKeys::Current(absl::Time now) {
  const std::lock_guard lock(mutex_);
  if (!sealing_key_.empty()) Refresh(now);
  return keys_;
}

bool TokenKeys::WantsRenewal(absl::Time now) {
  const std::lock_guard lock(mutex_);
  if (sealing_key_.empty()) return false;
  Refresh(now);
  return keys_->signing == nullptr || now - newest_ > kSignsFor;
}

Result<WritePlan> TokenKeys::PlanRenewal(const kv::ReadView& view, absl::Time now) const {
  KUBE_ASSIGN_OR_RETURN(const kv::EncodedKeyValue pair, ReadPair(view, kKey));
  kv::KeyValueView there;
  std::vector<StoredKey> keys;
  if (pair != nullptr && kv::ParseKeyValue(*pair, there)) {
    keys = Read(there.value);
    if (keys.empty())
      return InternalError(
          "the keys for tokens of service accounts were sealed with another keyring");
  }
  WritePlan plan;
  plan.sets_resource_version = false;
  if (!keys.empty() && now - keys.back().made <= kSignsFor) return plan;  // somebody was faster
  // Of two neighbours the older signs until the younger is published long enough.
  const auto is_over = [&](size_t i) {
    return i + 1 < keys.size() && now - keys[i + 1].made > kPublishedBefore + longest_;
  };
  Json kept = Json::array();
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!is_over(i))
      kept.push_back({{"made", absl::ToUnixSeconds(keys[i].made)}, {"key", keys[i].pem}});
  }
  kept.push_back({{"made", absl::ToUnixSeconds(now)}, {"key", crypto::NewRsaKey()}});
  plan.txn.guards.push_back({kKey, there.mod_revision});
  plan.txn.puts.push_back(
      {kKey, crypto::Seal(sealing_key_, kKey, Dump(Json({{"keys", kept}}))), kv::LeaseId()});
  return plan;
}

}  // namespace pintle::server::kube
