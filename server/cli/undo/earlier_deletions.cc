#include "server/cli/undo/earlier_deletions.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace pintle::server::cli {

void EarlierDeletions::Add(const archive::Change& deletion, std::string last_value) {
  if (!deletion.is_time_known) return;
  recent_.push_back({std::string(deletion.pair.key), std::move(last_value),
                     deletion.id.revision.main, deletion.time});
  while (recent_.front().time < deletion.time - kWindow) recent_.pop_front();
}

std::vector<const EarlierDeletions::Deleted*> EarlierDeletions::ShortlyBefore(
    absl::Time time) const {
  std::vector<const Deleted*> found;
  for (const Deleted& each : recent_) {
    if (each.time >= time - kWindow) found.push_back(&each);
  }
  return found;
}

std::string EarlierDeletions::Warning(const std::string& first_label, int64_t first_revision,
                                      size_t count) {
  return absl::StrCat(first_label, count > 1 ? absl::StrCat(" and ", count - 1, " more") : "",
                      " had been deleted in the minute before. To include that, use --at ",
                      first_revision - 1, " or earlier.");
}

}  // namespace pintle::server::cli
