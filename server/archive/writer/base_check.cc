#include "server/archive/writer/base_check.h"

#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"

namespace pintle::server::archive {

absl::Status BaseCheck::Step(const std::string& series, const FileName& base, absl::Time now,
                             bool reads_on) {
  constexpr int kPassingFailures = 2;
  if (std::string path = PathOf(series, base); path != path_) {
    path_ = std::move(path);
    next_listing_ = now;
    pieces_ = pieces_read_ = failures_ = 0;
  }
  absl::Status read = Read(series, base, now, reads_on);
  failures_ = absl::IsUnavailable(read) ? failures_ + 1 : 0;
  return failures_ == 0 || failures_ > kPassingFailures ? read : absl::OkStatus();
}

absl::Status BaseCheck::Read(const std::string& series, const FileName& base, absl::Time now,
                             bool reads_on) {
  constexpr absl::Duration kListingInterval = absl::Hours(1);
  if (now >= next_listing_) {
    const absl::Status checked = CheckFile(series, base);
    if (!absl::IsUnavailable(checked)) next_listing_ = now + kListingInterval;
    PINTLE_RETURN_IF_ERROR(checked);
  }
  if (pieces_read_ >= pieces_ || (pieces_read_ > 0 && !reads_on)) return absl::OkStatus();
  absl::Status read = files_.Read(PiecePath(series, base, pieces_read_)).status();
  if (!absl::IsUnavailable(read)) ++pieces_read_;
  return read;
}

absl::Status BaseCheck::CheckFile(const std::string& series, const FileName& base) {
  const std::string directory = PiecesDirectory(series, base);
  PINTLE_ASSIGN_OR_RETURN(const Listing listing, files_.bucket().List(directory));
  PINTLE_ASSIGN_OR_RETURN(const Contents contents, files_.Read(path_));
  std::set<std::string> listed;
  for (const Listing::File& file : listing.files)
    listed.insert(absl::StrCat(directory, "/", file.name));
  for (uint64_t piece = 0; piece < contents.pieces; ++piece) {
    const std::string path = PiecePath(series, base, piece);
    if (!listed.contains(path)) return CorruptFile(path, "is missing");
  }
  if (contents.key_id != files_.keys().writing_id())
    return absl::FailedPreconditionError("the encryption key has changed");
  pieces_ = contents.pieces;
  return absl::OkStatus();
}

}  // namespace pintle::server::archive
