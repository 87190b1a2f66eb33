#include "client/controllers/namespace/namespaces.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "client/controllers/namespace/namespace_status.h"

namespace pintle::client::controllers {
namespace {

constexpr absl::Duration kBeforeSweep = absl::Seconds(5);  // upstream's
constexpr absl::Duration kLookAgain = absl::Seconds(1);
constexpr absl::Duration kLookAtFinalizersAgain = absl::Seconds(5);
constexpr int kMostListed = 500;  // what is beyond is counted, not read

bool Waiting(const Json& name_space) {
  if (!Deleting(name_space)) return false;
  for (const Json& finalizer : Array(name_space, "spec.finalizers")) {
    if (finalizer == "kubernetes") return true;
  }
  return false;
}

}  // namespace

struct NamespaceController::Job {
  ObjectPtr name_space;
  std::string name;
  std::vector<ApiResource> resources;
  size_t next = 0;
  NamespaceFindings findings;
  SyncDone done;

  void Failed(const ResourceType& type, const std::string& why) {
    findings.failures.push_back(absl::StrCat(type.Id(), ": ", why));
  }
};

NamespaceController::NamespaceController(Context context)
    : Controller(context, "namespace", kManyWorkers),
      namespaces_(context.informers.Of(Namespaces())) {
  Read(namespaces_, Each([this](const ObjectPtr& object) {
         if (Waiting(*object)) queue().AddAfter(KeyOf(*object), kBeforeSweep);
       }));
}

void NamespaceController::EnqueueAll() {
  for (const auto& [key, object] : namespaces_.objects()) {
    if (Waiting(*object)) queue().AddAfter(key, kBeforeSweep);
  }
}

void NamespaceController::SyncAsync(const std::string& key, SyncDone done) {
  const ObjectPtr name_space = namespaces_.Get(key);
  if (name_space == nullptr || !Waiting(*name_space)) return done({}, absl::InfiniteDuration());
  auto job = std::make_shared<Job>();
  job->name_space = name_space;
  job->name = key;
  job->done = std::move(done);
  Discover(context().client, [this, job](std::string failure, std::vector<ApiResource> resources) {
    job->findings.discovery_failure = std::move(failure);
    for (ApiResource& resource : resources) {
      if (resource.type.namespaced && resource.Allows("delete") && resource.Allows("list")) {
        job->resources.push_back(std::move(resource));
      }
    }
    NextResource(job);
  });
}

void NamespaceController::NextResource(std::shared_ptr<Job> job) {
  if (job->next == job->resources.size()) return Finish(std::move(job));
  const ApiResource& resource = job->resources[job->next++];
  ApiRequest request = ListObjects(resource.type, {.name_space = job->name, .limit = 1});
  request.accept = kMetadataAccept;
  context().client.Send(std::move(request), [this, job, &resource](const ApiReply& reply) {
    const bool empty = reply.ok() && Array(reply.body, "items").empty() &&
                       Str(reply.body, "metadata.continue").empty();
    empty ? NextResource(job) : DeleteAll(job, resource);
  });
}

void NamespaceController::DeleteAll(const std::shared_ptr<Job>& job, const ApiResource& resource) {
  if (resource.Allows("deletecollection")) {
    ApiRequest request =
        DeleteCollection(resource.type, job->name, {.propagation_policy = "Background"});
    return context().client.Send(std::move(request), [this, job, &resource](ApiReply reply) {
      if (!reply.ok()) job->Failed(resource.type, reply.message);
      Verify(job, resource);
    });
  }
  context().client.Send(
      ListObjects(resource.type, {.name_space = job->name}),
      [this, job, &resource](ApiReply reply) { DeleteEach(job, resource, std::move(reply)); });
}

void NamespaceController::DeleteEach(std::shared_ptr<Job> job, const ApiResource& resource,
                                     ApiReply listed) {
  if (!listed.ok()) job->Failed(resource.type, listed.message);
  Plan plan;
  plan.parallel = true;
  plan.independent = true;
  for (const Json& object : Array(listed.body, "items")) {
    Action action;
    action.request =
        DeleteObject(resource.type, job->name, Name(object),
                     {.uid = std::string(Uid(object)), .propagation_policy = "Background"});
    action.tolerated = {404, 409};
    plan.actions.push_back(std::move(action));
  }
  RunPlan(context().client, context().events, std::move(plan),
          [this, job, &resource](PlanResult result) {
            if (!result.ok) job->Failed(resource.type, result.error);
            Verify(job, resource);
          });
}

void NamespaceController::Verify(std::shared_ptr<Job> job, const ApiResource& resource) {
  ApiRequest request = ListObjects(resource.type, {.name_space = job->name, .limit = kMostListed});
  request.accept = kMetadataAccept;
  context().client.Send(std::move(request), [this, job, &resource](ApiReply reply) {
    if (!reply.ok()) job->Failed(resource.type, reply.message);
    const Json& items = Array(reply.body, "items");
    const int64_t left =
        static_cast<int64_t>(items.size()) + Int(reply.body, "metadata.remainingItemCount");
    if (left > 0) {
      job->findings.remaining[absl::StrCat(resource.type.resource, ".", resource.type.group)] =
          left;
    }
    for (const Json& item : items) {
      for (const Json& finalizer : Array(item, "metadata.finalizers")) {
        ++job->findings.finalizers[finalizer.get<std::string>()];
      }
    }
    NextResource(job);
  });
}

void NamespaceController::Finish(std::shared_ptr<Job> job) {
  if (job->findings.empty()) return Finalize(std::move(job));
  TellWhy(job, job->findings.finalizers.empty() ? kLookAgain : kLookAtFinalizersAgain);
}

void NamespaceController::TellWhy(std::shared_ptr<Job> job, absl::Duration look_again) {
  const NamespaceFindings& findings = job->findings;
  // Failures count against how soon it is tried again.
  PlanResult outcome;
  outcome.ok = findings.discovery_failure.empty() && findings.failures.empty();
  if (!outcome.ok) {
    outcome.error =
        findings.failures.empty() ? findings.discovery_failure : findings.failures.front();
    look_again = absl::InfiniteDuration();
  }
  const Json& current = At(*job->name_space, "status.conditions");
  Json conditions = NamespaceConditions(current, findings, context().loop.now());
  if (conditions == current) return job->done(std::move(outcome), look_again);
  ApiRequest request = PatchObject(Namespaces(), "", job->name, PatchType::kStrategicMerge,
                                   {{"status", {{"conditions", std::move(conditions)}}}}, "status");
  context().client.Send(std::move(request), [job, outcome, look_again](const ApiReply&) mutable {
    job->done(std::move(outcome), look_again);
  });
}

void NamespaceController::Finalize(std::shared_ptr<Job> job) {
  SyncDone done = std::move(job->done);
  Plan plan;
  Action action;
  action.request =
      UpdateSubresource(Namespaces(), WithoutKubernetesFinalizer(*job->name_space), "finalize");
  action.tolerated = {404};
  plan.actions.push_back(std::move(action));
  Run(std::move(plan), std::move(done));
}

Json WithoutKubernetesFinalizer(const Json& name_space) {
  Json changed = name_space;
  Json kept = Json::array();
  for (const Json& finalizer : Array(name_space, "spec.finalizers")) {
    if (finalizer != "kubernetes") kept.push_back(finalizer);
  }
  changed["spec"]["finalizers"] = std::move(kept);
  return changed;
}

}  // namespace pintle::client::controllers
