// LeveldbEnv: LevelDB's operating system, over FileSystem, for stores of data directory format 2
// (docs/formats/data-dir.md). It differs from LevelDB's own in these ways:
//
// - Only the log that the MANIFEST names is replayed, and it must exist. Nothing is written to
// logs.
// - The MANIFEST is checked first (leveldb_manifest.h). A missing or unreadable table is
// corruption.
// - It has no thread: flushes and merges wait until RunJobs.
// - It takes no lock and syncs nothing, since its writes go to an overlay in memory.
//
// One thread.
#pragma once

#include <leveldb/env.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "server/storage/file_system.h"

namespace pintle::server::conversion {

class LeveldbEnv final : public leveldb::Env {
 public:
  // `files` outlives this.
  explicit LeveldbEnv(storage::FileSystem& files) : files_(files) {}

  // Until none is left.
  void RunJobs();
  // Ends the jobs by failing every write from now on. LevelDB does not close while it has one.
  void CancelJobs();

  leveldb::Status NewSequentialFile(const std::string& name,
                                    leveldb::SequentialFile** file) override;
  leveldb::Status NewRandomAccessFile(const std::string& name,
                                      leveldb::RandomAccessFile** file) override;
  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override;
  bool FileExists(const std::string& name) override { return files_.Exists(name); }
  leveldb::Status GetChildren(const std::string& folder, std::vector<std::string>* names) override;
  leveldb::Status RemoveFile(const std::string& name) override;
  leveldb::Status CreateDir(const std::string& name) override;
  leveldb::Status GetFileSize(const std::string& name, uint64_t* size) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  leveldb::Status LockFile(const std::string& name, leveldb::FileLock** lock) override;
  leveldb::Status UnlockFile(leveldb::FileLock* lock) override;
  void Schedule(void (*function)(void*), void* argument) override;
  void StartThread(void (*function)(void*), void* argument) override;
  leveldb::Status GetTestDirectory(std::string* path) override;
  leveldb::Status NewLogger(const std::string& name, leveldb::Logger** logger) override;
  uint64_t NowMicros() override { return 0; }
  void SleepForMicroseconds(int /*micros*/) override {}

 private:
  class OutputFile;

  storage::FileSystem& files_;
  std::vector<std::pair<void (*)(void*), void*>> jobs_;
  std::string named_log_;  // the path of the MANIFEST's log
  bool cancelled_ = false;
};

}  // namespace pintle::server::conversion
