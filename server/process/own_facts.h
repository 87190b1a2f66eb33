// OwnFacts: gathers what this member publishes for the diagnosis (health/member_facts.h).
//
// Any thread. Read does no I/O, because the Raft loop calls it for the peer port.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "server/archive/writer/archiver_thread.h"
#include "server/health/member_facts.h"
#include "server/health/trial_writer.h"
#include "server/process/config/config.h"
#include "server/process/kubernetes_api.h"
#include "server/replica/member/member.h"

namespace pintle::server {

class OwnFacts : public std::enable_shared_from_this<OwnFacts> {
 public:
  // `config` has the member's own directories. `encryption` is used only if the member serves the
  // Kubernetes API. `archiver` may be null.
  OwnFacts(const Config& config, EncryptionProbe encryption,
           std::shared_ptr<const archive::ArchiverThread> archiver);

  // Once the member is open. It must outlive all later calls.
  void Attach(replica::Member& member, uint64_t quota_bytes);
  // nullopt: the member is still opening.
  std::optional<health::MemberFacts> Read();
  // As JSON, with the member list: for a command that reaches only the client port. After Attach.
  std::string TextForClient();
  // See TrialWriter::Try. nullopt: the member is still opening.
  std::optional<std::string> TryWrite();
  void BackupSent(absl::Time taken);

 private:
  health::Details DetailsOf(const replica::Member& member);
  void Measure();

  const std::vector<std::string> directories_;
  const std::string backup_note_;
  const std::string damage_note_;
  const EncryptionProbe encryption_;
  const std::shared_ptr<const archive::ArchiverThread> archiver_;
  const health::Details fixed_;
  const absl::Time started_ = replica::SteadyClock().Now();
  const std::shared_ptr<health::TrialWriter> trial_writer_ =
      std::make_shared<health::TrialWriter>();
  uint64_t quota_bytes_ = 0;
  absl::Time data_created_ = absl::InfiniteFuture();
  std::atomic<replica::Member*> member_ = nullptr;

  base::Mutex mutex_;
  std::optional<absl::Time> last_backup_ ABSL_GUARDED_BY(mutex_);
  bool is_measuring_ ABSL_GUARDED_BY(mutex_) = false;
  replica::DamageReport noted_damage_ ABSL_GUARDED_BY(mutex_);
  absl::Time measured_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  std::optional<uint64_t> free_bytes_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::string> unreadable_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::string> plaintext_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server
