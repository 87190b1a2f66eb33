#include "client/controllers/framework/run_controllers.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "client/process.h"
#include "net/io/guarded_executor.h"

namespace pintle::client::controllers {
namespace {

KubeClientOptions WithoutRateLimit(KubeClientOptions options) {
  options.qps = 0;
  return options;
}

// Everything that acts during one term as the leader.
class LeaderTerm {
 public:
  LeaderTerm(Loop& loop, Transport& transport, EndpointSet& endpoints, const RunOptions& options)
      : loop_(loop),
        client_(loop, transport, endpoints, options.client),
        event_client_(loop, transport, endpoints, options.client),
        events_(loop, event_client_, options.name) {}

  using Factories = std::vector<std::reference_wrapper<const ControllerFactory>>;
  void Start(InformerSet& informers, const Factories& factories) {
    retry_.reset();
    const size_t running = controllers_.size();
    Factories failed;
    for (const ControllerFactory& factory : factories) {
      std::unique_ptr<Controller> made;
      net::InvokeGuarded("a controller's constructor", [&] {
        made = factory(Context{loop_, client_, events_, informers});
      });
      made != nullptr ? controllers_.push_back(std::move(made)) : failed.push_back(factory);
    }
    for (size_t i = running; i < controllers_.size(); ++i) controllers_[i]->Start();
    if (failed.empty()) return;
    retry_ =
        loop_.After(absl::Seconds(1), [this, &informers, failed] { Start(informers, failed); });
  }

  bool IsReady() const {
    return retry_ == nullptr && std::ranges::all_of(controllers_, &Controller::has_live_caches);
  }

 private:
  Loop& loop_;
  KubeClient client_;
  KubeClient event_client_;  // so that Events do not use up the controllers' rate limit
  EventRecorder events_;
  std::vector<std::unique_ptr<Controller>> controllers_;
  Loop::Timer retry_;
};

class ElectedControllers final : public Runnable {
 public:
  ElectedControllers(Loop& loop, Transport& transport, EndpointSet& endpoints, RunOptions options,
                     const std::vector<ControllerFactory>& factories)
      : loop_(loop),
        transport_(transport),
        options_(std::move(options)),
        factories_(factories),
        client_(loop, transport, endpoints, WithoutRateLimit(options_.client)),
        election_client_(loop, transport, endpoints, WithoutRateLimit(options_.client)),
        informers_(loop, client_),
        election_(loop, election_client_, options_.election,
                  {.on_acquired = [this] { Lead(); }, .on_lost = [this] { term_.reset(); }}) {}

  void Start() override {
    informers_.Start();
    options_.leader_elect ? election_.Start() : Lead();
  }

  void Stop(std::function<void()> done) override {
    term_.reset();
    election_.Release(std::move(done));
  }

  bool IsReady() const override {
    return term_ != nullptr ? term_->IsReady() : election_.reads_lease();
  }

 private:
  void Lead() {
    term_ = std::make_unique<LeaderTerm>(loop_, transport_, client_.endpoints(), options_);
    term_->Start(informers_, {factories_.begin(), factories_.end()});
  }

  Loop& loop_;
  Transport& transport_;
  const RunOptions options_;
  const std::vector<ControllerFactory>& factories_;
  KubeClient client_;           // for informers, which no backlog of work may delay
  KubeClient election_client_;  // its probes have shorter deadlines
  InformerSet informers_;
  LeaderElection election_;
  std::unique_ptr<LeaderTerm> term_;
};

absl::Status CheckRunOptions(const RunOptions& options) {
  if (options.name.empty()) return absl::InvalidArgumentError("RunOptions needs a name");
  // The Lease holds whole seconds, and that is how long the others wait.
  const LeaderElectionOptions& election = options.election;
  if (absl::Trunc(election.lease_duration, absl::Seconds(1)) > election.renew_deadline &&
      election.renew_deadline > election.retry_period * 1.2 &&
      election.retry_period > absl::ZeroDuration()) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "leader election needs lease_duration (in whole seconds) > renew_deadline > 1.2 * "
      "retry_period > 0");
}

}  // namespace

absl::Status RunControllers(const ClusterConfig& config, RunOptions options,
                            const std::vector<ControllerFactory>& factories) {
  PINTLE_RETURN_IF_ERROR(CheckRunOptions(options));
  PINTLE_ASSIGN_OR_RETURN(const Connection connection, Connect(config));
  options.client.user_agent = options.name;
  LeaderElectionOptions& election = options.election;
  if (election.name_space.empty()) election.name_space = config.name_space;
  if (election.name.empty()) election.name = options.name;
  const StatusAddresses addresses{options.health_probe_bind_address, options.metrics_bind_address};
  return RunUntilSignal(
      connection, addresses, [&](Loop& loop, Transport& transport, EndpointSet& endpoints) {
        if (election.identity.empty()) election.identity = UniqueIdentity(loop);
        return std::make_unique<ElectedControllers>(loop, transport, endpoints, options, factories);
      });
}

}  // namespace pintle::client::controllers
