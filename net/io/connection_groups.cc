#include "net/io/connection_groups.h"

#include "base/check.h"

namespace pintle::net {

ConnectionGroups::Rank ConnectionGroups::RankOf(const Group& group) {
  return {group.second.size(), UINT64_MAX - *group.second.begin(), &group};
}

void ConnectionGroups::Add(const std::string& group, uint64_t number) {
  const auto [found, is_new] = groups_.try_emplace(group);
  if (!is_new) ranks_.erase(RankOf(*found));
  const bool is_added = found->second.insert(number).second;
  PINTLE_CHECK(is_added, "a connection is in its group once");
  ranks_.insert(RankOf(*found));
  ++size_;
}

void ConnectionGroups::Remove(const std::string& group, uint64_t number) {
  const auto found = groups_.find(group);
  PINTLE_CHECK(found != groups_.end() && found->second.contains(number),
               "a connection leaves the group that it is in");
  ranks_.erase(RankOf(*found));
  found->second.erase(number);
  --size_;
  if (found->second.empty()) {
    groups_.erase(found);
  } else {
    ranks_.insert(RankOf(*found));
  }
}

const ConnectionGroups::Group& ConnectionGroups::Largest() const {
  PINTLE_CHECK(!ranks_.empty(), "there is no connection");
  return *std::get<const Group*>(*ranks_.rbegin());
}

}  // namespace pintle::net
