#include "server/process/webui/sign_ins.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/crypto/digest.h"
#include "base/crypto/sealed.h"

namespace pintle::server::webui {
namespace {

size_t MemoryOfCredentials(const Credentials& credentials) {
  constexpr size_t kFixedBytes = 4096, kFieldBytes = 128;  // the first with a certificate
  size_t bytes = kFixedBytes + credentials.user.size();
  for (const auto& [name, value] : credentials.headers.fields())
    bytes += kFieldBytes + name.size() + value.size();
  return bytes;
}

}  // namespace

void SignIns::MakeRoom(Table& table, size_t most, size_t bytes) {
  std::map<std::string, size_t> by_user;
  for (const auto& [hash, kept] : table) {
    by_user[kept.credentials.user] += kept.bytes;
    bytes += kept.bytes;
  }
  while (!table.empty() && (table.size() >= most || bytes > kMaxBytes)) {
    const auto victim = std::ranges::min_element(table, {}, [&](const Table::value_type& entry) {
      return std::pair(SIZE_MAX - by_user[entry.second.credentials.user], entry.second.end);
    });
    by_user[victim->second.credentials.user] -= victim->second.bytes;
    bytes -= victim->second.bytes;
    table.erase(victim);
  }
}

std::string SignIns::Keep(Table& table, size_t most, Credentials credentials,
                          absl::Duration lifetime) {
  const absl::Time now = now_();
  std::erase_if(table, [now](const auto& entry) { return entry.second.end <= now; });
  const size_t bytes = MemoryOfCredentials(credentials);
  MakeRoom(table, most, bytes);
  std::string secret = absl::BytesToHexString(crypto::NewSealingKey());
  table[crypto::Sha256(secret)] = {
      .credentials = std::move(credentials), .end = now + lifetime, .bytes = bytes};
  return secret;
}

std::string SignIns::MakeLink(Credentials credentials) {
  const std::lock_guard lock(mutex_);
  return Keep(links_, kMostLinks, std::move(credentials), kLinkLifetime);
}

std::optional<std::string> SignIns::Open(const std::string& link) {
  const std::lock_guard lock(mutex_);
  auto opened = links_.extract(crypto::Sha256(link));
  if (opened.empty() || opened.mapped().end <= now_()) return std::nullopt;
  return Keep(browsers_, kMostBrowsers, std::move(opened.mapped().credentials), kLifetime);
}

std::optional<Credentials> SignIns::Find(const std::string& cookie) {
  const std::lock_guard lock(mutex_);
  const auto found = browsers_.find(crypto::Sha256(cookie));
  if (found == browsers_.end() || found->second.end <= now_()) return std::nullopt;
  return found->second.credentials;
}

void SignIns::SignOut(const std::string& cookie) {
  const std::lock_guard lock(mutex_);
  browsers_.erase(crypto::Sha256(cookie));
}

}  // namespace pintle::server::webui
