#include "server/kube/controlplane/control_plane.h"

#include <utility>

#include "base/timers.h"
#include "net/io/guarded_executor.h"
#include "server/kube/apiextensions/definition_cleanup.h"
#include "server/kube/authorization/node_graph.h"
#include "server/kube/controlplane/outdated_state.h"
#include "server/kube/selection/index_set.h"

namespace pintle::server::kube {
namespace {

constexpr absl::Duration kTaskInterval = absl::Seconds(5);
constexpr absl::Duration kSeriesInterval = absl::Minutes(1);  // and before each scrape

// Loading it takes seconds in a large cluster. A member begins that as it starts, instead of when
// the first nodes are already waiting.
void KeepNodeGraph(FaceContext& face, net::Executor& executor) {
  if (!face.authorizes_nodes()) return;
  for (const Resource* resource : IndexesOfNodeGraph())
    face.indexes->Of(*resource)->RunOn(executor);
}

}  // namespace

ControlPlane::ControlPlane(FaceContext& face, std::function<void()> drop_outdated_pages)
    : face_(face),
      drop_outdated_pages_(std::move(drop_outdated_pages)),
      runner_(face.store, Tasks()) {}

std::vector<Task> ControlPlane::Tasks() {
  std::vector<Task> tasks = {
      OnceInUse([this](const RoundPtr& round) { bootstrap_.Run(round); }),
      OnceInUse([this](const RoundPtr& round) { addresses_.Run(round); }),
      OnceInUse([this](const RoundPtr& round) { face_.address_repair.RunIfDue(round); }),
      OnceInUse([this](const RoundPtr&) { compactor_.Announce(); }),
      {compactor_.interval(), [this](const RoundPtr& round) { compactor_.Run(round); }},
      {base::Timer("api.availability", kTaskInterval),
       [this](const RoundPtr& round) { availability_.Run(round); }},
      {kTaskInterval,
       [this](const RoundPtr& round) {
         if (face_.admission.Has(AdmissionPlugin::kResourceQuota)) quotas_.Run(round);
       }},
      // These two resume what a write of a CRD began, on a member that may have failed since.
      {kTaskInterval,
       [this](const RoundPtr& round) {
         for (std::string& name : face_.kinds.TerminatingCrds())
           CleanUpDefinition(face_.store, std::move(name), round);
       }},
      {kTaskInterval, [this](const RoundPtr&) { face_.kinds.RetryRejectedNames(); }},
  };
  for (Task& task : tasks) {
    task.run = [this, run = std::move(task.run)](const RoundPtr& round) mutable {
      if (!face_.store.LeavesUpkeep(face_.store.view())) run(round);
    };
  }
  // These write nothing.
  tasks.push_back(OnceInUse([this](const RoundPtr& round) {
    if (!face_.store.IsForeign()) KeepNodeGraph(face_, round->executor);
  }));
  tasks.push_back({IndexSet::kSweepInterval, [this](const RoundPtr&) { face_.indexes->Sweep(); }});
  // A member whose API is unused has nothing to drop, and need not parse any CRD.
  tasks.push_back({kTaskInterval, [this](const RoundPtr& round) {
                     if (!is_bootstrapped()) return;
                     DropOutdatedCaches(face_);
                     net::Executor* const worker = face_.options.openapi_worker;
                     (worker == nullptr ? round->executor : *worker).Post([this, round] {
                       net::InvokeGuarded("dropping outdated documents", drop_outdated_pages_);
                     });
                   }});
  tasks.push_back({kSeriesInterval, [this](const RoundPtr&) {
                     if (is_bootstrapped()) DropOutdatedSeries(face_);
                   }});
  return tasks;
}

Task ControlPlane::OnceInUse(std::function<void(const RoundPtr&)> run) {
  const auto run_if_in_use = [this, run = std::move(run)](const RoundPtr& round) {
    const Result<StoredPair> first =
        ReadPair(face_.store.view().WithMissingKeys(),
                 StorageKey(*FindResource("", "v1", "namespaces"), {"", "default"}));
    if (first.ok() && *first) run(round);
  };
  return {.interval = kTaskInterval, .run = run_if_in_use, .runs_on_demand = true};
}

void ControlPlane::EnsureBootstrapped(net::Executor& executor, Bootstrap::Finished done) {
  if (is_bootstrapped()) return done(Done{});
  bootstrap_.Ensure(executor, [this, done = std::move(done)](Result<Done> made) mutable {
    if (made.ok()) RunSoon();
    done(std::move(made));
  });
}

void ControlPlane::NoteApiUse() {
  if (compactor_.NoteApiUse() && bootstrap_.done()) RunSoon();
}

void ControlPlane::Publish(PublishedCas cas) {
  bootstrap_.Publish(std::move(cas));
  RunSoon();
}

}  // namespace pintle::server::kube
