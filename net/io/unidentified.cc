#include "net/io/unidentified.h"

namespace pintle::net {

UnidentifiedConnections::Key UnidentifiedConnections::Add(SessionHost& connection) {
  const std::string& address = connection.peer()->address;
  Key key{address.substr(0, address.rfind(':')), next_number_++};
  auto& own = by_host_[key.host];
  hosts_by_count_.erase({own.size(), key.host});
  own.emplace(key.number, &connection);
  hosts_by_count_.emplace(own.size(), key.host);
  ++size_;
  return key;
}

void UnidentifiedConnections::Remove(const Key& key) {
  const auto found = by_host_.find(key.host);
  if (found == by_host_.end() || found->second.erase(key.number) == 0) return;
  --size_;
  const size_t left = found->second.size();
  hosts_by_count_.erase({left + 1, key.host});
  if (left > 0) {
    hosts_by_count_.emplace(left, key.host);
  } else {
    by_host_.erase(found);
  }
}

void UnidentifiedConnections::CloseOne() {
  const std::string host = hosts_by_count_.rbegin()->second;
  const auto [number, connection] = *by_host_.at(host).begin();
  Remove({host, number});
  connection->Abort();
}

}  // namespace pintle::net
