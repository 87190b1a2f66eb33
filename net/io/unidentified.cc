#include "net/io/unidentified.h"

namespace pintle::net {

UnidentifiedConnections::Key UnidentifiedConnections::Add(SessionHost& connection) {
  const std::string& address = connection.peer()->address;
  Key key{address.substr(0, address.rfind(':')), next_number_++};
  if (by_host_.contains(key.host)) hosts_.erase(RankOf(key.host));
  by_host_[key.host].emplace(key.number, &connection);
  hosts_.insert(RankOf(key.host));
  ++size_;
  return key;
}

void UnidentifiedConnections::Remove(const Key& key) {
  const auto found = by_host_.find(key.host);
  if (found == by_host_.end() || !found->second.contains(key.number)) return;
  hosts_.erase(RankOf(key.host));
  found->second.erase(key.number);
  --size_;
  if (found->second.empty()) {
    by_host_.erase(found);
  } else {
    hosts_.insert(RankOf(key.host));
  }
}

UnidentifiedConnections::Rank UnidentifiedConnections::RankOf(const std::string& host) const {
  const auto& own = by_host_.at(host);
  return {own.size(), UINT64_MAX - own.begin()->first, host};
}

void UnidentifiedConnections::CloseOne() {
  const std::string host = std::get<std::string>(*hosts_.rbegin());
  const auto [number, connection] = *by_host_.at(host).begin();
  Remove({host, number});
  connection->Abort();
}

}  // namespace pintle::net
