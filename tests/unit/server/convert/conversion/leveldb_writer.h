// LeveldbWriter: writes a store of data directory format 2, as `pintle downgrade` of release 1.2.0
// did. A failure stops the test.
#pragma once

#include <leveldb/db.h>

#include <memory>
#include <string>
#include <utility>

#include "base/check.h"
#include "server/convert/conversion/leveldb_env.h"
#include "tests/unit/server/convert/conversion/contents.h"

namespace pintle::server::conversion {

class LeveldbWriter {
 public:
  // `folder` is empty, or does not exist.
  LeveldbWriter(storage::FileSystem& files, std::string folder)
      : files_(files), folder_(std::move(folder)), env_(files) {
    leveldb::Options options;
    options.env = &env_;
    options.create_if_missing = true;
    options.write_buffer_size = size_t{1} << 30;  // a full memtable would wait for RunJobs
    leveldb::DB* db = nullptr;
    PINTLE_CHECK(leveldb::DB::Open(options, folder_, &db).ok(), "cannot create the database");
    db_.reset(db);
  }
  ~LeveldbWriter() { env_.CancelJobs(); }

  // Adds one table, and one edit to the MANIFEST. The store is durable afterwards.
  void AddTable(const Entries& entries) {
    for (const auto& [key, value] : entries)
      PINTLE_CHECK(db_->Put({}, key, value).ok(), "cannot write a key");
    PINTLE_CHECK(db_->Write({}, nullptr).ok(), "cannot end the memtable");
    env_.RunJobs();
    for (const auto& [path, bytes] : FilesIn(files_, folder_))
      PINTLE_CHECK((*files_.OpenForWrite(path))->Sync().ok(), "cannot sync a file");
    PINTLE_CHECK(files_.SyncFolder(folder_).ok(), "cannot sync the directory");
  }

 private:
  storage::FileSystem& files_;
  const std::string folder_;
  LeveldbEnv env_;
  std::unique_ptr<leveldb::DB> db_;
};

}  // namespace pintle::server::conversion
