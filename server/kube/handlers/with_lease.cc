#include "server/kube/handlers/with_lease.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "server/kube/admission/quota_usage.h"
#include "server/kube/admission/quotas.h"
#include "server/kube/controlplane/quota_count.h"
#include "server/kube/handlers/conversions.h"
#include "server/kube/handlers/hooked_write.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/object_body.h"
#include "server/kube/response/table.h"

namespace pintle::server::kube {
namespace {

constexpr int kMostLeases = 3;  // of one write: two may be revoked under its hands

// Calls `next` on the exchange's thread with a lease for kinds that expire, with none for the
// others (at once).
void WithLease(const CallPtr& call, bool dry_run,
               absl::AnyInvocable<void(absl::StatusOr<kv::LeaseId>)> next) {
  const absl::Duration ttl = call->face.options.event_ttl;
  if (!call->resource().expires || ttl <= absl::ZeroDuration() || dry_run)
    return next(kv::LeaseId());
  call->face.leases.Acquire(
      ttl, call->now(), [call, next = std::move(next)](absl::StatusOr<kv::LeaseId> lease) mutable {
        net::Executor& executor = call->reply.exchange->executor();
        executor.Post([next = std::move(next), lease = std::move(lease)]() mutable {
          next(std::move(lease));
        });
      });
}

struct LeasedWrite {
  CallPtr call;
  WriteOptions options;
  MakePlanner make_planner;
  Written done;
  int leases = 0;  // tried
};

void TryWrite(std::unique_ptr<LeasedWrite> write) {
  const CallPtr call = write->call;
  const bool dry_run = write->options.dry_run;
  ++write->leases;
  WithLease(call, dry_run, [write = std::move(write)](absl::StatusOr<kv::LeaseId> lease) mutable {
    if (!lease.ok()) return write->done(FromMember(lease.status(), false));
    const CallPtr same_call = write->call;
    const WriteOptions options = write->options;
    Planner planner = write->make_planner(*lease);
    RunCallWrite(same_call, options, std::move(planner),
                 [write = std::move(write), lease = *lease](Result<WritePlan> outcome) mutable {
                   if (outcome.ok() || !outcome.error().lease_gone || write->leases == kMostLeases)
                     return write->done(std::move(outcome));
                   write->call->face.leases.Forget(lease);
                   TryWrite(std::move(write));
                 });
  });
}

// Writes that all change the same object go one after the other (turns.h): all Services share the
// maps of addresses; what comes and goes in a namespace with quotas is counted in them.
std::vector<Turns*> TurnsOf(const Call& call) {
  std::vector<Turns*> wanted;
  const Resource& resource = call.resource();
  const std::string& name_space = call.info.name_space;
  const bool changes_parts = call.info.verb == Verb::kUpdate || call.info.verb == Verb::kPatch;
  if (resource.namespaced && !changes_parts && IsCounted(resource) &&
      HasQuotas(*call.face.member.view(), name_space))
    wanted.push_back(&call.face.quota_writes.Of(name_space));
  if (ServiceAddresses::Concerns(resource)) wanted.push_back(&call.face.address_writes);
  return wanted;
}

struct TurnedWrite {
  CallPtr call;
  WriteOptions options;
  Planner planner;
  Written done;
  std::vector<Turns*> wanted;  // always taken in the same order
  std::vector<Turns::TurnPtr> held;
};

// A quota is answered when it holds: with what is used already.
void FinishWrite(const std::shared_ptr<TurnedWrite>& write, Result<WritePlan> outcome) {
  write->held.clear();
  const Call& call = *write->call;
  const bool is_quota = call.resource().group.empty() && call.resource().plural == "resourcequotas";
  const bool is_there = outcome.ok() && outcome->revision > 0 && outcome->txn.deletes.empty();
  if (!is_quota || !is_there) return write->done(std::move(outcome));
  ObjectKey key{call.info.name_space, Name(outcome->object)};
  CountQuota(call.face, call.reply.exchange->executor(), std::move(key),
             [write, outcome = std::move(outcome)]() mutable { write->done(std::move(outcome)); });
}

void RunInTurn(const std::shared_ptr<TurnedWrite>& write) {
  const std::shared_ptr<net::HttpExchange>& exchange = write->call->reply.exchange;
  if (write->held.size() == write->wanted.size() && write->options.hooks != nullptr)
    return RunHookedWrite(
        write->call, write->options, std::move(write->planner),
        [write](Result<WritePlan> outcome) { FinishWrite(write, std::move(outcome)); });
  if (write->held.size() == write->wanted.size())
    return RunWrite(write->call->face.member, exchange, write->options, std::move(write->planner),
                    [write](Result<WritePlan> outcome) { FinishWrite(write, std::move(outcome)); });
  const bool waits =
      write->wanted[write->held.size()]->Enter(exchange->executor(), [write](Turns::TurnPtr turn) {
        write->held.push_back(std::move(turn));
        RunInTurn(write);
      });
  if (!waits) FinishWrite(write, TooManyRequests("Too many requests, please try again later."));
}

void RunTurnedWrite(const CallPtr& call, WriteOptions options, Planner planner, Written done) {
  auto write = std::make_shared<TurnedWrite>();
  write->call = call;
  write->options = std::move(options);
  if (write->options.hooks == nullptr) write->options.hooks = call->hooks;
  write->planner = std::move(planner);
  write->done = std::move(done);
  if (!write->options.dry_run) write->wanted = TurnsOf(*call);
  RunInTurn(write);
}

// Plans again as long as a webhook has to convert something for it: what was read, then what is to
// be stored.
void RunConvertingWrite(const CallPtr& call, WriteOptions options, Planner planner, Written done,
                        const Converted& converted) {
  Planner converting = [converted, planner](const kv::ReadView& view) -> Result<WritePlan> {
    const Conversions::Use use(*converted);
    Result<WritePlan> plan = planner(view);
    if (!converted->complete()) return InternalError("an object has to be converted first");
    return plan;
  };
  RunTurnedWrite(call, options, std::move(converting),
                 [call, options, planner = std::move(planner), converted,
                  done = std::move(done)](Result<WritePlan> outcome) mutable {
                   if (converted->complete()) return done(std::move(outcome));
                   Conversions::Fetch(converted, call,
                                      [call, options, planner = std::move(planner), converted,
                                       done = std::move(done)](Result<Done> fetched) mutable {
                                        if (!fetched.ok()) return done(std::move(fetched).error());
                                        RunConvertingWrite(call, options, std::move(planner),
                                                           std::move(done), converted);
                                      });
                 });
}

}  // namespace

void RunCallWrite(const CallPtr& call, WriteOptions options, Planner planner, Written done) {
  RunConvertingWrite(call, std::move(options), std::move(planner), std::move(done),
                     std::make_shared<Conversions>());
}

void WriteWithLease(const CallPtr& call, WriteOptions options, MakePlanner make_planner,
                    Written done) {
  TryWrite(std::make_unique<LeasedWrite>(
      LeasedWrite{call, options, std::move(make_planner), std::move(done)}));
}

PlanContext ContextOf(const Call& call, kv::LeaseId lease) {
  const Resource& resource = call.resource();
  return {&resource,
          &call.face.addresses,
          call.info.name_space,
          call.now(),
          lease,
          TypeOf(resource, call.face.schema).definition,
          call.requester.field_manager,
          std::string(call.info.subresource_name()),
          call.registry.get(),
          call.requester.user,
          call.face.authorizer.get(),
          &call.face.admission,
          call.hooks.get(),
          &call.face.policies,
          call.info.query.Get("dryRun") == "All",
          call.audit == nullptr ? nullptr : &call.audit->notes};
}

PlanContext ContextOfServer(const FaceContext& face, const Resource& resource,
                            std::string name_space) {
  PlanContext context{&resource, &face.addresses, std::move(name_space), face.options.now(),
                      kv::LeaseId()};
  context.definition = face.schema.Find(resource.definition);
  context.field_manager = "kube-apiserver";
  return context;
}

void SendWritten(Call& call, Result<WritePlan> outcome) {
  if (!outcome.ok()) return call.reply.SendError(outcome.error());
  std::vector<std::string>& warnings = call.reply.warnings;
  warnings.insert(warnings.end(), outcome->warnings.begin(), outcome->warnings.end());
  const Resource& resource = call.resource();
  call.face.kinds.AfterWrite(resource, call.info.name);
  // What is not obeyed is told when it is made; a rule that was not looked at, every time.
  const bool tells = outcome->http_status == 201 || resource.shape != nullptr;
  const bool obeys =
      resource.group == "rbac.authorization.k8s.io" && call.face.authorizer != nullptr;
  if (tells && !obeys && !resource.unobeyed.empty() && call.info.verb != Verb::kDelete)
    call.reply.warnings.push_back(resource.unobeyed);
  if (outcome->object.value("kind", "") == "Status" &&
      outcome->object.value("apiVersion", "") == "v1")
    return call.reply.Send(outcome->http_status, outcome->object);
  // What was stored is answered as it stands: the object is the last thing that a plan puts.
  const std::vector<StoreTxn::Put>& puts = outcome->txn.puts;
  const bool is_stored = outcome->revision > 0 && !puts.empty() && outcome->txn.deletes.empty() &&
                         resource.converter == nullptr;
  if (!is_stored || call.form.transform != Transform::kNone)
    return SendObject(call, outcome->http_status, std::move(outcome->object));
  std::string text;
  AppendObject(resource, puts.back().value, outcome->revision, text);
  call.reply.SendText(outcome->http_status, std::move(text));
}

void SendObject(const Call& call, int http_status, Json object) {
  Result<Json> rendered = RenderObject(call.resource(), call.form, std::move(object), call.now());
  if (!rendered.ok()) return call.reply.SendError(rendered.error());
  call.reply.Send(http_status, *rendered);
}

}  // namespace pintle::server::kube
