// ServiceAccountTokens: issues the tokens that pods and controllers show, and says whose one is.
//
// A token is good as long as its signature and its times are, its account is there, and so is the
// object that it is bound to (a pod, a secret, a node). What was checked once is remembered with
// the revisions that it rests on, so that a request costs two look-ups and no arithmetic of
// signatures. Owner: KubeFace. Threads: any; `done` is called on the executor that is given.
#pragma once

#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "server/kube/authentication/authenticator.h"
#include "server/kube/authentication/jwt.h"
#include "server/kube/authentication/options.h"
#include "server/kube/authentication/token_keys.h"
#include "server/kube/storage/store.h"

namespace pintle::server::kube {

class ServiceAccountTokens {
 public:
  static absl::StatusOr<std::unique_ptr<ServiceAccountTokens>> Create(
      ServiceAccountOptions options, Store& store, std::function<absl::Time()> now);

  const ServiceAccountOptions& options() const { return options_; }
  const std::string& issuer() const { return options_.issuers.front(); }
  // That mean this server.
  std::vector<std::string> own_audiences() const;
  TokenKeys& keys() { return *keys_; }

  // The Secrets whose tokens have been used since the last call, and whose label does not say so.
  std::set<std::string> TakeUsedSecrets();
  bool HasUsedSecrets();

  // Whether it is this one's to judge, by what the token says of its issuer.
  bool Concerns(const Jwt& token) const;
  // Whether it has judged this token before, so that it need not be parsed for that.
  bool Remembers(const std::string& token);
  // 401 for one that is not good, or for nobody of `audiences`.
  void Verify(std::string token, std::vector<std::string> audiences, net::Executor& executor,
              Authenticator::TokenDone done);

 private:
  // An object that has to be there, with this uid.
  struct Needed {
    std::string key;  // in the store
    std::string uid;
    int64_t mod_revision = 0;    // at which it was the right one
    std::string token_digest{};  // set: instead of the uid, it is a Secret that holds this token
    absl::CivilDay last_used{};  // by that Secret's label
    bool lists_secret = false;   // it is the ServiceAccount, and lists that Secret
  };
  struct Checked {
    UserPtr user;
    std::vector<std::string> audiences;
    absl::Time ends;
    std::vector<Needed> needed;
  };
  using CheckedPtr = std::shared_ptr<const Checked>;

  ServiceAccountTokens(ServiceAccountOptions options, std::unique_ptr<TokenKeys> keys, Store& store,
                       std::function<absl::Time()> now)
      : options_(std::move(options)), keys_(std::move(keys)), store_(store), now_(std::move(now)) {}

  Result<Authenticator::TokenOwner> VerifyNow(const std::string& token,
                                              const std::vector<std::string>& audiences);
  Result<Checked> Check(const std::string& token) const;
  Result<Checked> CheckSecretToken(const Jwt& token, const std::string& text) const;
  Result<Done> CheckNeeded(std::vector<Needed>& needed);
  void NoteUse(const Needed& secret);
  void Remember(const std::string& token, Checked checked);

  const ServiceAccountOptions options_;
  const std::unique_ptr<TokenKeys> keys_;
  std::vector<crypto::PublicKey> secret_token_keys_;
  Store& store_;
  const std::function<absl::Time()> now_;
  std::mutex mutex_;  // guards the rest
  std::unordered_map<std::string, CheckedPtr> checked_;
  std::set<std::string> used_secrets_;  // by key
};

// kube-controller-manager invalidates, and later deletes, generated tokens whose label is old.
inline constexpr char kLastUsedLabel[] = "kubernetes.io/legacy-token-last-used";

// What a new token is for.
struct TokenWish {
  std::string name_space, account, account_uid;
  std::vector<std::string> audiences;
  absl::Duration lifetime;
  Json bound = nullptr;  // {"pod": {"name": …, "uid": …}, "node": …}
  // Nonzero: the token is valid for this long, though its holder is told `lifetime`.
  absl::Duration extended = absl::ZeroDuration();
};
struct IssuedToken {
  std::string text;
  absl::Time ends;
  std::string id{};
};
absl::StatusOr<IssuedToken> IssueToken(const TokenKeySet& keys, const std::string& issuer,
                                       const TokenWish& wish, absl::Time now);

}  // namespace pintle::server::kube
