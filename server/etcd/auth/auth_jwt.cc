#include "server/etcd/auth/auth_jwt.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/crypto/digest.h"
#include "base/crypto/signed_token.h"
#include "base/human_units.h"
#include "base/mutex.h"
#include "base/small_file.h"
#include "base/status_macros.h"

namespace pintle::server::etcd {
namespace {

using nlohmann::json;
using Options = std::map<std::string, std::string, std::less<>>;

constexpr absl::Duration kDefaultTtl = absl::Minutes(5);

absl::Status BadFlag(const std::string& why) {
  return absl::InvalidArgumentError(absl::StrCat("--auth-token: ", why));
}

absl::StatusOr<Options> ParseOptions(const std::string& flag) {
  Options options;
  const std::vector<std::string> parts = absl::StrSplit(flag, ',');
  for (size_t i = 1; i < parts.size(); ++i) {
    const std::vector<std::string> pair = absl::StrSplit(parts[i], '=');
    if (pair.size() != 2)
      return BadFlag(absl::StrCat("\"", parts[i], "\" is not of the form name=value"));
    if (!options.emplace(pair[0], pair[1]).second) {
      return BadFlag(absl::StrCat(pair[0], " is specified twice"));
    }
  }
  return options;
}

// Empty: the option is not there.
absl::StatusOr<std::string> FileOf(const Options& options, const std::string& name) {
  const auto option = options.find(name);
  if (option == options.end() || option->second.empty()) return std::string();
  std::string bytes = base::ReadSmallFile(option->second).value_or("");
  if (bytes.empty()) return BadFlag(absl::StrCat("cannot read ", name, " ", option->second));
  return bytes;
}

class SignedTokens final : public Jwt {
 public:
  SignedTokens(std::unique_ptr<crypto::Signatures> signatures, absl::Duration time_to_live)
      : signatures_(std::move(signatures)), time_to_live_(time_to_live) {}

  absl::StatusOr<std::string> Issue(std::string_view user, uint64_t auth_revision,
                                    absl::Time now) const override {
    if (!signatures_->can_sign()) {
      return absl::UnknownError("auth: token signing attempted with verify-only key");
    }
    const json claims = {{"exp", absl::ToUnixSeconds(now + time_to_live_)},
                         {"revision", auth_revision},
                         {"username", std::string(user)}};
    // A name need not be UTF-8: what is not is replaced, and fits no user then.
    return crypto::SignToken(*signatures_, {}, claims);
  }

  std::optional<kv::auth::Caller> Verify(std::string_view token, absl::Time now) const override {
    const auto parsed = crypto::SignedToken::Parse(token);
    if (!parsed || !IsSigned(token, *parsed) || !parsed->IsGoodAt(now)) return std::nullopt;
    return CallerOf(parsed->claims);
  }

 private:
  // A client sends its token with every request, and an RSA check costs more than a put. Digests
  // are compared, since the time of comparing texts would tell how much of a guess is right.
  bool IsSigned(std::string_view text, const crypto::SignedToken& token) const {
    constexpr size_t kMaxVerified = 16384;
    std::string digest = crypto::Sha256(text);
    {
      const base::MutexLock lock(mutex_);
      if (verified_.contains(digest)) return true;
    }
    if (!token.IsSignedBy(*signatures_)) return false;
    const base::MutexLock lock(mutex_);
    if (verified_.size() == kMaxVerified) verified_.clear();
    verified_.insert(std::move(digest));
    return true;
  }

  static std::optional<kv::auth::Caller> CallerOf(const json& claims) {
    const auto user = claims.find("username");
    const auto revision = claims.find("revision");
    if (user == claims.end() || !user->is_string()) return std::nullopt;
    if (revision == claims.end() || !revision->is_number()) return std::nullopt;
    const auto number = revision->get<double>();
    if (!(number >= 0 && number < 9e15)) return std::nullopt;
    return kv::auth::Caller::User(user->get<std::string>(), static_cast<uint64_t>(number));
  }

  const std::unique_ptr<crypto::Signatures> signatures_;
  const absl::Duration time_to_live_;
  mutable base::Mutex mutex_;
  mutable std::set<std::string> verified_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

absl::StatusOr<std::shared_ptr<const Jwt>> Jwt::FromFlag(std::string_view flag) {
  const std::string_view type = flag.substr(0, flag.find(','));
  PINTLE_ASSIGN_OR_RETURN(const Options options, ParseOptions(std::string(flag)));
  if (type == "simple" || flag.empty()) return std::shared_ptr<const Jwt>();
  if (type != "jwt") return BadFlag("must be simple, or jwt with its options");
  const auto method = options.find("sign-method");
  if (method == options.end()) return BadFlag("sign-method is missing");
  absl::Duration time_to_live = kDefaultTtl;
  const auto ttl = options.find("ttl");
  if (ttl != options.end() && !ttl->second.empty())
    time_to_live = base::ParseDurationWithDays(ttl->second).value_or(-absl::InfiniteDuration());
  if (time_to_live < absl::ZeroDuration()) {
    return BadFlag(absl::StrCat("ttl ", ttl->second, " is not a valid duration"));
  }
  if (time_to_live == absl::ZeroDuration()) time_to_live = kDefaultTtl;
  PINTLE_ASSIGN_OR_RETURN(const std::string private_key, FileOf(options, "priv-key"));
  PINTLE_ASSIGN_OR_RETURN(const std::string public_key, FileOf(options, "pub-key"));
  auto signatures = crypto::Signatures::Make(method->second, private_key, public_key);
  if (!signatures.ok()) {
    const auto why = signatures.status().message();
    return BadFlag({why.data(), why.size()});
  }
  return std::make_shared<const SignedTokens>(*std::move(signatures), time_to_live);
}

}  // namespace pintle::server::etcd
