#include "server/replica/integrity/abstention.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "server/storage/fatal.h"
#include "server/storage/layout.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::replica {

Abstention::Abstention(storage::FileSystem& files, const std::string& data_dir,
                       raft::Index last_index)
    : files_(files), path_(data_dir + storage::kAbstainsPath) {
  if (!files_.Exists(path_)) return;
  const std::string text = files_.ReadWhole(path_).value_or("");
  uint64_t index = 0;
  and_next_ =
      !storage::IsIntact(text) || !absl::SimpleAtoi(text.substr(0, text.find('\n')), &index);
  through_ = and_next_ ? last_index : raft::Index(index);
}

void Abstention::Begin(raft::Index position) {
  const base::MutexLock lock(mutex_);
  through_ = std::max(through_, position);
  if (!std::exchange(and_next_, true) || unsaved_) Save();
}

bool Abstention::MayVoteIn(raft::Index check) {
  const base::MutexLock lock(mutex_);
  if (check > through_ && std::exchange(and_next_, false)) {
    through_ = check;
    Save();
  }
  return check > through_;
}

void Abstention::Retry() {
  const base::MutexLock lock(mutex_);
  if (unsaved_) Save();
}

void Abstention::Save() {
  const std::string text = and_next_ ? "next\n" : absl::StrCat(through_.value(), "\n");
  const absl::Status written = storage::WriteDurably(files_, path_, storage::WithChecksum(text));
  unsaved_ = !storage::DieUnlessOkOrFull(written, "writing " + path_).ok();
}

}  // namespace pintle::server::replica
