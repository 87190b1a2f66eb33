#include "net/tls/expiring_clients.h"

#include <algorithm>

#include "base/mutex.h"

namespace pintle::net {
namespace {

struct ExpiringTable {
  // Drops the entries that were not used for a day.
  auto& RecentAt(absl::Time now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    std::erase_if(uses,
                  [now](const auto& use) { return now - use.second.second > absl::Hours(24); });
    return uses;
  }

  base::Mutex mutex;
  // The expiry, and the last use.
  std::map<std::pair<std::string, std::string>, std::pair<absl::Time, absl::Time>> uses
      ABSL_GUARDED_BY(mutex);
};

ExpiringTable& TheExpiringTable() {
  static auto* const table = new ExpiringTable;
  return *table;
}

}  // namespace

void NoteClientCertificate(const PeerIdentity& client, bool is_handshake, absl::Time now) {
  constexpr size_t kMaxEntries = 32, kMaxNameBytes = 200;
  const ClientCertificate& shown = *client.certificate;
  const bool expires = shown.not_after - now < kClientExpiryWarning;
  if (!shown.refusal.empty() || (!expires && !is_handshake) ||
      std::ranges::count(shown.organizations, kOneRunOrganization) > 0)
    return;
  const std::pair key(shown.common_name.substr(0, kMaxNameBytes),
                      client.address.substr(0, client.address.rfind(':')));
  ExpiringTable& table = TheExpiringTable();
  const base::MutexLock lock(table.mutex);
  auto& uses = table.RecentAt(now);
  uses.erase(key);
  if (expires) uses[key] = {shown.not_after, now};
  if (uses.size() > kMaxEntries)
    uses.erase(std::ranges::max_element(uses, {}, [](const auto& use) { return use.second; }));
}

std::map<std::pair<std::string, std::string>, int64_t> ExpiringClients(absl::Time now) {
  ExpiringTable& table = TheExpiringTable();
  const base::MutexLock lock(table.mutex);
  std::map<std::pair<std::string, std::string>, int64_t> found;
  for (const auto& [key, use] : table.RecentAt(now)) found[key] = absl::ToUnixSeconds(use.first);
  return found;
}

}  // namespace pintle::net
