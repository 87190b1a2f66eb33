// StoreInvariants: what must hold at every commit of a SegmentStore, and before every unlink.
//
// It keeps its own account of the last commit, so that a mistake in the store's bookkeeping stops
// the process before it reaches the disk. It checks only what this process has decided: bad bytes
// on disk are an error where they are read. Thread: the one that writes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "server/storage/store/manifest_format.h"

namespace pintle::server::storage {

class StoreInvariants {
 public:
  void Opened(const Committed& found) { AfterCommit(found); }

  // `previous`: the segments that readers see, with the deaths since the last commit.
  // `flushed_bytes`: of the records that leave the memory.
  void BeforeCommit(const Segments& previous, uint64_t flushed_bytes, const ManifestEdit& edit,
                    const Committed& next) const;
  void AfterCommit(const Committed& committed);
  // The commit has failed, but a restart may find it.
  void InDoubt(const ManifestEdit& edit);

  void BeforeUnlink(uint64_t number);

 private:
  struct Listed {
    uint64_t dead_records = 0;
    std::weak_ptr<const SegmentFile> file;
  };

  void CheckEditLeadsTo(const ManifestEdit& edit, const Segments& next) const;
  void CheckRecordsAreKept(const Segments& previous, uint64_t flushed_bytes,
                           const ManifestEdit& edit) const;

  kv::Sequence sequence_;
  uint64_t highest_number_ = 0;
  std::map<uint64_t, Listed> listed_;
  std::map<uint64_t, Listed> removed_;  // and not yet unlinked
  std::set<uint64_t> in_doubt_;
};

}  // namespace pintle::server::storage
