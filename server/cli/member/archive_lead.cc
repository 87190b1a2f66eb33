#include "server/cli/member/archive_lead.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/mutex.h"
#include "base/status_macros.h"
#include "base/subprocess.h"
#include "base/timers.h"
#include "server/archive/bucket/location.h"
#include "server/archive/reader/abandonable_read.h"
#include "server/archive/reader/lead.h"
#include "server/cli/host/data_files.h"
#include "server/cli/past/member_credentials.h"
#include "server/process/logging/logging.h"
#include "server/replica/member/member.h"

namespace pintle::server::cli {
namespace {

// Finds the lead within a time limit. A bucket can be cancelled then, but a directory may hang.
class LeadSearch {
 public:
  static absl::StatusOr<archive::Lead> Run(const PastSource& source, const std::string& data_dir,
                                           const archive::Survivor& survivor) {
    const absl::Duration timeout = base::Timer("archive.lead", absl::Seconds(10));
    constexpr absl::Duration kCancellationTakes = absl::Seconds(2);
    const auto search = std::make_shared<LeadSearch>();
    archive::AbandonableRead<absl::StatusOr<archive::Lead>> read(
        [search, source, data_dir, survivor] { return search->Find(source, data_dir, survivor); });
    if (auto lead = read.Wait(timeout)) return *std::move(lead);
    search->Cancel();
    read.Wait(kCancellationTakes);
    return absl::DeadlineExceededError(
        absl::StrCat("it could not be read within ", absl::ToInt64Seconds(timeout), " s"));
  }

 private:
  absl::StatusOr<archive::Lead> Find(const PastSource& source, const std::string& data_dir,
                                     const archive::Survivor& survivor) {
    PINTLE_ASSIGN_OR_RETURN(archive::Keys keys, archive::Keys::Read(source.key_file));
    PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<archive::Bucket> bucket,
                            archive::OpenBucket({.url = source.from,
                                                 .credentials_file = source.credentials_file,
                                                 .environment = source.environment,
                                                 .data_dir = data_dir,
                                                 .settings_owner = source.settings_owner}));
    {
      const base::MutexLock lock(mutex_);
      bucket_ = bucket;
    }
    return FindLead({bucket, std::move(keys), [](const std::string& /*warning*/) {}}, survivor);
  }

  void Cancel() {
    const base::MutexLock lock(mutex_);
    if (bucket_ != nullptr) bucket_->Cancel();
  }

  base::Mutex mutex_;
  std::shared_ptr<archive::Bucket> bucket_ ABSL_GUARDED_BY(mutex_);
};

// What a recovery would continue.
absl::StatusOr<archive::Survivor> StoppedSurvivor(const Config& config) {
  PINTLE_RETURN_IF_ERROR(CheckStopped(config));
  PINTLE_ASSIGN_OR_RETURN(const auto data, OpenStopped(config));
  // The replay would log a recovery that does not happen. A member that is starting logs on.
  const spdlog::level::level_enum level = spdlog::get_level();
  QuietenLog();
  const auto recovered = data->Replay(offline::StoppedMember::Extent::kWholeLog);
  spdlog::set_level(level);
  if (!recovered.ok()) return absl::DataLossError(recovered.status().message());
  const replica::Timeline timeline = (*recovered)->timelines().timeline_status().timeline;
  if (timeline.ancestors.empty()) return archive::Survivor();
  return archive::Survivor{.timeline = timeline.ancestors.front(),
                           .epochs = data->ReplayedEpochs(),
                           .auth_revision = (*recovered)->view()->auth().revision()};
}

// A second lookup of a path that hangs can keep even a killed process from exiting.
bool HangsOnDirectory(const Config& config, const health::Survey& survey) {
  const health::MemberReport* own = survey.FindByUrls(config.initial_advertise_peer_urls);
  const health::Details* details = own == nullptr ? nullptr : own->details();
  return archive::DirectoryOf(config.archive.url) && details != nullptr && details->archive &&
         details->archive->is_stuck;
}

absl::StatusOr<archive::Lead> LeadOver(const Installation& installation,
                                       const health::Survey& survey,
                                       const health::MemberReport* running) {
  const Config& config = installation.config;
  if (HangsOnDirectory(config, survey)) return absl::UnavailableError("its directory hangs");
  archive::Survivor survivor;
  if (running == nullptr) {
    PINTLE_ASSIGN_OR_RETURN(survivor, StoppedSurvivor(config));
  } else if (const health::Details* details = running->details();
             details != nullptr && details->timeline_status.is_complete) {
    const replica::TimelineStatus& own = details->timeline_status;
    survivor = {{own.timeline.id, own.timeline.first_revision, own.revision},
                own.epochs.chain,
                details->auth_revision};
  }
  if (survivor.timeline.id == 0) return absl::UnavailableError("the member's revision is unknown");

  PastSource source{.from = config.archive.url,
                    .key_file = config.archive.key_file,
                    .environment = base::ProcessEnvironment()};
  AddMemberCredentials(installation, /*is_own=*/true, source);
  PINTLE_ASSIGN_OR_RETURN(archive::Lead lead, LeadSearch::Run(source, config.data_dir, survivor));
  // A recovery also applies the rest of its log.
  if (running != nullptr &&
      (running->progress() == nullptr || running->progress()->last.index > running->applied))
    lead.count.is_exact = false;
  return lead;
}

}  // namespace

std::optional<ArchiveLead> DiagnoseArchiveLead(const Installation& installation,
                                               const health::Survey& survey,
                                               const health::MemberReport* survivor) {
  if (!installation.config.archive.is_enabled()) return std::nullopt;
  if (survivor != nullptr && !survivor->responds) survivor = nullptr;
  // The operator has chosen that state.
  if (survivor != nullptr && survivor->awaits_restore()) return std::nullopt;
  const std::string name = survivor == nullptr ? installation.config.name : survivor->label();
  return DescribeArchiveLead(LeadOver(installation, survey, survivor), name,
                             installation.supervisor != nullptr);
}

}  // namespace pintle::server::cli
