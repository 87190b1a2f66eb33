// Choosing the timeline of a member that has yielded.
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "server/cli/client/survey.h"
#include "server/cli/host/data_files.h"
#include "server/cli/member/procedures.h"
#include "server/cli/member/recovery_rules.h"
#include "server/health/own_data.h"
#include "server/replica/timelines/fork_file.h"

namespace pintle::server::cli {
namespace {

absl::Status RecordChoice(const Config& config, const replica::Fork& fork) {
  const std::string directory = OwnDataDir(config);
  const std::string path = replica::ForkPath(directory);
  struct stat before {};
  if (stat(path.c_str(), &before) != 0) return absl::ErrnoToStatus(errno, path);
  PINTLE_RETURN_IF_ERROR(WriteFork(*storage::MakePosixFileSystem(), directory, Resumed(fork)));
  if (geteuid() != 0 || lchown(path.c_str(), before.st_uid, before.st_gid) == 0)
    return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "chown " + path);
}

}  // namespace

absl::StatusOr<Plan> PlanResume(const Installation& installation, const Connector& connector) {
  const Config& config = installation.config;
  PINTLE_RETURN_IF_ERROR(CheckWritable(OwnDataDir(config) + storage::kMemberPath));
  PINTLE_ASSIGN_OR_RETURN(std::optional<replica::Fork> fork,
                          replica::ReadFork(*storage::MakePosixFileSystem(), OwnDataDir(config)));
  if (fork) {
    // Members may have joined the other timeline since. If none responds, the file has to do.
    const absl::StatusOr<Survey> survey = SurveyOwnCluster(installation, connector);
    if (survey.ok()) *fork = health::WithRunningMembers(*fork, *survey);
  }
  PINTLE_ASSIGN_OR_RETURN(Plan plan, DecideResume(fork, config.data_dir));
  PINTLE_CHECK(fork.has_value(), "only a member that has met another timeline resumes");
  if (fork->outcome == replica::Fork::Outcome::kYielded) {
    plan.steps.push_back(
        {absl::StrCat("let ", config.name, " continue with ", Describe(fork->own.timeline)),
         [&config, fork = *fork] { return RecordChoice(config, fork); }});
  }
  if (installation.supervisor != nullptr) plan.steps.push_back(StartStep(installation));
  plan.notes.push_back(absl::StrCat(
      installation.supervisor == nullptr ? "Start the member. " : "",
      "Do the same on this timeline's other members. When `pintle status` shows that the other "
      "timeline has stopped, run `pintle member add` on its members."));
  return plan;
}

}  // namespace pintle::server::cli
