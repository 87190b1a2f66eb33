// FlowKeeper: keeps upstream's default FlowSchemas and PriorityLevelConfigurations, and each
// schema's Dangling condition. A default object's spec is restored while its autoupdate annotation
// says "true".
//
// It runs after every change of these objects, so it follows the store and reads only the defaults
// and the schemas whose condition is wrong. Threads: any.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/kube/handlers/call.h"
#include "server/kube/storage/store_follower.h"
#include "server/kube/storage/store_txn.h"

namespace pintle::server::kube {

class FlowKeeper {
 public:
  explicit FlowKeeper(const FaceContext& face);

  // Empty when all is well, or while a kube-apiserver does this work.
  std::vector<StoreTxn> Plan(const StoreView& view);

 private:
  struct Schema {
    std::string level;
    std::optional<bool> says_level_exists;  // nothing: it has no condition about that level
  };

  // `object`: null: it is gone.
  void SetSchema(const std::string& name, const Json& object);
  void SetLevel(const std::string& name, bool exists);
  void Review(const std::string& name);

  const FaceContext& face_;
  std::mutex mutex_;  // guards the rest
  std::map<std::string, Schema> schemas_;
  std::set<std::pair<std::string, std::string>> by_level_;  // the level's name, and the schema's
  std::set<std::string> levels_;
  std::set<std::string> mismarked_;  // the schemas whose condition has to be written
  StoreFollower schema_follower_, level_follower_;
};

}  // namespace pintle::server::kube
