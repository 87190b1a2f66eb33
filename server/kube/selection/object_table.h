// ObjectTable: the current selector values of one resource's objects, and for each label or field
// that is selected on, the objects by its value. Not synchronized.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "kv/types.h"
#include "server/kube/selection/selector_values.h"

namespace pintle::server::kube {

// An object before or after a change.
struct ObjectState {
  bool exists = false;
  ValuesPtr values;

  bool is_opaque() const { return exists && (values == nullptr || values->is_partial()); }
  bool MayMatch(Requirements requirements) const {
    return exists && (values == nullptr || values->Satisfy(requirements));
  }
};

// A superset of the matching objects in a key range, or in the first part of it.
struct Candidates {
  struct Candidate {
    std::string key;
    int64_t matching_revision = 0;  // the version that is known to match; 0: none
  };
  std::vector<Candidate> sorted;
  std::optional<std::string> next_key;  // the first that was not considered; nullopt: none is left
};

class ObjectTable {
 public:
  static constexpr size_t kMaxLabelPostings = 32;  // the least recently used one makes way
  static constexpr size_t kMaxExamined = 20'000;   // objects, in one Find

  // Both return the previous state. Put replaces `values` by the previous pointer if they are
  // equal.
  ObjectState Put(std::string_view key, int64_t mod_revision, ValuesPtr& values);
  ObjectState Remove(std::string_view key);

  ValuesPtr ValuesAt(std::string_view key) const;                      // null: absent or opaque
  bool LacksValues(std::string_view key, int64_t mod_revision) const;  // of its current version

  // At most `limit`. Builds the postings of the requirements' keys on their first use.
  Candidates Find(Requirements requirements, const kv::KeyRange& range, size_t limit);

  size_t bytes() const { return bytes_; }  // an estimate

 private:
  struct Object {
    std::string key;
    int64_t mod_revision = 0;
    ValuesPtr values;
  };
  struct ByKey {
    using is_transparent = void;
    static std::string_view KeyOf(const Object* object) { return object->key; }
    static std::string_view KeyOf(std::string_view key) { return key; }
    bool operator()(const auto& left, const auto& right) const {
      return KeyOf(left) < KeyOf(right);
    }
  };
  using Objects = absl::btree_set<const Object*, ByKey>;
  struct Postings {
    absl::flat_hash_map<std::string, Objects> by_value;
    uint64_t last_use = 0;
    size_t bytes = 0;
  };

  void SetValues(Object& object, ValuesPtr values);
  void Post(Postings& postings, std::string_view value, const Object& object);
  void Unpost(Postings& postings, std::string_view value, const Object& object);
  const Postings& PostingsOf(const std::string& key);
  void EvictLabelPostings();
  // Disjoint sets that hold every possible match: as few objects as one requirement allows.
  std::vector<const Objects*> Narrowest(Requirements requirements);

  absl::flat_hash_map<std::string_view, std::unique_ptr<Object>> objects_;
  Objects all_, opaque_;
  absl::flat_hash_map<std::string, std::unique_ptr<Postings>> postings_;  // by label or field key
  uint64_t uses_ = 0;
  size_t bytes_ = 0;
};

}  // namespace pintle::server::kube
