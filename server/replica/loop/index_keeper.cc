#include "server/replica/loop/index_keeper.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "kv/index/index_file.h"

namespace pintle::server::replica {
namespace {

constexpr int64_t kWorthIt = 10;      // one in so many records is not in the file
constexpr int64_t kHardly = 100;      // one in so many is written between two looks
constexpr int64_t kRoomOfKey = 1024;  // that has to be free: ten times what is taken
constexpr size_t kReadBytes = size_t{1} << 20;

std::string PathIn(const std::string& folder) { return folder + "/index"; }
std::string UnfinishedIn(const std::string& folder) { return folder + "/index.tmp"; }

int64_t KeysOf(const kv::ReadView& view) {
  const std::string zero(1, '\0');
  const auto all = view.Range({.range = {zero, zero}, .count_only = true});
  return all.ok() ? all->count : 0;
}

}  // namespace

kv::ByteSource IndexKeeper::FileIn(storage::FileSystem& files, const std::string& folder) {
  auto opened = files.OpenForRead(PathIn(folder));
  if (!opened.ok()) return {};
  return [file = std::shared_ptr<storage::File>(*std::move(opened)),
          offset = uint64_t{0}]() mutable -> absl::StatusOr<std::string> {
    std::string bytes(kReadBytes, '\0');
    PINTLE_ASSIGN_OR_RETURN(const size_t size, file->ReadAt(offset, bytes.size(), bytes.data()));
    offset += size;
    bytes.resize(size);
    return bytes;
  };
}

bool IndexKeeper::Due(absl::Time now) {
  if (busy_) return true;
  if (now < next_look_) return false;
  next_look_ = now + options_.look_every;
  return true;
}

void IndexKeeper::Step(const Moment& moment) {
  if (writing_ != nullptr && writing_->folder != moment.folder) writing_.reset();
  absl::Status status;
  if (writing_ != nullptr) {
    status = WritePiece(moment);
  } else if (Wants(moment)) {
    status = Begin(moment);
  }
  if (!status.ok()) GiveUp(status);
  busy_ = writing_ != nullptr;
}

void IndexKeeper::RemoveIfStale(const std::string& folder, int64_t compact_revision) {
  const kv::ByteSource bytes = FileIn(files_, folder);
  if (!bytes || kv::IndexFileReader(bytes).ReadRevision().value_or(0) >= compact_revision) return;
  files_.Remove(PathIn(folder)).IgnoreError();
}

// Records that a start would have to read now.
int64_t IndexKeeper::UnreadOf(const Moment& moment) {
  if (known_folder_ != moment.folder) {
    known_folder_ = moment.folder;
    const kv::ByteSource bytes = FileIn(files_, moment.folder);
    kept_revision_ = bytes ? kv::IndexFileReader(bytes).ReadRevision().value_or(0) : 0;
  }
  const bool holds = kept_revision_ > 0 && kept_revision_ >= moment.view->compact_revision();
  return moment.view->revision() - (holds ? kept_revision_ : 0);
}

bool IndexKeeper::Wants(const Moment& moment) {
  const int64_t revision = moment.view->revision();
  const int64_t written = revision - std::exchange(seen_revision_, revision);
  const int64_t keys = KeysOf(*moment.view);
  if (keys < options_.least_keys || UnreadOf(moment) < std::max<int64_t>(1, keys / kWorthIt)) {
    wanted_since_ = absl::InfiniteFuture();
    return false;
  }
  wanted_since_ = std::min(wanted_since_, moment.now);
  if (!moment.index) return false;
  const bool calm = written <= keys / kHardly;
  return (calm || moment.now - wanted_since_ >= options_.longest_wait) &&
         HasRoom(moment.folder, keys);
}

bool IndexKeeper::HasRoom(const std::string& folder, int64_t keys) const {
  const absl::StatusOr<uint64_t> free = files_.FreeBytes(folder);
  return free.ok() && *free >= static_cast<uint64_t>(keys * kRoomOfKey);
}

absl::Status IndexKeeper::Begin(const Moment& moment) {
  PINTLE_ASSIGN_OR_RETURN(auto file, files_.OpenForWrite(UnfinishedIn(moment.folder)));
  PINTLE_RETURN_IF_ERROR(file->Truncate(0));
  writing_ = std::make_unique<Writing>(Writing{.folder = moment.folder,
                                               .revision = moment.view->revision(),
                                               .bytes = moment.index,
                                               .file = std::move(file)});
  return absl::OkStatus();
}

absl::Status IndexKeeper::WritePiece(const Moment& moment) {
  PINTLE_ASSIGN_OR_RETURN(const std::string piece, writing_->bytes());
  if (piece.empty()) return Finish(moment);
  const std::string_view view = piece;
  PINTLE_RETURN_IF_ERROR(writing_->file->WriteAt(writing_->size, std::span(&view, 1)));
  const uint64_t offset = std::exchange(writing_->size, writing_->size + piece.size());
  return writing_->file->WriteOut(offset, piece.size());
}

// A store that a crash takes back behind the file's revision has no use for it.
absl::Status IndexKeeper::Finish(const Moment& moment) {
  PINTLE_RETURN_IF_ERROR(moment.flush());
  PINTLE_RETURN_IF_ERROR(writing_->file->Sync());
  base::FaultPoint("index.synced");
  PINTLE_RETURN_IF_ERROR(files_.Rename(UnfinishedIn(moment.folder), PathIn(moment.folder)));
  PINTLE_RETURN_IF_ERROR(files_.SyncFolder(moment.folder));
  base::FaultPoint("index.kept");
  kept_revision_ = writing_->revision;
  writing_.reset();
  return absl::OkStatus();
}

void IndexKeeper::GiveUp(const absl::Status& why) {
  base::LogWarning("skipped saving the key index: {}", why.ToString());
  if (writing_ == nullptr) return;
  (void)files_.Remove(UnfinishedIn(writing_->folder));
  writing_.reset();
}

}  // namespace pintle::server::replica
