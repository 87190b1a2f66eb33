// ArchiverThread: runs a member's Archiver on a background thread. Any thread.
#pragma once

#include <functional>
#include <memory>
#include <thread>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/archive/writer/archiver.h"

namespace pintle::server::archive {

class ArchiverThread {
 public:
  struct Destination {
    std::shared_ptr<Bucket> bucket;
    Keys keys;
  };
  // Called on the thread until it succeeds, so it may hang. Its errors go into the report.
  using Opener = std::function<absl::StatusOr<Destination>()>;

  ArchiverThread(ArchiverOptions options, Opener open, std::shared_ptr<replica::ArchiveFeed> feed);
  ~ArchiverThread() { Stop(absl::ZeroDuration()); }
  ArchiverThread(const ArchiverThread&) = delete;
  ArchiverThread& operator=(const ArchiverThread&) = delete;

  // Once. `member` runs until Stop has returned.
  void Start(replica::Member& member);
  // Archives the last writes, for at most `patience`. False: the thread hangs in a file system and
  // is left behind. It may still hold the store, so the member must then never be destroyed.
  bool Stop(absl::Duration patience);

  Report report() const;

 private:
  class Loop;

  const std::shared_ptr<Loop> loop_;
  std::thread thread_;
};

}  // namespace pintle::server::archive
