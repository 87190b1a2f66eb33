// ReferenceStore: the result of the committed log on a store in memory, which is never damaged.
//
// It notes compactions without applying them, so it can answer for every revision. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "kv/store.h"
#include "tests/sim/sim_member.h"

namespace pintle::sim {

// Equal for equal responses.
std::string Describe(const kv::RangeResult& result);
std::string Describe(const kv::CommandResult& result);

class ReferenceStore {
 public:
  struct Record {
    kv::Event event;
    uint64_t index = 0;               // of the log entry that wrote it
    int64_t replaced_at = INT64_MAX;  // the revision of the key's next change

    bool IsLive(int64_t compacted) const;
    std::string Name() const;
  };

  ReferenceStore();

  // Applies the entries that the running member knows to be committed. Fails if they have had
  // another outcome on that member.
  absl::Status Follow(const SimMember& machine);

  std::shared_ptr<const kv::ReadView> view() const { return store_->view(); }
  uint64_t last_index() const { return entries_.size() - 1; }
  int64_t CompactedAt(uint64_t index) const { return entries_.at(index).compacted; }
  int64_t compacted() const { return entries_.back().compacted; }
  const std::string& ResponseAt(uint64_t index) const { return entries_.at(index).response; }
  bool HasRejected(const std::string& body, const absl::Status& error) const;

  // By revision. A record's position here is its number.
  const std::vector<Record>& records() const { return records_; }
  size_t FirstFrom(kv::Revision revision) const;
  // nullopt: no record has this backend key and these bytes.
  std::optional<size_t> Find(std::string_view key, std::string_view value) const;
  // Whether `content` has every live record up to its revision, and no wrong one.
  absl::Status Compare(const kv::BackendReader& content) const;

 private:
  struct Entry {
    int64_t revision = 1;
    int64_t compacted = -1;
    uint64_t hash_chain = 0;  // of the first member that was seen at this entry
    std::string response{};
  };

  absl::Status Apply(const raft::Entry& entry);

  const std::unique_ptr<kv::Store> store_;
  std::vector<Entry> entries_;  // by log index
  std::vector<Record> records_;
  std::map<std::string, size_t> newest_;                    // each key's record
  std::set<std::pair<std::string, std::string>> rejected_;  // request and error
};

}  // namespace pintle::sim
