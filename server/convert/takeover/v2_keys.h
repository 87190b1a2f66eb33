// V2Keys: the keys of etcd's v2 API, which a migration would lose. etcd keeps them in memory, so
// they are taken from its newest Raft snapshot and the WAL after it. One thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/convert/takeover/etcd_wal.h"
#include "server/storage/file_system.h"

namespace pintle::server::takeover {

class V2Keys {
 public:
  // `v2_store`: as in EtcdSnap; empty: there is no snapshot yet.
  explicit V2Keys(std::string_view v2_store);

  // Any normal entry. The outcome of a condition on an index is not known, so the key is then
  // taken to last as long as either outcome says.
  void Apply(std::string_view data);
  // As clients name them. Directories do not count.
  std::vector<std::string> At(absl::Time now) const;
  // DATA_LOSS: there are some.
  absl::Status CheckNone(absl::Time now) const;

 private:
  struct Node {
    std::optional<std::string> value;  // nullopt: not known
    bool is_directory = false;
    absl::Time expires = absl::InfiniteFuture();
  };

  void Expire(absl::Time now);
  void Erase(const std::string& path);
  // False: one of them is a key.
  bool MakeParents(std::string path);
  bool HasExpired(std::string path, absl::Time now) const;

  std::map<std::string, Node> nodes_;  // by path
};

struct V2Snapshot {
  V2Keys keys{""};
  raft::Index index;  // of the last entry in it
};
// The newest that can be read, or an empty one.
V2Snapshot NewestV2Snapshot(storage::FileSystem& files, const std::string& data_dir,
                            const EtcdWal& wal);

// Of a stopped etcd, with all of its WAL: the commit index there may lag behind what was
// acknowledged. FAILED_PRECONDITION: it has v2 keys.
absl::Status CheckNoV2Keys(storage::FileSystem& files, const std::string& data_dir,
                           const EtcdWal& wal);

}  // namespace pintle::server::takeover
