// DiskReserve: a file of zeros that holds disk space back for the day the disk is full. Deleting,
// compacting and restarting all have to write before they free anything.
//
// Space is released only when one of the member's own writes fails for lack of it, and only as much
// as that write needs: a program that keeps filling the disk would take anything released earlier.
// A file system that compresses zeros reserves nothing.
//
// Threads: any. Errors: none; a reserve that cannot be written is smaller.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "server/storage/file_system.h"

namespace pintle::server::storage {

class DiskReserve {
 public:
  // Touches nothing until it is resized or drawn on.
  DiskReserve(std::shared_ptr<FileSystem> files, std::string path);

  // Shrinks or grows towards `target_bytes`. Growing leaves `keep_free_bytes` free, and takes
  // several calls while the disk is far from full.
  void Resize(uint64_t target_bytes, uint64_t keep_free_bytes);
  uint64_t size_bytes() const;

  // The WAL gets half: it must not take what the store needs to flush and to free space.
  enum class Share { kHalf, kAll };
  // `inner`, except that operations that run out of space draw on the reserve and are retried.
  // `inner` and the reserve outlive the result, and the result outlives its open files.
  std::unique_ptr<FileSystem> Wrap(FileSystem& inner, Share share);
  // The reserve's own file system, wrapped with Share::kAll.
  FileSystem& files() { return *wrapped_; }

 private:
  class RetryingFileSystem;
  class RetryingFile;

  void Release(uint64_t bytes, Share share);

  const std::shared_ptr<FileSystem> files_;
  const std::string path_;
  const std::unique_ptr<FileSystem> wrapped_;
  base::Mutex mutex_;  // held while the file changes
  uint64_t target_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace pintle::server::storage
