// The operator's commands in virtual time. Every decision is production's (server/health); only the
// requests and the handling of processes are simulated. Each runs on the machine at `place`.
//
// A command returns an error only before its first change. If a later step fails, so does the run.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "server/health/join_rules.h"
#include "server/health/survey.h"
#include "tests/sim/site.h"

namespace pintle::sim {

namespace health = server::health;

struct StatusOutput {
  Site::Place place = 0;
  health::Survey survey{};
  std::vector<health::Finding> findings{};
};

class Commands {
 public:
  using Place = Site::Place;

  explicit Commands(Site& site) : site_(site) {}

  StatusOutput Status(Place place);
  absl::Status Recover(Place place);
  // `pintle member replace`, or `add` if `replaced` is empty.
  absl::Status Join(Place place, const std::string& replaced);
  // A backup of the stopped member, which is then restored on every machine.
  absl::Status Salvage(Place place);
  // `pintle salvage` of a directory that the member has set aside, which is then deleted.
  absl::Status SalvageSetAside(Place place, const std::string& path);
  // `etcdctl member update`, which checks nothing beforehand.
  absl::Status UpdateUrl(Place place, uint64_t id, const std::string& url);
  absl::Status Remove(Place place, uint64_t id);

 private:
  using Result = std::shared_ptr<std::optional<absl::Status>>;

  health::OwnData DataOf(Place place);
  absl::StatusOr<health::Survey> TakeSurvey(Place place, const std::vector<std::string>& urls);
  absl::StatusOr<health::Survey> SurveyOwnCluster(Place place);
  // `send` gets the member at each of the URLs in turn.
  health::Trial Try(Place place, const std::vector<std::string>& urls,
                    absl::FunctionRef<void(server::replica::Member&, const Result&)> send);
  health::Trial TryWrite(Place place, const health::Survey& survey);
  void TryCluster(Place place, health::Survey& survey);
  absl::Status Change(Place place, const health::Survey& survey,
                      const server::replica::MemberChange& change);
  absl::Status SaveOwnWrites(Place place, const health::Successor& successor);
  absl::Status KeepBackupOf(const server::replica::Member& member);
  absl::Status RunJoin(Place place, const health::Survey& survey, const health::JoinSteps& steps);
  void MustSucceed(const std::string& command, const absl::Status& status);

  Site& site_;
  uint64_t next_id_ = 100;
};

}  // namespace pintle::sim
