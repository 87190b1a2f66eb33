#include "server/replica/store/index_keeper.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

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
constexpr uint64_t kStepBytes = uint64_t{1} << 20;
constexpr uint64_t kUrgentStepBytes = 8 * kStepBytes;
constexpr int kMaxUpdates = 300;  // a day's compactions

std::string PathIn(const std::string& folder, int number = 0) {
  return folder + (number == 0 ? "/index" : "/index." + std::to_string(number));
}
std::string UnfinishedIn(const std::string& folder) { return folder + "/index.tmp"; }

int64_t KeysOf(const kv::ReadView& view) {
  const std::string zero(1, '\0');
  const auto all = view.Range({.range = {zero, zero}, .count_only = true});
  return all.ok() ? all->count : 0;
}

kv::ByteSource BytesOfFile(storage::FileSystem& files, const std::string& path,
                           size_t piece_bytes) {
  auto opened = files.OpenForRead(path);
  if (!opened.ok()) return {};
  return [file = std::shared_ptr<storage::File>(*std::move(opened)), piece_bytes,
          offset = uint64_t{0}]() mutable -> absl::StatusOr<std::string> {
    std::string bytes(piece_bytes, '\0');
    PINTLE_ASSIGN_OR_RETURN(const size_t size, file->ReadAt(offset, bytes.size(), bytes.data()));
    offset += size;
    bytes.resize(size);
    return bytes;
  };
}

}  // namespace

kv::ByteSource IndexKeeper::FileIn(storage::FileSystem& files, const std::string& folder) {
  kv::ByteSource first = BytesOfFile(files, PathIn(folder), kReadBytes);
  if (!first) return {};
  return [&files, folder, file = std::move(first),
          number = 0]() mutable -> absl::StatusOr<std::string> {
    for (; file; file = BytesOfFile(files, PathIn(folder, ++number), kReadBytes)) {
      absl::StatusOr<std::string> bytes = file();
      if (!bytes.ok() || !bytes->empty()) return bytes;
    }
    return std::string();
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
  if (waiting_update_ && waiting_update_->folder != moment.folder) waiting_update_.reset();
  absl::Status status = BeginWaitingUpdate();
  if (status.ok() && writing_ == nullptr && Wants(moment)) status = Begin(moment);
  if (status.ok()) status = WriteSome(moment);
  if (!status.ok()) GiveUp(status);
  busy_ = writing_ != nullptr || waiting_update_.has_value();
}

void IndexKeeper::BeforeCompaction(const Moment& moment) {
  if (!waiting_update_) waiting_update_ = moment;
  Step(moment);
}

absl::Status IndexKeeper::BeginWaitingUpdate() {
  if (writing_ != nullptr || !waiting_update_) return absl::OkStatus();
  const Moment moment = *std::exchange(waiting_update_, std::nullopt);
  FindFiles(moment.folder);
  const bool useful = moment.view->revision() > kept_revision_ && MayUpdate(moment) &&
                      HasRoom(moment.folder, KeysOf(*moment.view));
  return useful ? Begin(moment) : absl::OkStatus();
}

// Faster while a compaction has passed the file: until it is current, a start reads every record.
absl::Status IndexKeeper::WriteSome(const Moment& moment) {
  if (writing_ == nullptr) return absl::OkStatus();
  const bool passed = kept_revision_ > 0 && kept_revision_ < moment.view->compact_revision();
  const uint64_t end = writing_->size + (passed ? kUrgentStepBytes : kStepBytes);
  while (writing_ != nullptr && writing_->size < end) PINTLE_RETURN_IF_ERROR(WritePiece(moment));
  return absl::OkStatus();
}

void IndexKeeper::RemoveIfStale(const std::string& folder, int64_t compact_revision) {
  FindFiles(folder);
  if (kept_revision_ >= compact_revision || busy_) return;
  RemoveUpdates(folder);
  files_.Remove(PathIn(folder)).IgnoreError();
  kept_revision_ = 0;
}

// Only their heads are read, so nothing is built on what an earlier run has written.
void IndexKeeper::FindFiles(const std::string& folder) {
  constexpr size_t kHeadBytes = 64;
  if (std::exchange(known_folder_, folder) == folder) return;
  kept_revision_ = update_room_ = 0;
  for (int number = 0;; ++number) {
    const kv::ByteSource bytes = BytesOfFile(files_, PathIn(folder, number), kHeadBytes);
    if (!bytes) return;
    kv::IndexFileReader reader(bytes);
    const absl::StatusOr<int64_t> revision = reader.ReadRevision();
    if (!revision.ok() || reader.since() != kept_revision_) return;
    kept_revision_ = *revision;
  }
}

void IndexKeeper::RemoveUpdates(const std::string& folder) {
  for (const std::string& name : files_.List(folder).value_or(std::vector<std::string>())) {
    const std::string path = folder + "/" + name;
    if (name.starts_with("index.") && path != UnfinishedIn(folder))
      files_.Remove(path).IgnoreError();
  }
  updates_ = 0;
  update_room_ = 0;
}

bool IndexKeeper::MayUpdate(const Moment& moment) const {
  return update_room_ > 0 && updates_ < kMaxUpdates && moment.index &&
         moment.index(kept_revision_) != nullptr;
}

bool IndexKeeper::Wants(const Moment& moment) {
  FindFiles(moment.folder);
  const int64_t revision = moment.view->revision();
  const int64_t written = revision - std::exchange(seen_revision_, revision);
  const int64_t keys = KeysOf(*moment.view);
  const bool holds = kept_revision_ > 0 && kept_revision_ >= moment.view->compact_revision();
  const int64_t unread = revision - (holds ? kept_revision_ : 0);  // records, at a start
  if (keys < options_.least_keys || unread < std::max<int64_t>(1, keys / kWorthIt)) {
    wanted_since_ = absl::InfiniteFuture();
    return false;
  }
  wanted_since_ = std::min(wanted_since_, moment.now);
  if (!moment.index) return false;
  const bool calm = written <= keys / kHardly;
  const bool saves_file = !holds && MayUpdate(moment);
  return (calm || saves_file || moment.now - wanted_since_ >= options_.longest_wait) &&
         HasRoom(moment.folder, keys);
}

bool IndexKeeper::HasRoom(const std::string& folder, int64_t keys) const {
  const absl::StatusOr<uint64_t> free = files_.FreeBytes(folder);
  return free.ok() && *free >= static_cast<uint64_t>(keys * kRoomOfKey);
}

absl::Status IndexKeeper::Begin(const Moment& moment) {
  PINTLE_ASSIGN_OR_RETURN(auto file, files_.OpenForWrite(UnfinishedIn(moment.folder)));
  PINTLE_RETURN_IF_ERROR(file->Truncate(0));
  const bool updates = MayUpdate(moment);
  writing_ = std::make_unique<Writing>(Writing{.folder = moment.folder,
                                               .revision = moment.view->revision(),
                                               .number = updates ? updates_ + 1 : 0,
                                               .bytes = moment.index(updates ? kept_revision_ : 0),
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
  PINTLE_RETURN_IF_ERROR(
      files_.Rename(UnfinishedIn(moment.folder), PathIn(moment.folder, writing_->number)));
  PINTLE_RETURN_IF_ERROR(files_.SyncFolder(moment.folder));
  base::FaultPoint("index.kept");
  kept_revision_ = writing_->revision;
  if (writing_->number == 0) RemoveUpdates(moment.folder);  // which no longer fit
  updates_ = writing_->number;
  const auto size = static_cast<int64_t>(writing_->size);
  update_room_ = updates_ == 0 ? size : update_room_ - size;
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
