#include "server/replica/cluster/peer_memory.h"

#include <sstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "proto/pintle/peer.pb.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::replica {

PeerMemory::PeerMemory(Dependencies dependencies) : deps_(std::move(dependencies)) {
  if (!deps_.files.Exists(deps_.path)) return;
  const std::string text = deps_.files.ReadWhole(deps_.path).value_or("");
  if (!storage::IsIntact(text)) {
    base::LogWarning("ignoring {}, which is corrupt: the other members will report it again",
                     deps_.path);
    return;
  }
  std::istringstream lines(text);
  // The line of the checksum ends this.
  for (Limit limit; entries_.size() < kMaxEntries && lines >> limit.member >> limit.bytes;)
    entries_[limit.member].bytes = limit.bytes;
}

std::optional<PeerMemory::Limit> PeerMemory::Lowest() const {
  const std::shared_ptr<const MemberList> list = deps_.members();
  Limit lowest{deps_.self, deps_.own_limit_bytes};
  const base::MutexLock lock(mutex_);
  for (const auto& [member, entry] : entries_) {
    if (entry.bytes < lowest.bytes && list->Find(member) != nullptr) lowest = {member, entry.bytes};
  }
  return lowest.member == deps_.self ? std::nullopt : std::optional(lowest);
}

void PeerMemory::AddTo(pintlepb::MemberStatus& status) {
  if (is_unsaved_) ScheduleSave();
  const auto add = [&status](uint64_t member, int64_t bytes) {
    pintlepb::MemberStatus::MemoryLimit& limit = *status.add_memory_limits();
    limit.set_member(member);
    limit.set_bytes(bytes);
  };
  add(deps_.self, deps_.own_limit_bytes);
  const std::shared_ptr<const MemberList> list = deps_.members();
  const base::MutexLock lock(mutex_);
  for (const auto& [member, entry] : entries_) {
    if (list->Find(member) != nullptr) add(member, entry.bytes);
  }
}

// It also notes members that are not listed yet, since this member may be behind.
void PeerMemory::Heard(const pintlepb::MemberStatus& status) {
  const absl::Time now = deps_.clock.Now();
  const std::shared_ptr<const MemberList> list = deps_.members();
  const base::MutexLock lock(mutex_);
  if (entries_.size() == kMaxEntries)
    std::erase_if(entries_, [&](const auto& each) { return list->Find(each.first) == nullptr; });
  for (const pintlepb::MemberStatus::MemoryLimit& limit : status.memory_limits()) {
    if (limit.member() == deps_.self || limit.bytes() <= 0 || entries_.size() == kMaxEntries)
      continue;
    Entry& entry = entries_.try_emplace(limit.member(), Entry{INT64_MAX}).first->second;
    if (limit.member() == status.member()) {
      entry.reported_itself = now;
    } else if (limit.bytes() > entry.bytes || now < entry.reported_itself + kOwnReportCountsFor) {
      continue;  // nothing shows which of two reports is newer, so only the member raises its limit
    }
    if (std::exchange(entry.bytes, limit.bytes()) != limit.bytes()) ScheduleSave();
  }
}

void PeerMemory::ScheduleSave() {
  if (save_.Claim()) deps_.snapshot_mailbox.Post([this] { Save(); });
}

void PeerMemory::Save() {
  save_.Release();
  std::string text;
  {
    const base::MutexLock lock(mutex_);
    for (const auto& [member, entry] : entries_)
      absl::StrAppend(&text, member, " ", entry.bytes, "\n");
  }
  const absl::Status written =
      storage::WriteDurably(deps_.files, deps_.path, storage::WithChecksum(text));
  if (!is_unsaved_.exchange(!written.ok()) && !written.ok())
    base::LogWarning("cannot write {}: {}", deps_.path, std::string(written.message()));
}

}  // namespace pintle::server::replica
