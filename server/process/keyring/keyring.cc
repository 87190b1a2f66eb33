#include "server/process/keyring/keyring.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/bounded_json.h"
#include "base/crypto/sealed.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "server/process/keyring/hidden_tokens.h"

namespace pintle::server::keyring {
namespace {

using nlohmann::json;

constexpr int kVersion = 1;
// Earlier releases must reject such a file, not ignore half of its secrets.
constexpr int kVersionDuringRotation = 2;
constexpr int kVersionShared = 3;
constexpr size_t kMostBytes = size_t{1} << 20;
constexpr absl::Duration kAuthorityLives = absl::Hours(24 * 3650);
constexpr absl::Duration kSlowClocks = absl::Minutes(5);

bool IsHost(const std::string& host) {
  constexpr char kAllowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:_%";
  return !host.empty() && host.size() <= 253 &&
         host.find_first_not_of(kAllowed) == std::string::npos;
}

absl::StatusOr<net::CertifiedKey> MakeAuthority(const std::string& name, absl::Time now) {
  return net::MakeCertificate({.common_name = name,
                               .authority = true,
                               .not_before = now - kSlowClocks,
                               .not_after = now + kAuthorityLives},
                              nullptr);
}

json ToJson(const net::CertifiedKey& pair) {
  return {{"certificate", pair.certificate}, {"key", pair.key}};
}

net::CertifiedKey PairOf(const json& object) {
  return {object.at("certificate").get<std::string>(), object.at("key").get<std::string>()};
}

json ToJson(const Secrets& secrets) {
  return {{"etcd-authority", ToJson(secrets.etcd_authority)},
          {"kubernetes-authority", ToJson(secrets.kubernetes_authority)},
          {"sealing-key", absl::Base64Escape(secrets.sealing_key)}};
}

Secrets SecretsOf(const json& object) {
  Secrets secrets;
  secrets.etcd_authority = PairOf(object.at("etcd-authority"));
  secrets.kubernetes_authority = PairOf(object.at("kubernetes-authority"));
  absl::Base64Unescape(object.at("sealing-key").get<std::string>(), &secrets.sealing_key);
  return secrets;
}

// Throws json::exception for what is missing or of another type.
Keyring FromJson(const json& object) {
  Keyring keyring;
  if (object.at("pintle-keyring") != kVersionShared) {
    keyring.member = object.at("member").get<std::string>();
    keyring.members = object.at("members").get<Members>();
  }
  keyring.cluster_token = object.at("cluster-token").get<std::string>();
  keyring.current = SecretsOf(object);
  if (object.contains("next")) keyring.next = SecretsOf(object["next"]);
  if (object.contains("previous")) keyring.previous = SecretsOf(object["previous"]);
  keyring.archive_keys = object.value("archive-keys", std::vector<std::string>());
  return keyring;
}

bool IsWhole(const Keyring& keyring, bool is_shared) {
  const auto has_hosts = [](const auto& member) { return !member.second.empty(); };
  return (is_shared || keyring.members.contains(keyring.member)) &&
         std::ranges::all_of(keyring.members, has_hosts) && !(keyring.next && keyring.previous) &&
         std::ranges::all_of(keyring.trusted(), [](const Secrets* secrets) {
           return secrets->sealing_key.size() == crypto::kSealingKeyBytes;
         });
}

}  // namespace

absl::Status CheckMembers(const Members& members) {
  if (members.empty()) return absl::InvalidArgumentError("no members specified");
  for (const auto& [name, hosts] : members) {
    // As a host, it would be sent to the name servers, and end up in certificates.
    if (const std::string all = absl::StrCat(name, "=", absl::StrJoin(hosts, ","));
        WithoutJoinTokens(all) != all) {
      return absl::InvalidArgumentError("a join token is neither a member's name nor a host");
    }
    if (name.empty() || name.find_first_of("=,/ \t\n\"") != std::string::npos) {
      return absl::InvalidArgumentError(absl::StrCat("'", name, "' is not a valid member name"));
    }
    if (hosts.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat("member ", name, " requires a hostname or IP address"));
    }
    for (const std::string& host : hosts) {
      if (IsHost(host)) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("member ", name, ": '", host, "' is not a valid hostname or IP address"));
    }
  }
  return absl::OkStatus();
}

std::vector<std::string> Keyring::HostsOf(const std::string& name) const {
  const auto listed = members.find(name);
  return listed == members.end() ? std::vector<std::string>() : listed->second;
}

std::vector<const Secrets*> Keyring::trusted() const {
  std::vector<const Secrets*> all = {&current};
  if (next) all.push_back(&*next);
  if (previous) all.push_back(&*previous);
  return all;
}

std::string Keyring::Bundle(net::CertifiedKey Secrets::*authority) const {
  std::string bundle;
  for (const Secrets* secrets : trusted()) bundle += (secrets->*authority).certificate;
  return bundle;
}

absl::StatusOr<Secrets> MakeSecrets(const std::string& suffix, absl::Time now) {
  Secrets secrets;
  secrets.sealing_key = crypto::NewSealingKey();
  PINTLE_ASSIGN_OR_RETURN(secrets.etcd_authority, MakeAuthority("pintle-etcd-ca" + suffix, now));
  PINTLE_ASSIGN_OR_RETURN(secrets.kubernetes_authority,
                          MakeAuthority("pintle-kubernetes-ca" + suffix, now));
  return secrets;
}

std::string MakeArchiveKey() { return absl::Base64Escape(crypto::NewSealingKey()); }

absl::StatusOr<Keyring> MakeKeyring(absl::Time now) {
  Keyring keyring;
  keyring.archive_keys = {MakeArchiveKey()};
  keyring.cluster_token =
      absl::StrCat("pintle-", absl::BytesToHexString(crypto::NewSealingKey().substr(0, 8)));
  PINTLE_ASSIGN_OR_RETURN(keyring.current, MakeSecrets("", now));
  return keyring;
}

absl::StatusOr<std::vector<Keyring>> MakeKeyrings(const Members& members, absl::Time now) {
  PINTLE_ASSIGN_OR_RETURN(const Keyring keyring, MakeKeyring(now));
  return MoreKeyrings(keyring, members);
}

absl::StatusOr<std::vector<Keyring>> MoreKeyrings(
    const Keyring& keyring, const std::map<std::string, std::vector<std::string>>& members) {
  PINTLE_RETURN_IF_ERROR(CheckMembers(members));
  Keyring more = keyring;
  for (const auto& [name, hosts] : members) more.members[name] = hosts;
  std::vector<Keyring> all;
  for (const auto& member : members) {
    more.member = member.first;
    all.push_back(more);
  }
  return all;
}

absl::StatusOr<std::vector<Keyring>> KeyringsAfterRemoval(Keyring keyring,
                                                          const std::vector<std::string>& removed,
                                                          const Members& added) {
  for (const std::string& name : removed) {
    if (keyring.members.erase(name) > 0) continue;
    return absl::InvalidArgumentError(absl::StrCat("the keyring lists no member '", name, "'"));
  }
  for (const auto& [name, hosts] : added) keyring.members[name] = hosts;
  if (keyring.members.empty()) return absl::InvalidArgumentError("cannot remove every member");
  return MoreKeyrings(keyring, keyring.members);
}

std::string ToText(const Keyring& keyring) {
  json object = ToJson(keyring.current);
  object["pintle-keyring"] = kVersionShared;
  if (!keyring.is_shared()) {
    object["pintle-keyring"] = keyring.is_rotating() ? kVersionDuringRotation : kVersion;
    object["member"] = keyring.member;
    object["members"] = keyring.members;
  }
  object["cluster-token"] = keyring.cluster_token;
  if (keyring.next) object["next"] = ToJson(*keyring.next);
  if (keyring.previous) object["previous"] = ToJson(*keyring.previous);
  if (!keyring.archive_keys.empty()) object["archive-keys"] = keyring.archive_keys;
  return object.dump(1) + "\n";
}

absl::StatusOr<Keyring> ReadKeyring(const std::string& path) {
  const absl::StatusOr<std::string> text = base::ReadTextFile(path, kMostBytes);
  if (text.ok()) return ParseKeyring(*text, path);
  return absl::FailedPreconditionError(
      absl::StrCat("cannot read the keyring: ", text.status().message()));
}

absl::StatusOr<Keyring> ParseKeyring(const std::string& text, const std::string& path) {
  const auto bad = [&path](const std::string& why) {
    return absl::FailedPreconditionError(absl::StrCat(path, ": ", why));
  };
  const json object = base::ParseJson(text);
  if (!object.is_object() || !object.contains("pintle-keyring")) {
    return bad("not a keyring: create one for each member with pintle certs");
  }
  const json& version = object["pintle-keyring"];
  if (version != kVersion && version != kVersionDuringRotation && version != kVersionShared) {
    return bad("the keyring was created by a newer version of Pintle");
  }
  try {
    Keyring keyring = FromJson(object);
    if (!IsWhole(keyring, version == kVersionShared)) return bad("the keyring is corrupt");
    return keyring;
  } catch (const json::exception& error) {
    return bad(absl::StrCat("the keyring is corrupt: ", error.what()));
  }
}

absl::StatusOr<net::CertifiedKey> MakeClientCertificate(const net::CertifiedKey& authority,
                                                        const std::string& user,
                                                        const std::vector<std::string>& groups,
                                                        absl::Duration lifetime, absl::Time now) {
  if (user.empty() || user == kMemberCommonName || user == kProxyCommonName) {
    return absl::InvalidArgumentError(absl::StrCat("'", user, "' is not a valid client name"));
  }
  return net::MakeCertificate(
      {.common_name = user,
       .organizations = groups,
       .server = false,
       .not_before = now - kSlowClocks,
       .not_after = std::min(now + lifetime, net::EndOf(authority.certificate))},
      &authority);
}

}  // namespace pintle::server::keyring
