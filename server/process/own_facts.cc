#include "server/process/own_facts.h"

#include <sys/stat.h>

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/log.h"
#include "net/tls/expiring_clients.h"
#include "proto/pintle/state.pb.h"
#include "server/etcd/version.h"
#include "server/health/damage.h"
#include "server/health/replica_facts.h"
#include "server/metrics/build_info.h"
#include "server/process/config/shared_settings.h"
#include "server/process/keyring/rotation.h"
#include "server/replica/membership/member_codec.h"
#include "server/storage/layout.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server {
namespace {

constexpr absl::Duration kMeasurementLasts = absl::Seconds(1);
constexpr size_t kMaxListed = 16;

health::Details DetailsOfConfig(const Config& config) {
  health::Details details{.settings = SharedSettings(config),
                          .forces_new_cluster = config.force_new_cluster && !config.is_recovering,
                          .wants_archive = config.archive.url != ArchiveConfig::kNone,
                          .check_interval = config.corrupt_check_time,
                          .backup_max_age = config.backup_max_age};
  for (const std::string& key : config.ignored_keys) {
    if (details.ignored_keys.size() < kMaxListed)
      details.ignored_keys.push_back(key.substr(0, 100));
  }
  if (!config.api_listen_urls.empty()) details.encryption.emplace();
  if (config.keyring.empty()) return details;
  if (const absl::StatusOr<keyring::Keyring> own = keyring::ReadKeyring(config.keyring); own.ok()) {
    details.rotation_id = keyring::RotationId(*own);
    details.rotation_step = keyring::RotationStepOf(*own);
  }
  return details;
}

std::optional<absl::Time> ReadBackupNote(const std::string& path) {
  const std::string text = storage::MakePosixFileSystem()->ReadWhole(path).value_or("");
  int64_t seconds = 0;
  if (!storage::IsIntact(text) || !absl::SimpleAtoi(text.substr(0, text.find('\n')), &seconds))
    return std::nullopt;
  return absl::FromUnixSeconds(seconds);
}

// On a full disk, no note is better than an outdated one. The log has the keys too.
void UpdateDamageNote(const std::string& path, const replica::DamageReport& damage) {
  const auto files = storage::MakePosixFileSystem(storage::Syncs::kNever);
  const std::string note = health::DamageNote(damage);
  if (files->ReadWhole(path).value_or("") == note) return;
  if (note.empty() || !storage::WriteDurably(*files, path, note).ok())
    files->Remove(path).IgnoreError();
}

}  // namespace

OwnFacts::OwnFacts(const Config& config, EncryptionProbe encryption,
                   std::shared_ptr<const archive::ArchiverThread> archiver)
    : directories_{config.data_dir, config.wal_dir},
      backup_note_(config.data_dir + storage::kLastBackupPath),
      damage_note_(config.data_dir + storage::kDamagePath),
      encryption_(std::move(encryption)),
      archiver_(std::move(archiver)),
      fixed_(DetailsOfConfig(config)),
      last_backup_(ReadBackupNote(backup_note_)) {}

void OwnFacts::Attach(replica::Member& member, uint64_t quota_bytes) {
  quota_bytes_ = quota_bytes;
  // The identity is written again only for a repair or another format.
  const std::string identity =
      absl::StrCat(directories_.front(), storage::kMemberPath, storage::kIdentityCopies[0]);
  if (struct stat info{}; stat(identity.c_str(), &info) == 0)
    data_created_ = absl::FromTimeT(info.st_mtime);
  member_ = &member;
}

std::optional<health::MemberFacts> OwnFacts::Read() {
  replica::Member* const member = member_;
  if (member == nullptr) return std::nullopt;
  health::MemberFacts facts = health::ReplicaFacts(*member, DetailsOf(*member));
  facts.version = etcd::ReportedVersion();
  facts.release = metrics::Release();
  facts.commit = metrics::Commit();
  facts.quota_bytes = quota_bytes_;
  bool measures = false;
  if (!facts.details->is_measured) {
    const base::MutexLock lock(mutex_);
    measures = !std::exchange(is_measuring_, true);
  }
  if (measures) member->RunInBackground([self = shared_from_this()] { self->Measure(); });
  return facts;
}

std::string OwnFacts::TextForClient() {
  health::MemberFacts facts = Read().value_or(health::MemberFacts());
  const replica::Member& member = *member_;
  pintlepb::MemberList list;
  replica::ToProto(
      replica::MemberList{.members = member.members(), .feature_level = member.feature_level()},
      list);
  facts.member_list = absl::Base64Escape(list.SerializeAsString());
  return health::FactsJson(facts);
}

std::optional<std::string> OwnFacts::TryWrite() {
  replica::Member* const member = member_;
  if (member == nullptr) return std::nullopt;
  return trial_writer_->Try(*member);
}

health::Details OwnFacts::DetailsOf(const replica::Member& member) {
  const absl::Time now = replica::SteadyClock().Now();
  health::Details details = fixed_;
  if (details.encryption) details.encryption = encryption_.key_ids();
  const replica::DamageReport damage = member.counters().damage.Get();
  if (archiver_ != nullptr) details.archive = archiver_->report();
  if (details.archive && details.archive->newest)
    details.archive_age =
        std::max(absl::Now() - details.archive->newest->time, absl::ZeroDuration());
  details.expiring_clients = net::ExpiringClients(absl::Now());
  details.uptime = now - started_;
  details.data_dir_age = std::max(absl::Now() - data_created_, absl::ZeroDuration());
  if (const int64_t compared = member.counters().content_compared_ns; compared != 0)
    details.check_age = now - absl::FromUnixNanos(compared);
  const base::MutexLock lock(mutex_);
  if (last_backup_)
    details.backup_age = std::max(absl::Now() - *last_backup_, absl::ZeroDuration());
  details.is_measured = now - measured_ < kMeasurementLasts && damage == noted_damage_;
  details.free_bytes = free_bytes_;
  details.unreadable = unreadable_;
  details.plaintext = plaintext_;
  return details;
}

void OwnFacts::Measure() {
  std::optional<uint64_t> free;
  for (const std::string& directory : directories_) {
    const absl::StatusOr<uint64_t> bytes = storage::MakePosixFileSystem()->FreeBytes(directory);
    if (bytes.ok()) free = std::min(free.value_or(UINT64_MAX), *bytes);
  }
  absl::StatusOr<EncryptionProbe::Findings> found = EncryptionProbe::Findings();
  if (fixed_.encryption) found = encryption_.examine(*member_.load()->view());
  if (absl::IsDataLoss(found.status())) found = EncryptionProbe::Findings();
  replica::DamageReport damage = member_.load()->counters().damage.Get();
  UpdateDamageNote(damage_note_, damage);
  const base::MutexLock lock(mutex_);
  is_measuring_ = false;
  noted_damage_ = std::move(damage);
  free_bytes_ = free;
  if (!found.ok()) return;
  unreadable_ = std::move(found->unreadable);
  plaintext_ = std::move(found->plaintext);
  for (auto* listed : {&unreadable_, &plaintext_})
    listed->resize(std::min(listed->size(), kMaxListed));
  measured_ = replica::SteadyClock().Now();
}

void OwnFacts::BackupSent(absl::Time taken) {
  {
    const base::MutexLock lock(mutex_);
    last_backup_ = taken;
  }
  member_.load()->RunInBackground([path = backup_note_, taken] {
    const absl::Status written = storage::WriteDurably(
        *storage::MakePosixFileSystem(), path,
        storage::WithChecksum(absl::StrCat(absl::ToUnixSeconds(taken), "\n")));
    if (!written.ok()) base::LogWarning("cannot record the backup's time: {}", written.ToString());
  });
}

}  // namespace pintle::server
