// KeyLoader: makes the key index of a store that is opened.
//
// Versions come in the order of their revisions, keys in none. So keys are found in a hash table,
// and put into the tree together, sorted: one by one it takes several times as long. Nobody reads
// meanwhile: entries are changed in place. Lives as long as the loading.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "kv/index/key_entry.h"
#include "kv/index/key_index.h"

namespace pintle::kv {

class KeyLoader {
 public:
  KeyLoader() = default;
  KeyLoader(const KeyLoader&) = delete;
  KeyLoader& operator=(const KeyLoader&) = delete;
  ~KeyLoader();  // with all that Finish has not handed over

  // The newest version of `key`. False: it has one that is as new.
  bool Add(std::string_view key, const NewVersion& version);
  // Some version had one.
  bool has_leases() const { return has_leases_; }
  // Hands everything over to an index that is empty.
  void Finish(KeyIndex& index);

 private:
  KeyEntry*& PlaceOf(std::string_view key);

  absl::flat_hash_map<uint64_t, KeyEntry*> by_hash_;
  std::map<std::string, KeyEntry*> others_;  // whose hash another key has, too
  bool has_leases_ = false;
};

}  // namespace pintle::kv
