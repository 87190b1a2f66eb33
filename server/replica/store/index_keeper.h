// IndexKeeper: writes the store's key index into a file beside the store, from time to time, so
// that the next start reads that instead of every record (kv/index/index_file.h).
//
// Worth it where there are many keys, and once a start would have to read a tenth as many records
// beside the file: when hardly anything is written at the moment, or after some minutes. It takes
// about a hundred bytes a key, as many a second as a content check reads (content_check.h), and
// never the last room on the disk. What fails is given up, and tried again later.
//
// A compaction that passes the file makes it useless, so an update with the keys that have changed
// is taken before the first slice of each, also while another file is being written. A compaction
// that keeps the history since the previous one thus never passes the file. The whole file is
// written again once after a start, and when the updates are many or as large as itself.
//
// Threads: Due from the driver's, everything else from the snapshot thread. Owner: Member.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "kv/byte_source.h"
#include "kv/read_view.h"
#include "server/replica/core/member_options.h"
#include "server/storage/file_system.h"

namespace pintle::server::replica {

class IndexKeeper {
 public:
  using Options = IndexKeeperOptions;
  // A store, all of the same moment.
  struct Moment {
    absl::Time now;
    std::shared_ptr<const kv::ReadView> view;
    kv::IndexSource index;  // of the view; null while the store is being compacted
    std::string folder;
    // Makes everything durable that the view shows.
    std::function<absl::Status()> flush;
  };

  IndexKeeper(storage::FileSystem& files, const Options& options)
      : files_(files), options_(options) {}

  // What lies in the folder of a store, with its updates; nothing when there is none.
  static kv::ByteSource FileIn(storage::FileSystem& files, const std::string& folder);

  // Whether there may be something to do: Step, then.
  bool Due(absl::Time now);
  // Looks, or writes the next piece.
  void Step(const Moment& moment);
  // Like Step, at the moment before a compaction deletes anything.
  void BeforeCompaction(const Moment& moment);
  // Removes a file that a compaction has made useless.
  void RemoveIfStale(const std::string& folder, int64_t compact_revision);

 private:
  struct Writing {
    std::string folder;
    int64_t revision = 0;
    int number = 0;  // of the update; 0: the whole index
    kv::ByteSource bytes;
    std::unique_ptr<storage::File> file;
    uint64_t size = 0;
  };

  bool Wants(const Moment& moment);
  void FindFiles(const std::string& folder);
  void RemoveUpdates(const std::string& folder);
  bool MayUpdate(const Moment& moment) const;
  bool HasRoom(const std::string& folder, int64_t keys) const;
  absl::Status Begin(const Moment& moment);
  absl::Status BeginWaitingUpdate();
  absl::Status WriteSome(const Moment& moment);
  absl::Status WritePiece(const Moment& moment);
  absl::Status Finish(const Moment& moment);
  void GiveUp(const absl::Status& why);

  storage::FileSystem& files_;
  const Options options_;
  absl::Time next_look_ = absl::InfinitePast();  // the driver's
  std::atomic<bool> busy_{false};
  std::unique_ptr<Writing> writing_;
  std::optional<Moment> waiting_update_;  // until `writing_` is finished
  std::string known_folder_;              // of the store that the next is said of
  int64_t kept_revision_ = 0;             // of the file that lies there, with its updates; 0: none
  int updates_ = 0;
  int64_t update_room_ = 0;    // bytes of updates until the whole is written again
  int64_t seen_revision_ = 0;  // at the last look
  absl::Time wanted_since_ = absl::InfiniteFuture();
};

}  // namespace pintle::server::replica
