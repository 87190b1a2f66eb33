// KeyTally: the largest prefixes, namespaces and keys, and the most written keys, of all keys that
// it is shown in order. Names are cut at kMaxNameBytes, and not escaped. One thread at a time.
//
// Limits: kMaxGroups prefixes, and as many namespaces; beyond that, the smaller half is dropped.
// More than kMaxInFolder prefixes "/shop/…/" count as "/shop/".
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "kv/read_view.h"

namespace pintle::server::activity {

// "/registry/pods/" of "/registry/pods/default/web", "jobs/" of "jobs/7", "bench" of "bench0001".
std::string_view SharedBeginning(std::string_view key);

struct Tally {
  void Add(const Tally& more);
  int64_t bytes() const { return live_bytes + history_bytes; }

  std::string name{};
  int64_t keys = 0;  // that are not deleted
  int64_t versions = 0;
  int64_t live_bytes = 0, history_bytes = 0;
  int64_t writes = 0, written_bytes = 0;
  bool is_estimate = false;  // a part that matters may have been dropped
};

class KeyTally {
 public:
  static constexpr size_t kRows = 20, kMaxGroups = 10'000, kMaxInFolder = 200;

  // Each list has at most kRows, the greatest first.
  struct Result {
    Tally total{};
    std::vector<Tally> prefixes{};  // one without a name has those that were dropped
    std::vector<Tally> namespaces{}, keys{}, written_keys{};
  };

  // `roots`: those of Kubernetes clusters, besides the default one (object/storage_key.h).
  explicit KeyTally(std::vector<std::string> roots = {});

  void Add(const kv::KeySize& size);
  Result Finish() &&;

 private:
  class Groups {
   public:
    void Add(std::string_view name, const Tally& key);
    bool Has(std::string_view name) const { return name == last_name_ || groups_.contains(name); }
    void Merge(std::string_view folder);
    std::vector<Tally> Largest(bool with_dropped) &&;

   private:
    struct Group {
      Tally tally{};
      int64_t missing_bytes = 0;  // at most
    };
    void DropSmallerHalf();

    std::map<std::string, Group, std::less<>> groups_;
    Tally dropped_;
    int64_t most_dropped_bytes_ = 0;  // of one group
    // Neighbors mostly share a group.
    std::string_view last_name_;
    Group* last_ = nullptr;
  };

  std::string_view PrefixFor(std::string_view key);

  std::vector<std::string> roots_;  // sorted
  Result result_;
  Groups prefixes_, namespaces_;
  std::string folder_;  // of the last prefix
  size_t in_folder_ = 0;
};

}  // namespace pintle::server::activity
