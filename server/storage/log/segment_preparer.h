// SegmentPreparer: makes the next segment's file, allocated and synced, while the log writes the
// current one. It is full of zeros, or of leftovers (wal_format.h).
//
// Thread: one of its own, or none (`inline_only`: then Take makes the file); Prepare and Take from
// the log's thread. At most one file is prepared ahead, in step with the log (Allow): at full speed
// its zeros would hold up the log's own writes for tens of milliseconds. A segment that the log
// dropped and left under the spare name is used instead of a new file. What is made
// ahead never takes the last room of a disk, from which others have to live, too: then it is
// smaller, or not made. A failure leaves no file behind.
#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/storage/file_system.h"
#include "server/storage/log/wal_format.h"

namespace pintle::server::storage {

class SegmentPreparer {
 public:
  struct Options {
    std::string path;   // of the file that is made
    std::string spare;  // of one that may be used instead
    size_t smallest_bytes = 0;
    size_t sector_bytes = kWalAlign;
    uint64_t keep_free_bytes = 0;  // 0: what the disk has
    bool inline_only = false;
  };
  struct Prepared {
    size_t bytes = 0;
    Leftovers leftovers{};
  };
  SegmentPreparer(FileSystem& files, Options options);
  ~SegmentPreparer();

  // From now on the spare file is read, and not overwritten with zeros. Any thread.
  void KeepLeftovers() { keeps_leftovers_ = true; }
  // So much of the file may be there by now. Cheap; from the log's thread.
  void Allow(size_t bytes);
  // Starts making a file of that size, or a smaller one, under the path; returns at once.
  void Prepare(size_t bytes);
  // Waits for the file that was asked for, which is made without delay now. NOT_FOUND
  // when none was asked for.
  absl::StatusOr<Prepared> Take();
  // Makes one of zeros at once; nothing may be under way.
  absl::Status MakeNow(size_t bytes);

 private:
  void Run();
  absl::StatusOr<Prepared> MakeAhead(size_t bytes);
  absl::StatusOr<Prepared> Make(size_t bytes, bool ahead);
  absl::StatusOr<Prepared> Fill(size_t bytes, bool ahead, bool keeps);
  absl::StatusOr<Leftovers> ReadLeftovers(File& file, size_t bytes);
  absl::Status WaitUntilAllowed(size_t bytes);

  FileSystem& files_;
  const Options options_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::atomic<size_t> allowed_{0};  // changed under the mutex
  bool hurries_ = false;            // somebody waits for the file
  std::optional<size_t> wanted_;
  bool working_ = false;
  std::optional<Prepared> done_;
  absl::Status status_;  // of the last one
  std::atomic<bool> keeps_leftovers_{false};
  std::atomic<bool> stopping_{false};
  std::thread thread_;  // last: it uses everything above
};

}  // namespace pintle::server::storage
