#include "server/archive/reader/read_ahead.h"

#include "absl/status/statusor.h"

namespace pintle::server::archive {

absl::StatusOr<Contents> ReadAhead::Next() {
  for (; reads_.size() <= depth_ && started_ < paths_.size(); ++started_) {
    reads_.push_back(std::async(depth_ == 0 ? std::launch::deferred : std::launch::async,
                                [this, &path = paths_[started_]] { return files_.Read(path); }));
  }
  absl::StatusOr<Contents> contents = reads_.front().get();
  reads_.pop_front();
  return contents;
}

}  // namespace pintle::server::archive
