// ConnectionGroups: numbered connections in named groups, such as by host, and the largest of those
// groups. A lower number is an older connection. Every operation takes logarithmic time.
// Private to net/. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>

namespace pintle::net {

class ConnectionGroups {
 public:
  using Group = std::map<std::string, std::set<uint64_t>>::value_type;

  void Add(const std::string& group, uint64_t number);
  void Remove(const std::string& group, uint64_t number);  // which is in that group
  size_t size() const { return size_; }                    // connections in all groups
  // Of equally large groups, the one with the oldest connection. There must be one.
  const Group& Largest() const;

 private:
  // A group's size, the age of its oldest connection, and the group.
  using Rank = std::tuple<size_t, uint64_t, const Group*>;
  static Rank RankOf(const Group& group);

  std::map<std::string, std::set<uint64_t>> groups_;
  std::set<Rank> ranks_;
  size_t size_ = 0;
};

}  // namespace pintle::net
