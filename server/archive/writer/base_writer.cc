#include "server/archive/writer/base_writer.h"

#include <utility>

#include "base/check.h"
#include "base/status_macros.h"
#include "server/archive/format/key_index.h"
#include "server/archive/writer/slices.h"

namespace pintle::server::archive {

BaseWriter::BaseWriter(ArchiveFiles& files, std::string series, FileName name, Capture capture,
                       size_t piece_bytes, std::string suspect)
    : files_(files),
      series_(std::move(series)),
      capture_(std::move(capture)),
      piece_bytes_(piece_bytes),
      name_(name),
      suspect_(std::move(suspect)),
      index_{.origin = capture_.origin} {
  PINTLE_CHECK(name_.is_base() && name_.last == capture_.store.revision, "a base is of its store");
  PINTLE_CHECK(IsWithin(name_, capture_.origin.epochs), "a base ends in its writer's history");
}

absl::StatusOr<bool> BaseWriter::Step() {
  if (std::string cursor = suspect_; !cursor.empty()) {
    Contents unused;
    PINTLE_RETURN_IF_ERROR(AddPiece(capture_.store, cursor, piece_bytes_, unused));
    suspect_.clear();
  }
  if (pieces_ == 0 || !cursor_.empty()) PINTLE_RETURN_IF_ERROR(WriteNextPiece());
  if (!cursor_.empty()) return false;
  PINTLE_RETURN_IF_ERROR(WriteBaseFile());
  if (pieces_ >= kMinIndexedPieces)  // readers manage without it
    files_.Write(IndexPath(series_, {IndexKind::kBase, name_}), index_).IgnoreError();
  return true;
}

absl::Status BaseWriter::WriteNextPiece() {
  Contents piece{.origin = capture_.origin};
  std::string next = cursor_;
  PINTLE_RETURN_IF_ERROR(AddPiece(capture_.store, next, piece_bytes_, piece));
  PINTLE_RETURN_IF_ERROR(files_.Write(PiecePath(series_, name_, pieces_), piece).status());
  cursor_ = std::move(next);
  ++pieces_;
  const auto records = is_indexing_ ? RecordsOf(piece.entries) : std::nullopt;
  if (records) AppendEntry(index_.entries, "", KeyListOf(*records));
  is_indexing_ = records && index_.entries.size() < kMaxIndexBytes;
  return absl::OkStatus();
}

absl::Status BaseWriter::WriteBaseFile() {
  PINTLE_CHECK(pieces_ > 0 && cursor_.empty(), "a base's own file follows all its pieces");
  const replica::HeldStore& store = capture_.store;
  Contents base{.origin = capture_.origin, .pieces = pieces_};
  PINTLE_RETURN_IF_ERROR(AddAuth(*store.content, /*archived_auth=*/"", base));
  PINTLE_ASSIGN_OR_RETURN(base.witness, ReadWitness(store, store.revision));
  PINTLE_ASSIGN_OR_RETURN(base.first_readable, ReadFirstReadable(*store.content));
  return files_.Write(PathOf(series_, name_), base).status();
}

}  // namespace pintle::server::archive
