// UnidentifiedConnections: those of one server and loop whose client has not shown who it is. When
// connections are scarce, these are closed first, so that they cannot lock anybody out.
// Private to net/. Thread: the loop's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "net/io/session.h"

namespace pintle::net {

class UnidentifiedConnections {
 public:
  struct Key {
    std::string host;
    uint64_t number = 0;
  };

  // The caller removes it when its client is identified, or when it closes.
  Key Add(SessionHost& connection);
  void Remove(const Key& key);  // may be repeated
  size_t size() const { return size_; }
  // The oldest connection of the host that has the most. There must be one.
  void CloseOne();

 private:
  // The count of a host's connections, the age of its oldest, and the host.
  using Rank = std::tuple<size_t, uint64_t, std::string>;
  Rank RankOf(const std::string& host) const;

  std::map<std::string, std::map<uint64_t, SessionHost*>> by_host_;
  std::set<Rank> hosts_;
  size_t size_ = 0;
  uint64_t next_number_ = 0;
};

}  // namespace pintle::net
