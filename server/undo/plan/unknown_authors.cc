#include "server/undo/plan/unknown_authors.h"

#include "base/status_macros.h"
#include "object/text.h"

namespace pintle::server::undo {

void UnknownAuthors::Add(const archive::Change& change, const ChangeAuthor& author) {
  const std::string key(change.pair.key);
  const bool is_through_etcd_port =
      decoder_ != nullptr && author.source == ChangeAuthor::Source::kEtcdApi;
  if (author.role() == AuthorRole::kUnknown) {
    ++count_;
  } else if (!is_through_etcd_port) {
    if (decoder_ != nullptr && !change.id.tombstone) is_foreign_[key] = false;
  } else if (!change.id.tombstone) {
    const bool is_foreign = !keys_.is_default() ||
                            decoder_->MayBeFromKubeApiserver(key, std::string(change.pair.value));
    is_foreign_[key] = is_foreign;
    count_ += is_foreign ? 1 : 0;
  } else if (change.id.revision.sub > 0) {
    deletions_.erase(change.id.revision.main);
  } else {
    const auto known = is_foreign_.find(key);
    const bool is_known = known != is_foreign_.end();
    deletions_[change.id.revision.main] = {key, is_known, is_known && known->second};
  }
}

absl::StatusOr<int64_t> UnknownAuthors::Count(const archive::ChangeSource& source,
                                              int64_t after) const {
  if (!keys_.is_default()) return count_ + std::ssize(deletions_);
  archive::KeySet older;
  for (const auto& [revision, deletion] : deletions_) {
    if (!deletion.is_version_known && after > 0) older.insert(deletion.key);
  }
  PINTLE_ASSIGN_OR_RETURN(const archive::Values values, source.ValuesOf(after, older));
  int64_t count = count_;
  for (const auto& [revision, deletion] : deletions_) {
    const auto pair = values.find(deletion.key);
    const bool is_unknown = deletion.is_version_known
                                ? deletion.is_foreign
                                : pair == values.end() || decoder_->MayBeFromKubeApiserver(
                                                              deletion.key, pair->second.value);
    count += is_unknown ? 1 : 0;
  }
  return count;
}

std::string UnknownAuthorsWarning(const UndoRequest& request, int64_t count) {
  return StrCat("changes whose authors are unknown: ", count,
                ". To reverse everyone's changes, run: ", request.Again({"--by"}, ""));
}

}  // namespace pintle::server::undo
