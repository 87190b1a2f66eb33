#include "server/keyring/keyring.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/bounded_json.h"
#include "base/status_macros.h"
#include "server/crypto/sealed.h"

namespace pintle::server::keyring {
namespace {

using nlohmann::json;

constexpr int kVersion = 1;
constexpr size_t kMostBytes = size_t{1} << 20;
constexpr absl::Duration kAuthorityLives = absl::Hours(24 * 3650);
constexpr absl::Duration kSlowClocks = absl::Minutes(5);

bool IsHost(const std::string& host) {
  constexpr char kAllowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:_%";
  return !host.empty() && host.size() <= 253 &&
         host.find_first_not_of(kAllowed) == std::string::npos;
}

absl::Status CheckMembers(const std::map<std::string, std::vector<std::string>>& members) {
  if (members.empty()) return absl::InvalidArgumentError("no members are named");
  for (const auto& [name, hosts] : members) {
    if (name.empty() || name.find_first_of("=,/ \t\n\"") != std::string::npos) {
      return absl::InvalidArgumentError(absl::StrCat("'", name, "' is no name for a member"));
    }
    if (hosts.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat("member ", name, " needs a name or address under which it is reached"));
    }
    for (const std::string& host : hosts) {
      if (IsHost(host)) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("member ", name, ": '", host, "' is no name or address"));
    }
  }
  return absl::OkStatus();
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

// Throws json::exception for what is missing or of another type.
Keyring FromJson(const json& object) {
  Keyring keyring;
  keyring.member = object.at("member").get<std::string>();
  keyring.members = object.at("members").get<decltype(keyring.members)>();
  keyring.cluster_token = object.at("cluster-token").get<std::string>();
  keyring.etcd_authority = PairOf(object.at("etcd-authority"));
  keyring.kubernetes_authority = PairOf(object.at("kubernetes-authority"));
  absl::Base64Unescape(object.at("sealing-key").get<std::string>(), &keyring.sealing_key);
  return keyring;
}

}  // namespace

absl::StatusOr<std::vector<Keyring>> MakeKeyrings(
    const std::map<std::string, std::vector<std::string>>& members, absl::Time now) {
  PINTLE_RETURN_IF_ERROR(CheckMembers(members));
  Keyring keyring;
  keyring.members = members;
  keyring.sealing_key = crypto::NewSealingKey();
  keyring.cluster_token =
      absl::StrCat("pintle-", absl::BytesToHexString(crypto::NewSealingKey().substr(0, 8)));
  PINTLE_ASSIGN_OR_RETURN(keyring.etcd_authority, MakeAuthority("pintle-etcd-ca", now));
  PINTLE_ASSIGN_OR_RETURN(keyring.kubernetes_authority, MakeAuthority("pintle-kubernetes-ca", now));
  std::vector<Keyring> all;
  for (const auto& member : members) {
    keyring.member = member.first;
    all.push_back(keyring);
  }
  return all;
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

std::string ToText(const Keyring& keyring) {
  const json object = {{"pintle-keyring", kVersion},
                       {"member", keyring.member},
                       {"members", keyring.members},
                       {"cluster-token", keyring.cluster_token},
                       {"etcd-authority", ToJson(keyring.etcd_authority)},
                       {"kubernetes-authority", ToJson(keyring.kubernetes_authority)},
                       {"sealing-key", absl::Base64Escape(keyring.sealing_key)}};
  return object.dump(1) + "\n";
}

absl::StatusOr<Keyring> ReadKeyring(const std::string& path) {
  const auto bad = [&path](const std::string& why) {
    return absl::FailedPreconditionError(absl::StrCat(path, ": ", why));
  };
  std::ifstream file(path, std::ios::binary);
  if (!file) return bad(absl::StrCat("cannot read the keyring: ", std::strerror(errno)));
  std::string text(kMostBytes + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<size_t>(file.gcount()));
  if (text.size() > kMostBytes) return bad("larger than a keyring is");
  const json object = base::ParseJson(text);
  if (!object.is_object() || !object.contains("pintle-keyring")) {
    return bad("no keyring: pintle certs makes one for each member");
  }
  if (object["pintle-keyring"] != kVersion) return bad("a keyring of a later version of Pintle");
  try {
    Keyring keyring = FromJson(object);
    if (!keyring.members.contains(keyring.member) || keyring.hosts().empty() ||
        keyring.sealing_key.size() != crypto::kSealingKeyBytes) {
      return bad("the keyring is damaged");
    }
    return keyring;
  } catch (const json::exception& error) {
    return bad(absl::StrCat("the keyring is damaged: ", error.what()));
  }
}

absl::StatusOr<net::CertifiedKey> MakeClientCertificate(const net::CertifiedKey& authority,
                                                        const std::string& user,
                                                        const std::vector<std::string>& groups,
                                                        absl::Duration lifetime, absl::Time now) {
  if (user.empty() || user == kMemberCommonName || user == kProxyCommonName) {
    return absl::InvalidArgumentError(absl::StrCat("'", user, "' is no name for a client"));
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
