// BaseWriter: copies one frozen store into the archive, a piece at a time. The base's own file
// comes last, so a base is whole or absent. One thread.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/format/names.h"
#include "server/archive/writer/capture.h"

namespace pintle::server::archive {

class BaseWriter {
 public:
  // `suspect`: the cursor() at which the previous attempt met damage, or empty. That piece is read
  // first, so that each attempt does not upload the pieces before it again.
  BaseWriter(ArchiveFiles& files, std::string series, FileName name, Capture capture,
             size_t piece_bytes, std::string suspect = "");

  // True: the base is complete. After an error, the same piece is tried again.
  absl::StatusOr<bool> Step();
  const FileName& name() const { return name_; }
  // Of the piece that is read next.
  const std::string& cursor() const { return suspect_.empty() ? cursor_ : suspect_; }

 private:
  absl::Status WriteNextPiece();
  absl::Status WriteBaseFile();

  ArchiveFiles& files_;
  const std::string series_;
  const Capture capture_;
  const size_t piece_bytes_;
  const FileName name_;
  std::string suspect_;
  std::string cursor_;
  uint64_t pieces_ = 0;
  Contents index_;  // of the first pieces, up to kMaxIndexBytes
  bool is_indexing_ = true;
};

}  // namespace pintle::server::archive
