#include "server/storage/store/manifest.h"

#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/byte_codec.h"
#include "base/fault_point.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "server/storage/fatal.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/store/read_with_retries.h"

namespace pintle::server::storage {
namespace {

constexpr std::string_view kManifestMagic = "PINTLEMF";
constexpr uint64_t kManifestFormat = 1;
// The header and every commit have pages of their own, so a torn write damages nothing else.
constexpr uint64_t kManifestPageBytes = 4096;
constexpr uint64_t kNumberBytes = sizeof(uint64_t);

uint64_t FramedBytes(uint64_t body_bytes) {
  const uint64_t bytes = body_bytes + 2 * kNumberBytes;
  return (bytes + kManifestPageBytes - 1) / kManifestPageBytes * kManifestPageBytes;
}

// The checksum comes after the padding: a write that fails part-way never leaves a valid frame.
uint64_t AppendFrame(std::string& out, std::string_view body, uint64_t seed) {
  const size_t begin = out.size();
  base::AppendFixed64(out, body.size());
  out.append(body);
  out.resize(begin + FramedBytes(body.size()) - kNumberBytes);
  const uint64_t checksum = base::Hash64(std::string_view(out).substr(begin), seed);
  base::AppendFixed64(out, checksum);
  return checksum;
}

// The body of the frame at the front of `bytes`. `checksum` is its seed, and becomes its own.
std::optional<std::string_view> FirstFrame(std::string_view bytes, uint64_t& checksum) {
  uint64_t size = 0;
  if (!base::ByteReader(bytes).TakeFixed64(size) || size > bytes.size() ||
      FramedBytes(size) > bytes.size()) {
    return std::nullopt;
  }
  const size_t covered = FramedBytes(size) - kNumberBytes;
  uint64_t stored = 0;
  base::ByteReader(bytes.substr(covered)).TakeFixed64(stored);
  if (stored != base::Hash64(bytes.substr(0, covered), checksum)) return std::nullopt;
  checksum = stored;
  return bytes.substr(kNumberBytes, size);
}

std::string HeaderPage(uint64_t durable_bytes) {
  std::string body;
  base::AppendFixed64(body, durable_bytes);
  std::string page;
  AppendFrame(page, body, 0);
  return page;
}

// 0 if the header is torn, which happens only after a commit is durable.
uint64_t DurableBytesOf(std::string_view file) {
  uint64_t checksum = 0;
  uint64_t bytes = 0;
  base::ByteReader(FirstFrame(file, checksum).value_or("")).TakeFixed64(bytes);
  return bytes;
}

absl::Status WriteAndSync(File& file, uint64_t offset, std::string_view bytes, bool& written) {
  PINTLE_RETURN_IF_ERROR(file.WriteAt(offset, std::span(&bytes, 1)));
  written = true;
  base::FaultPoint("store.manifest_written");
  return DieUnlessOkOrFull(file.Sync(), "writing the store");
}

}  // namespace

Manifest::Manifest(FileSystem& files, std::string directory, uint64_t min_growth_bytes)
    : files_(files),
      directory_(std::move(directory)),
      path_(absl::StrCat(directory_, "/", kFileName)),
      min_growth_bytes_(min_growth_bytes) {}

absl::StatusOr<Committed> Manifest::Load() {
  const auto corrupt = [this](const std::string& what) {
    return absl::DataLossError(absl::StrCat(path_, " is corrupt: ", what));
  };
  PINTLE_ASSIGN_OR_RETURN(const uint64_t size, files_.FileSize(path_));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files_.OpenForWrite(path_));
  std::string bytes(size, '\0');
  if (const auto read = ReadWithRetries(*file, 0, size, bytes.data()); !read.ok())
    return corrupt(std::string(read.status().message()));
  std::vector<std::string_view> edits;
  for (bytes_ = kManifestPageBytes; bytes_ < size; bytes_ += FramedBytes(edits.back().size())) {
    const auto edit = FirstFrame(std::string_view(bytes).substr(bytes_), checksum_);
    if (!edit) break;
    edits.push_back(*edit);
  }
  if (edits.empty() || bytes_ < DurableBytesOf(bytes))
    return corrupt(absl::StrCat("the commit at offset ", bytes_, " cannot be read"));
  base::ByteReader first(edits.front());
  std::string_view magic;
  uint64_t format = 0;
  if (!first.TakeBytes(kManifestMagic.size(), magic) || magic != kManifestMagic ||
      !first.TakeFixed64(format)) {
    return corrupt("it does not start with a checkpoint");
  }
  if (format != kManifestFormat) {
    return absl::FailedPreconditionError(absl::StrCat(
        path_, " has format ", format, ", but this version supports format ", kManifestFormat));
  }
  edits.front() = first.rest();
  std::optional<Committed> committed = ReplayEdits(edits);
  if (!committed) return corrupt("its commits contradict each other");
  // The previous process may have been killed before it synced its last commit.
  PINTLE_RETURN_IF_ERROR(DieUnlessOkOrFull(file->Sync(), "opening the store"));
  PINTLE_RETURN_IF_ERROR(DieUnlessOkOrFull(files_.SyncFolder(directory_), "opening the store"));
  return *std::move(committed);
}

absl::Status Manifest::Verify() {
  std::string bytes(bytes_, '\0');
  const absl::StatusOr<std::unique_ptr<File>> file = files_.OpenForRead(path_);
  if (file.ok()) (*file)->DropCache();
  uint64_t checksum = 0;
  if (file.ok() && ReadWithRetries(**file, 0, bytes.size(), bytes.data()).ok()) {
    std::string_view rest = std::string_view(bytes).substr(kManifestPageBytes);
    while (const auto edit = FirstFrame(rest, checksum))
      rest.remove_prefix(FramedBytes(edit->size()));
  }
  if (checksum == checksum_ && DurableBytesOf(bytes) > 0) return absl::OkStatus();
  max_bytes_ = 0;
  return absl::DataLossError(path_ + " is corrupt");
}

absl::Status Manifest::Commit(const ManifestEdit& edit, const Committed& next) {
  if (!edit.added.empty())
    PINTLE_RETURN_IF_ERROR(DieUnlessOkOrFull(files_.SyncFolder(directory_), "writing the store"));
  base::FaultPoint("store.before_commit");
  // A file of another size was changed by a failed write, or by another program.
  const bool appends =
      !in_doubt_ && bytes_ < max_bytes_ && files_.FileSize(path_).value_or(0) == bytes_;
  PINTLE_RETURN_IF_ERROR(appends ? Append(EncodeEdit(next.sequence, edit))
                                 : Replace(EncodeCheckpoint(next)));
  in_doubt_ = false;
  base::FaultPoint("store.committed");
  return absl::OkStatus();
}

absl::Status Manifest::Append(const std::string& edit) {
  std::string frame;
  const uint64_t checksum = AppendFrame(frame, edit, checksum_);
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files_.OpenForWrite(path_));
  PINTLE_RETURN_IF_ERROR(WriteAndSync(*file, bytes_, frame, in_doubt_));
  checksum_ = checksum;
  bytes_ += frame.size();
  // The commit holds without its header, which only a copy-on-write file system lacks space for.
  bool written = false;
  const absl::Status header = WriteAndSync(*file, 0, HeaderPage(bytes_), written);
  return absl::IsResourceExhausted(header) ? absl::OkStatus() : header;
}

absl::Status Manifest::Replace(const std::string& checkpoint) {
  std::string body(kManifestMagic);
  base::AppendFixed64(body, kManifestFormat);
  body += checkpoint;
  std::string file = HeaderPage(kManifestPageBytes + FramedBytes(body.size()));
  const uint64_t checksum = AppendFrame(file, body, 0);
  if (absl::Status written = WriteDurably(files_, path_, file); !written.ok()) {
    if (absl::IsInternal(written)) DieUnlessOk(written, "writing the store");
    // While the temporary file exists, it has not been renamed.
    if (!files_.Remove(path_ + ".tmp").ok()) in_doubt_ = true;
    return written;
  }
  checksum_ = checksum;
  bytes_ = file.size();
  max_bytes_ = 2 * bytes_ + min_growth_bytes_;
  return absl::OkStatus();
}

}  // namespace pintle::server::storage
