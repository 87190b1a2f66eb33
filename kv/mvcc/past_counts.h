// PastCounts: how many keys a range had at a past revision.
//
// The index counts only the keys that are live now, so a past count visits the keys that have
// changed since. Every page of a list asks for the count of all that is left. Such a count never
// changes, so recent ones are remembered, and a page visits only the keys since the previous page.
// Any thread. Limit: kMaxBytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "kv/guarded.h"
#include "kv/index/key_index.h"

namespace pintle::kv {

class PastCounts {
 public:
  static constexpr size_t kMaxBytes = size_t{1} << 20;

  // `range` is not a single key, and `root` can be read at `revision`. Takes one of `steps` for
  // each entry visited; the result is meaningless if they fall below zero.
  int64_t Count(KeyTree::Root root, const KeyRange& range, int64_t revision, int64_t& steps);

 private:
  struct Query {
    int64_t revision = 0;
    std::string end;
    std::string key;

    size_t bytes() const { return 128 + end.size() + key.size(); }
    friend auto operator<=>(const Query&, const Query&) = default;
  };
  struct Known {
    std::string key;
    int64_t count = 0;
  };
  struct Memory {
    std::map<Query, int64_t> counts;
    std::deque<std::map<Query, int64_t>::iterator> oldest_first;
    size_t bytes = 0;
  };

  // Of the same revision and end: the last one that starts at or before the query's key.
  std::optional<Known> Preceding(const Query& query) const;
  void Remember(Query query, int64_t count);

  Guarded<Memory> memory_;
};

}  // namespace pintle::kv
