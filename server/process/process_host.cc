#include "server/process/process_host.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/convert/conversion/conversion.h"
#include "server/etcd/cluster/peer_pages.h"
#include "server/process/logging/logging.h"
#include "server/process/startup/request_log.h"
#include "server/process/startup/start_progress.h"
#include "server/storage/store/segment_store.h"

namespace pintle::server {

absl::StatusOr<std::unique_ptr<kv::Backend>> ProcessHost::OpenBackend(const std::string& folder) {
  PINTLE_ASSIGN_OR_RETURN(
      std::unique_ptr<storage::SegmentStore> backend,
      storage::SegmentStore::Open({.directory = folder,
                                   .files = &deps_.reserve->files(),
                                   .max_open_files = deps_.max_open_store_files}));
  return std::unique_ptr<kv::Backend>(std::move(backend));
}

absl::Status ProcessHost::UpgradeStore(storage::DataDir& dir) {
  return conversion::Upgrade(deps_.reserve->files(), dir,
                             StartProgress("upgrading the data directory", deps_.wait));
}

absl::StatusOr<std::optional<replica::MemberList>> ProcessHost::AskMembers() {
  PINTLE_ASSIGN_OR_RETURN(replica::MemberList list,
                          server::AskMembers(deps_.config, deps_.peer_tls, deps_.wait));
  return std::optional(std::move(list));
}

std::optional<replica::PeerPage> ProcessHost::PeerPageAt(const replica::LocalMember& member,
                                                         std::string_view path) {
  if (path == health::kTrialWritePath) {
    std::optional<std::string> state = deps_.facts->TryWrite();
    if (!state) return std::nullopt;
    return replica::PeerPage{.body = *std::move(state)};
  }
  if (path != health::kFactsPath) return etcd::PeerPageAt(member, path);
  const std::optional<health::MemberFacts> facts = deps_.facts->Read();
  if (!facts) return std::nullopt;
  return replica::PeerPage{.body = health::FactsJson(*facts)};
}

void ProcessHost::AppliedSlowly(std::string_view operation, absl::Duration took) {
  LogSlowApply(deps_.config, operation, took);
}

void ProcessHost::MustStop(replica::Refusal reason, const std::string& message) {
  deps_.stop(reason, message);
}

void ProcessHost::AlarmChanged(const kv::AlarmRequest& request) {
  const bool raised = request.action == kv::AlarmRequest::Action::kActivate;
  Log(spdlog::level::warn, raised ? "alarm raised" : "alarm disarmed",
      {{"alarm", request.alarm.type == kv::AlarmType::kCorrupt ? "CORRUPT" : "NOSPACE"},
       {"from", absl::StrCat(absl::Hex(request.alarm.member_id))}});
}

void ProcessHost::CompactionFinished(int64_t revision, absl::Duration took) {
  Log(spdlog::level::info, "finished scheduled compaction",
      {{"compact-revision", revision}, {"took", absl::FormatDuration(took)}});
}

}  // namespace pintle::server
