#include "server/storage/data_dir.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/storage/foreign_files.h"
#include "server/storage/layout.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/log/wal_witness.h"
#include "server/storage/set_aside.h"

namespace pintle::server::storage {
namespace {

std::string FirstLinesOf(DataDirFormat format) {
  return absl::StrCat("pintle data-dir\nformat ", static_cast<int>(format), "\n");
}

std::string IdentityText(DataDirFormat format, const WalIdentity& identity, DataDirId id) {
  return WithChecksum(absl::StrFormat("%scluster %x\nmember %x\nid %016x%016x\n",
                                      FirstLinesOf(format), identity.cluster_id, identity.member_id,
                                      id.high, id.low));
}

std::string PointerText(uint64_t store) {
  return WithChecksum(absl::StrFormat("store-%d\n", store));
}

bool ParseHex(std::string_view text, uint64_t& value) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, 16);
  return !text.empty() && error == std::errc() && end == text.data() + text.size();
}

// The hexadecimal number behind `name` and a space in that line.
bool TakeHex(std::string_view line, std::string_view name, uint64_t& value) {
  return line.starts_with(name) && line.size() > name.size() + 1 &&
         ParseHex(line.substr(name.size() + 1), value);
}

// But for those names.
bool HoldsNothing(FileSystem& files, const std::string& folder,
                  const std::vector<std::string>& but_for) {
  const absl::StatusOr<std::vector<std::string>> names = files.List(folder);
  return names.ok() && std::all_of(names->begin(), names->end(), [&](const std::string& name) {
           return std::count(but_for.begin(), but_for.end(), name) > 0;
         });
}

// A first start that was cut short leaves an empty one, or a disk for the log is mounted in it.
bool IsNewMember(FileSystem& files, const std::string& member) {
  const std::string log = member + "/log";
  return HoldsNothing(files, member, {"identity.tmp", "log"}) &&
         (!files.Exists(log) || HoldsNothing(files, log, {"lost+found"}));
}

absl::Status RefuseOtherData(FileSystem& files, const std::string& path, const LogPlace& log) {
  if (!files.Exists(path)) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> names, files.List(path));
  const std::string member = path + "/member";
  if (files.Exists(member + "/identity") || files.Exists(member + "/lock")) return absl::OkStatus();
  std::erase_if(names, [&](const std::string& name) {
    if (IsIgnoredEntry(name) || log.IsWithin(absl::StrCat(path, "/", name))) return true;
    if (name == "member") return IsNewMember(files, member);
    // What stays of a migration from etcd when the member's data is replaced.
    if (name == "proxy") return !files.Exists(path + "/proxy/");
    return name == "pintle" && HoldsNothing(files, path + "/pintle", {});
  });
  const absl::Status foreign = CheckAreForeign(files, path, names);
  if (foreign.ok()) return foreign;
  return absl::FailedPreconditionError(
      absl::StrCat("--data-dir=", foreign.message(),
                   ": correct the flag, or move that elsewhere to start a new member"));
}

// The number in "store-<n>"; 0 for other names.
uint64_t StoreNumber(std::string_view name) {
  constexpr std::string_view kPrefix = "store-";
  if (!name.starts_with(kPrefix)) return 0;
  name.remove_prefix(kPrefix.size());
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number);
  return error == std::errc() && end == name.data() + name.size() ? number : 0;
}

// A switch whose directory sync failed has replaced the pointer all the same. If the store that it
// names were removed, a restart would remove the previous one too.
absl::Status UndoFailedSwitch(FileSystem& files, const std::string& member, uint64_t number) {
  const std::string path = member + "/store";
  const absl::StatusOr<std::string> text = files.ReadWhole(path);
  if (text.ok() && *text == PointerText(number)) return absl::OkStatus();
  return WriteDurably(files, path, PointerText(number));
}

constexpr char kUsedMark[] = "/used";
constexpr char kUnmatchedPrefix[] = "set-aside-unmatched-";
constexpr size_t kMaxUnmatched = 4;

// Tells a store that an outdated pointer precedes from an unfinished one. None precedes the first.
// After a failure, the next start tries again.
void MarkUsed(FileSystem& files, const std::string& folder, uint64_t number) {
  if (number > 1 && !files.Exists(folder + kUsedMark))
    files.OpenForWrite(folder + kUsedMark).status().IgnoreError();
}

// Returns the new path.
absl::StatusOr<std::string> SetAsideStore(FileSystem& files, const std::string& member,
                                          const std::string& name) {
  std::string target = UnusedPath(files, absl::StrCat(member, "/", kSetAsidePrefix, name));
  PINTLE_RETURN_IF_ERROR(files.Rename(absl::StrCat(member, "/", name), target));
  PINTLE_RETURN_IF_ERROR(files.SyncFolder(member));
  return target;
}

// For a pointer that cannot be trusted: any store but the one in use may be the only good copy.
absl::Status SetAsideOtherStores(FileSystem& files, const std::string& member, uint64_t in_use) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(member));
  for (const std::string& name : names) {
    if (const uint64_t number = StoreNumber(name); number == 0 || number == in_use) continue;
    PINTLE_ASSIGN_OR_RETURN(const std::string target, SetAsideStore(files, member, name));
    base::LogWarning("{}/store names no existing store; using store-{}, and keeping {} as {}",
                     member, in_use, name, target);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<DataDirIdentity> ParseIdentity(const std::string& text) {
  if (!IsIntact(text)) return absl::DataLossError("the identity file is corrupt");
  const std::vector<std::string> lines = absl::StrSplit(text, '\n');
  DataDirIdentity found;
  if (text.starts_with(FirstLinesOf(DataDirFormat::kLeveldb)))
    found.format = DataDirFormat::kLeveldb;
  if (!text.starts_with(FirstLinesOf(found.format)) || lines.size() < 6 || lines[4].size() != 35 ||
      !TakeHex(lines[2], "cluster", found.cluster_id) ||
      !TakeHex(lines[3], "member", found.member_id) ||
      !ParseHex(std::string_view(lines[4]).substr(3, 16), found.id.high) ||
      !ParseHex(std::string_view(lines[4]).substr(19), found.id.low)) {
    return absl::FailedPreconditionError(
        "unsupported data directory format (expected format 2 or 3)");
  }
  return found;
}

absl::StatusOr<uint64_t> ParsePointer(const std::string& text) {
  const uint64_t number = StoreNumber(text.substr(0, text.find('\n')));
  if (!IsIntact(text) || number == 0)
    return absl::DataLossError("the store pointer file is corrupt");
  return number;
}

absl::StatusOr<DataDirIdentity> IdentityIn(FileSystem& files, const std::string& data_dir) {
  absl::StatusOr<DataDirIdentity> found = absl::NotFoundError("the identity file is missing");
  for (const char* name : kIdentityCopies) {
    const absl::StatusOr<std::string> text = files.ReadWhole(data_dir + "/member" + name);
    if (absl::IsNotFound(text.status()) || found.ok()) continue;
    found = text.ok() ? ParseIdentity(*text) : text.status();
  }
  return found;
}

absl::StatusOr<Stores> StoresIn(FileSystem& files, const std::string& data_dir) {
  const std::string pointer = data_dir + "/member/store";
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(ParentOf(pointer)));
  std::set<uint64_t> numbers;
  for (const std::string& name : names) numbers.insert(StoreNumber(name));
  numbers.erase(0);
  const absl::StatusOr<std::string> text = files.ReadWhole(pointer);
  const absl::StatusOr<uint64_t> named = text.ok() ? ParsePointer(*text) : text.status();
  const uint64_t active = named.value_or(numbers.empty() ? 1 : *numbers.begin());
  Stores stores{absl::StrCat(pointer, "-", active), named.status(), {}};
  if (!named.ok() || numbers.erase(active) == 0) return stores;
  for (const uint64_t number : numbers) {
    const std::string folder = absl::StrCat(pointer, "-", number);
    if (number < active || !files.Exists(folder + kUsedMark)) stores.obsolete.push_back(folder);
  }
  return stores;
}

std::vector<std::string> UnmatchedDataIn(FileSystem& files, const std::string& data_dir) {
  std::vector<std::string> found;
  for (const std::string& name : files.List(data_dir).value_or(std::vector<std::string>())) {
    if (name.starts_with(kUnmatchedPrefix)) found.push_back(absl::StrCat(data_dir, "/", name));
  }
  return found;
}

std::string DataDir::StoreFolder(uint64_t number) const {
  return absl::StrCat(member_, "/store-", number);
}

absl::StatusOr<std::unique_ptr<DataDir>> DataDir::Claim(FileSystem& files, const std::string& path,
                                                        const WalIdentity& identity,
                                                        DataDirId fresh,
                                                        const std::string& wal_dir) {
  std::unique_ptr<DataDir> dir(new DataDir(files, path, wal_dir));
  PINTLE_RETURN_IF_ERROR(RefuseOtherData(files, path, dir->log_));
  PINTLE_RETURN_IF_ERROR(MakeFolders(files, dir->member_));
  PINTLE_RETURN_IF_ERROR(dir->Lock());
  PINTLE_RETURN_IF_ERROR(dir->LoadIdentity(identity, fresh));
  PINTLE_RETURN_IF_ERROR(dir->LoadPointer());
  PINTLE_RETURN_IF_ERROR(dir->RemoveStores(/*newer=*/true));
  PINTLE_RETURN_IF_ERROR(files.SyncFolder(path));
  PINTLE_RETURN_IF_ERROR(files.SyncFolder(ParentOf(path)));
  return dir;
}

absl::Status DataDir::Lock() {
  absl::StatusOr<std::unique_ptr<FileLock>> lock = files_.Lock(member_ + "/lock");
  if (absl::IsFailedPrecondition(lock.status())) {
    return absl::FailedPreconditionError(
        absl::StrCat(path_, " is in use by another process (", std::string(lock.status().message()),
                     "): stop that process, or use another --data-dir"));
  }
  PINTLE_ASSIGN_OR_RETURN(lock_, std::move(lock));
  // A process that was killed may have left a rename that is visible and not yet durable.
  return files_.SyncFolder(member_);
}

// NOT_FOUND: neither copy exists.
absl::Status DataDir::ReadIdentity() {
  const absl::StatusOr<DataDirIdentity> found = IdentityIn(files_, path_);
  if (!found.ok()) {
    return absl::Status(
        found.status().code(),
        absl::StrCat(std::string(found.status().message()), ": ", member_,
                     ". Restore it, or remove this member and add it again as a new one"));
  }
  id_ = found->id;
  identity_ = found->of_log();
  format_ = found->format;
  return absl::OkStatus();
}

absl::Status DataDir::WriteIdentity(DataDirFormat format) {
  const std::string text = IdentityText(format, identity_, id_);
  for (const char* name : kIdentityCopies) {
    if (files_.ReadWhole(member_ + name).value_or("") != text)
      PINTLE_RETURN_IF_ERROR(WriteDurably(files_, member_ + name, text));
  }
  format_ = format;
  return absl::OkStatus();
}

absl::Status DataDir::SetFormat(DataDirFormat format) {
  return format == format_ ? absl::OkStatus() : WriteIdentity(format);
}

absl::Status DataDir::LoadIdentity(const WalIdentity& wanted, DataDirId fresh) {
  const absl::Status read = ReadIdentity();
  created_ = absl::IsNotFound(read);
  // A new identity would disown the WAL, which may be in a directory that is not mounted.
  if (created_ && (files_.Exists(member_ + "/store") ||
                   (log_folder() == member_ + "/log" && log_.HasSegments())))
    return absl::DataLossError(read.message());
  if (created_) {
    id_ = fresh;
    identity_ = {wanted.cluster_id, wanted.member_id, id_.high};
  } else {
    PINTLE_RETURN_IF_ERROR(read);
  }
  if (identity_.cluster_id != wanted.cluster_id || identity_.member_id != wanted.member_id) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the data directory of ", member_,
        " belongs to another member or cluster: check --data-dir, --name, --initial-cluster and "
        "--initial-cluster-token, or use an empty data directory"));
  }
  PINTLE_RETURN_IF_ERROR(CheckLog());
  return WriteIdentity(format_);
}

// Where there is an identity there is a witness, from before it, or at least a log. A member that
// has lost both would act as if it had never promised anything.
absl::Status DataDir::CheckLog() {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<WalWitness> witness,
                          WalWitness::Open(files_, log_.witness(), identity_));
  if (created_) {
    PINTLE_RETURN_IF_ERROR(log_.Begin());
    return witness->Write({});
  }
  PINTLE_RETURN_IF_ERROR(log_.Check(identity_, witness->mark()));
  if (witness->mark() || log_.HasSegments()) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(
      "the WAL in ", log_folder(), " is missing, and so is its witness file (", log_.witness(),
      "): this member has lost its votes and acknowledged entries. Restore its data directory, or "
      "remove the member and add it again with an empty one"));
}

// A pointer that is damaged or lost: the lowest store was complete once, of a higher one nothing is
// known. If the log no longer reaches back to it, whoever opens both finds out.
absl::Status DataDir::LoadPointer() {
  PINTLE_ASSIGN_OR_RETURN(const Stores stores, StoresIn(files_, path_));
  store_ = pointer_ = StoreNumber(stores.active.substr(member_.size() + 1));
  if (stores.pointer.ok() && files_.Exists(stores.active)) {
    MarkUsed(files_, stores.active, store_);
    return absl::OkStatus();
  }
  PINTLE_RETURN_IF_ERROR(SetAsideOtherStores(files_, member_, store_));
  return stores.pointer.ok() ? absl::OkStatus() : WritePointer(store_);
}

absl::Status DataDir::WritePointer(uint64_t number) {
  base::FaultPoint("data_dir.before_pointer");
  PINTLE_RETURN_IF_ERROR(WriteDurably(files_, member_ + "/store", PointerText(number)));
  store_ = pointer_ = number;
  base::FaultPoint("data_dir.after_pointer");
  MarkUsed(files_, StoreFolder(number), number);
  return absl::OkStatus();
}

std::string DataDir::store_folder() const {
  const std::lock_guard lock(mutex_);
  return StoreFolder(store_);
}

absl::Status DataDir::MarkDiverged() {
  {
    const std::lock_guard lock(mutex_);
    diverged_ = store_;
  }
  return WriteDurably(files_, diverged_path(),
                      WithChecksum("this store differs from the majority's\n"));
}

absl::StatusOr<std::string> DataDir::NewStoreFolder() {
  const std::lock_guard lock(mutex_);
  const std::string folder = StoreFolder(store_ + 1);
  PINTLE_RETURN_IF_ERROR(UndoFailedSwitch(files_, member_, pointer_));
  PINTLE_RETURN_IF_ERROR(files_.RemoveFolder(folder));
  PINTLE_RETURN_IF_ERROR(files_.MakeFolder(folder));
  PINTLE_RETURN_IF_ERROR(files_.SyncFolder(member_));
  base::FaultPoint("data_dir.new_store_begun");
  return folder;
}

absl::Status DataDir::DropNewStore() {
  const std::lock_guard lock(mutex_);
  PINTLE_RETURN_IF_ERROR(UndoFailedSwitch(files_, member_, pointer_));
  return files_.RemoveFolder(StoreFolder(store_ + 1));
}

absl::Status DataDir::UseNewStore() {
  const std::lock_guard lock(mutex_);
  return WritePointer(store_ + 1);
}

void DataDir::UseNewStoreProvisionally() {
  const std::lock_guard lock(mutex_);
  ++store_;
}

absl::Status DataDir::ConfirmStore() {
  const std::lock_guard lock(mutex_);
  return WritePointer(store_);
}

uint64_t DataDir::StoreBytes() const {
  uint64_t bytes = 0;
  const auto names_in = [this](const std::string& folder) {
    return files_.List(folder).value_or(std::vector<std::string>());
  };
  for (const std::string& store : names_in(member_)) {
    if (StoreNumber(store) == 0) continue;
    const std::string folder = absl::StrCat(member_, "/", store, "/");
    // What is removed meanwhile counts no more.
    for (const std::string& name : names_in(folder)) {
      bytes += files_.FileSize(folder + name).value_or(0);
    }
  }
  return bytes;
}

absl::Status DataDir::RemoveOldStores() {
  const std::lock_guard lock(mutex_);
  return RemoveStores(/*newer=*/false);
}

std::string DataDir::UnmatchedFolder(uint64_t store) const {
  return absl::StrFormat("%s/%s%08x-%d", path_, kUnmatchedPrefix, id_.low >> 32, store);
}

// An attempt that was interrupted is repeated in the same directory.
absl::StatusOr<std::string> DataDir::SetAsideUnmatched() {
  std::unique_lock lock(mutex_);
  const uint64_t store = pointer_;
  lock.unlock();
  const std::string target = UnmatchedFolder(store);
  if (!files_.Exists(target) && UnmatchedDataIn(files_, path_).size() >= kMaxUnmatched) {
    return absl::ResourceExhaustedError(absl::StrCat("delete or move one of the ", kMaxUnmatched,
                                                     " directories ", path_, "/", kUnmatchedPrefix,
                                                     "*"));
  }
  const std::string member = target + "/member";
  const bool is_new = !files_.Exists(member + "/identity");
  absl::Status written = CopyWal(files_, log_folder(), member + "/log");
  if (written.ok()) written = WriteDurably(files_, member + "/store", PointerText(store));
  if (written.ok())
    written = WriteDurably(files_, member + "/identity", IdentityText(format_, identity_, id_));
  if (written.ok()) return target;
  // A partial copy would keep the disk full, and `pintle status` would report it as a whole one.
  if (is_new) files_.RemoveFolder(target).IgnoreError();
  return written;
}

absl::Status DataDir::RemoveStores(bool newer) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files_.List(member_));
  for (const auto& name : names) {
    const uint64_t number = StoreNumber(name);
    if (number == 0 || number == store_ || number == pointer_) continue;
    if (number > store_ && !newer) continue;
    base::FaultPoint("data_dir.before_remove_store");
    if (const std::string kept = UnmatchedFolder(number) + "/member";
        files_.Exists(kept) && !files_.Exists(absl::StrCat(kept, "/", name))) {
      PINTLE_RETURN_IF_ERROR(files_.Rename(StoreFolder(number), absl::StrCat(kept, "/", name)));
      PINTLE_RETURN_IF_ERROR(files_.SyncFolder(kept));
      PINTLE_RETURN_IF_ERROR(files_.SyncFolder(member_));
      continue;
    }
    const bool is_successor = number > store_ && files_.Exists(StoreFolder(number) + kUsedMark);
    if (!is_successor && number != diverged_ &&
        !files_.Exists(StoreFolder(number) + kDivergedMark)) {
      PINTLE_RETURN_IF_ERROR(files_.RemoveFolder(StoreFolder(number)));
      continue;
    }
    // The pointer or the majority may have been wrong.
    PINTLE_ASSIGN_OR_RETURN(const std::string target, SetAsideStore(files_, member_, name));
    base::LogWarning("keeping the store that {} as {}",
                     is_successor ? "is newer than member/store" : "differed from the majority's",
                     target);
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::storage
