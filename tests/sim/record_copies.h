// RecordCopies: which member's disk has a readable copy of which record.
//
// A copy is a record that leveldb::Table reads, with the right bytes, from a segment that the
// manifest of a member's store lists. A store whose manifest is unreadable has no copies. None of
// the product's code for reading or repairing segments is used. One thread, between members' steps.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "tests/sim/reference_store.h"
#include "tests/sim/sim_member.h"

namespace pintle::sim {

class RecordCopies {
 public:
  explicit RecordCopies(const ReferenceStore& reference) : reference_(reference) {}

  // Fails if the member has removed the last copy of a live record among `members`. Call it before
  // the disk is damaged, and AcceptDamage afterwards: what the disk destroys is not a violation.
  absl::Status CheckRemovals(SimMember& machine, const Members& members);
  void AcceptDamage(SimMember& machine);
  bool HasRemovedFiles(const SimMember& machine) {
    return seen_[machine.place()].removals != machine.disk().removals();
  }

  // Whether each live record has a copy on one of these running members, is in its memory, or
  // results from log entries that it can apply. The first `voters` places vote. A learner sends
  // records but no snapshot, so a voter must be able to get as far as any member.
  bool AllHaveACopy(const Members& running, size_t voters);
  // Describes a live record that no member can know to be live: those that have compacted the most
  // have lost it with its key, and its holders have lost a later record that might have deleted it.
  std::optional<std::string> FindAmbiguousCopy(const Members& running);
  // Whether the member's store has a copy of each live record that it has flushed.
  absl::Status CheckWhole(SimMember& machine);

 private:
  struct Store {
    uint64_t removals = 0;
    int64_t finished_compaction = -1;
    std::optional<uint64_t> flushed;  // a log index; nullopt: the manifest is unreadable
    std::map<std::string, const std::vector<size_t>*> files;  // the records' numbers, by path
    std::vector<bool> readable;                               // by number

    bool Has(size_t number) const { return number < readable.size() && readable[number]; }
  };

  Store Read(SimMember& machine);
  const std::vector<size_t>& ReadTable(const std::string& bytes);
  std::optional<std::string> FindBeside(VirtualDisk& disk, const std::string& path, size_t number);
  bool CanApplyAfter(int64_t compacted, const Store& own, const std::vector<bool>& anywhere) const;
  std::vector<bool> InStoresOrLogs(const Members& members);

  const ReferenceStore& reference_;
  std::map<SimMember::Place, Store> seen_;
  // Records that have left the member's store while they were live, and the file that held each.
  std::map<SimMember::Place, std::map<size_t, std::string>> dropped_;
  std::map<uint64_t, std::vector<size_t>> tables_;  // by the hash of the file
};

}  // namespace pintle::sim
