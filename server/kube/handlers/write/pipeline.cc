#include "server/kube/handlers/write/pipeline.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "base/log.h"
#include "server/kube/admission/admission.h"
#include "server/kube/admission/plugin_times.h"
#include "server/kube/admission/plugins/image_policy.h"
#include "server/kube/admission/policy/policy_review.h"
#include "server/kube/admission/quota/quota_count.h"
#include "server/kube/admission/quota/quota_usage.h"
#include "server/kube/admission/quota/quotas.h"
#include "server/kube/handlers/request_body.h"
#include "server/kube/handlers/settle.h"
#include "server/kube/handlers/write/admission_webhooks.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/metrics/api_metrics.h"
#include "server/kube/metrics/measured_exchange.h"
#include "server/kube/registry/server_write.h"
#include "server/kube/request/object_body.h"
#include "server/kube/storage/server_leases.h"

namespace pintle::server::kube {
namespace {

// A write that names no resourceVersion starts again when another came first, as upstream's
// GuaranteedUpdate does; this only ends what would never end.
constexpr int kMaxConflicts = 1000;
constexpr int kMaxLeases = 3;        // two may be revoked while it is being written
constexpr int kMaxQuotaCounts = 20;  // a write may meet several new quotas
constexpr size_t kMaxResponseWarnings = 100;
constexpr int64_t kSecondsBetweenLogLines = 10;

void ReportUnreadableGuard(FaceContext& face, const StatusError& error) {
  ++face.unreadable_guard_rejections;
  const int64_t now = absl::ToUnixSeconds(face.options.monotonic_now());
  if (now - face.unreadable_guard_logged_at.load() < kSecondsBetweenLogLines) return;
  face.unreadable_guard_logged_at = now;
  base::LogError("rejecting writes: {}", error.message);
}

bool GuardsHold(const StoreTxn& txn, const StoreView& view) {
  return std::ranges::all_of(txn.guards, [&view](const StoreTxn::Guard& guard) {
    const Result<StoredPair> pair = ReadPair(view, guard.key);
    return pair.ok() && pair->mod_revision == guard.mod_revision;
  });
}

// An attempt computes a transaction from one view of the store, guarded by the revisions of what it
// has read. When a guard breaks, the next attempt starts from FindDynamicAdmission.
class WritePipeline : public std::enable_shared_from_this<WritePipeline> {
 public:
  WritePipeline(CallPtr call, const RequestInfo& info, WriteOperation& operation,
                absl::AnyInvocable<void(Result<WritePlan>)> done)
      : call_(std::move(call)),
        face_(call_->face),
        info_(info),
        operation_(operation),
        done_(std::move(done)),
        context_{.info = info,
                 .definition = TypeOf(*info.resource, face_.schema).definition,
                 .addresses = &face_.addresses,
                 .registry = call_->registry.get(),
                 .authorizer = face_.authorizer.get(),
                 .admission = &face_.admission,
                 .audit_notes = call_->audit == nullptr ? nullptr : &audit_notes_,
                 .indexes = face_.indexes.get(),
                 .executor = &executor(),
                 .may_wait_for_quota = !info.options.dry_run,
                 .plan_server_create = PlanServerCreate,
                 .parsing = face_.options.parsing} {}

  void Start() { GoTo(&WritePipeline::AcquireLease); }

 private:
  // --- The steps, in the order of kSteps. One that waits ends by calling Continue. The others
  // return their result to Decide.

  // For kinds that expire (Events).
  void AcquireLease() {
    const absl::Duration ttl = face_.options.event_ttl;
    if (!info_.resource->expires || ttl <= absl::ZeroDuration() || info_.options.dry_run ||
        deletes())
      return Continue(Done{});
    ++leases_;
    Await<absl::StatusOr<kv::LeaseId>>(
        call_, {Wait::kOutside, Cause::kCluster},
        [&](auto resume) { face_.leases.Acquire(ttl, call_->monotonic_now(), std::move(resume)); },
        [self = shared_from_this()](const absl::StatusOr<kv::LeaseId>& lease) {
          if (!lease.ok()) return self->Finish(FromMember(lease.status(), /*was_write=*/false));
          self->context_.lease = *lease;
          self->Continue(Done{});
        });
  }

  // A delete must also work on a store that is full.
  void AwaitAddressRepair() {
    if (!allocates() || deletes()) return Continue(Done{});
    AwaitStep({Wait::kOutside, Cause::kCluster},
              [this](auto resume) { face_.address_repair.Ensure(executor(), std::move(resume)); });
  }

  Result<Done> FindDynamicAdmission() {
    if (face_.admission.Has(AdmissionPlugin::kMutatingAdmissionWebhook)) {
      KUBE_ASSIGN_OR_RETURN(mutating_webhooks_, face_.mutating_webhooks.For(info_));
    }
    if (face_.admission.Has(AdmissionPlugin::kValidatingAdmissionWebhook)) {
      KUBE_ASSIGN_OR_RETURN(validating_webhooks_, face_.validating_webhooks.For(info_));
    }
    if (face_.admission.Has(AdmissionPlugin::kMutatingAdmissionPolicy)) {
      KUBE_ASSIGN_OR_RETURN(mutating_policies_, face_.mutating_policies.For(info_));
    }
    if (face_.admission.Has(AdmissionPlugin::kValidatingAdmissionPolicy)) {
      KUBE_ASSIGN_OR_RETURN(validating_policies_, face_.validating_policies.For(info_));
    }
    return Done{};
  }

  // The member's own view costs no round to the leader, and the guards make a write from it safe.
  // They cannot confirm a rejection or a no-op, so those need a linearizable view afterwards.
  // Webhooks are not to be called twice for that, and get a linearizable view at once. So does a
  // member that is behind, because no guard covers the request's authorization.
  void OpenView() {
    const bool reviews_images = face_.image_policy != nullptr && info_.resource->kind == "Pod" &&
                                info_.scope() != UpdateScope::kStatus;
    const bool calls_webhooks =
        mutating_webhooks_ != nullptr || validating_webhooks_ != nullptr || reviews_images;
    if (calls_webhooks) Unlock();
    saves_attempt_ = saves_attempt_ || (reviews_images && MayHaveNeeds());
    linearizable_ = linearizable_ || info_.options.dry_run ||
                    info_.resource->converter != nullptr || calls_webhooks ||
                    !call_->verdicts.in_step;
    if (!linearizable_) return NewAttempt(face_.store.view());
    AwaitView(call_, [self = shared_from_this()](absl::StatusOr<StoreView> view) {
      if (!view.ok()) return self->Finish(FromMember(view.status(), /*was_write=*/false));
      self->NewAttempt(*std::move(view));
    });
  }

  Result<Done> ReadObject() { return ReadStored(*attempt_); }

  Result<Done> BeginOperation() { return operation_.Begin(*attempt_); }

  Result<Done> MutateByPlugins() {
    BeginAdmissionStep("admit");
    return RunMutatingPlugins(*attempt_);
  }

  Result<Done> MutateByPolicies() {
    if (mutating_policies_ == nullptr) return Done{};
    return PluginTimer(*attempt_, /*mutates=*/true)
        .Run(AdmissionPlugin::kMutatingAdmissionPolicy,
             [this] { return RunMutatingPolicies(*mutating_policies_, *attempt_); });
  }

  void MutateByWebhooks() {
    if (mutating_webhooks_ == nullptr) return Continue(Done{});
    RunMutatingWebhooks(call_, *mutating_webhooks_, *attempt_, AfterWebhooks(/*mutate=*/true));
  }

  void Reinvoke() {
    if (attempt_->reinvocation.BeginSecondPass())
      return GoTo(kDecide<&WritePipeline::MutateByPlugins>);
    EndAdmissionStep(/*rejected=*/false);
    if (drops_managers_) TakeOwners(attempt_->object);
    Continue(Done{});
  }

  Result<Done> ValidateObject() { return operation_.Validate(*attempt_); }

  Result<Done> ValidateByPlugins() {
    BeginAdmissionStep("validate");
    return RunValidatingPlugins(*attempt_);
  }

  void ValidateImages() {
    if (face_.image_policy == nullptr) return Continue(Done{});
    AwaitStep({Wait::kOutside, Cause::kWebhook, "for image policy"}, [this](auto resume) {
      face_.image_policy->Review(*attempt_, executor(), std::move(resume));
    });
  }

  Result<Done> ValidateByPolicies() {
    if (validating_policies_ == nullptr) return Done{};
    return PluginTimer(*attempt_, /*mutates=*/false)
        .Run(AdmissionPlugin::kValidatingAdmissionPolicy,
             [this] { return RunValidatingPolicies(*validating_policies_, *attempt_); });
  }

  void ValidateByWebhooks() {
    if (validating_webhooks_ == nullptr) return Continue(Done{});
    RunValidatingWebhooks(call_, *validating_webhooks_, *attempt_, AfterWebhooks(/*mutate=*/false));
  }

  Result<Done> PlanOperation() {
    EndAdmissionStep(/*rejected=*/false);
    return operation_.Plan(*attempt_);
  }

  // An update that changes nothing has no transaction. Its guards are checked on a linearizable
  // view instead, which costs less than another attempt.
  void ConfirmUnchanged() {
    const bool is_update = info_.verb == Verb::kUpdate || info_.verb == Verb::kPatch;
    if (linearizable_ || !is_update || !attempt_->stored ||
        attempt_->effect != WriteAttempt::Effect::kNone)
      return Continue(Done{});
    linearizable_ = true;
    attempt_->plan.txn.guards.push_back(
        {StorageKey(*info_.resource, {info_.name_space, info_.name}),
         attempt_->stored->mod_revision});
    AwaitView(call_, [self = shared_from_this()](absl::StatusOr<StoreView> view) {
      if (!view.ok()) return self->Finish(FromMember(view.status(), /*was_write=*/false));
      if (!GuardsHold(self->attempt_->plan.txn, *view)) return self->Retry();
      self->view_ = *std::move(view);
      self->Continue(Done{});
    });
  }

  // Locks come after the webhooks, which may be slow, or write a Service or to the same namespace.
  void LockAddresses() {
    if (!allocates()) return Continue(Done{});
    Lock(face_.address_lock, address_permit_);
  }

  void LockQuotas() {
    const bool changes_count =
        info_.subresource == nullptr && (info_.verb == Verb::kCreate || deletes());
    if (!changes_count || !IsCounted(*info_.resource) || !HasQuotas(view_, info_.name_space))
      return Continue(Done{});
    Lock(quota_lock(), quota_permit_);
  }

  void RecheckBeforeWrite() {
    Recheck(call_, [self = shared_from_this()] {
      const std::optional<int64_t> crd_revision = CurrentCrdRevision(*self->call_);
      // A deletecollection restarts by itself.
      if (!crd_revision && &self->info_ == &self->call_->info) return Restart(self->call_);
      if (!crd_revision)
        return self->Finish(ModifiedConflict(*self->info_.resource, self->info_.name));
      self->context_.crd_revision = *crd_revision;
      self->Continue(Done{});
    });
  }

  // Includes the ResourceQuota plug-in, which charges in the same transaction. It reads the newest
  // usage and addresses: others have changed those while this write waited for its locks.
  void PlanTransaction() {
    const bool is_locked = quota_permit_ != nullptr || address_permit_ != nullptr;
    auto planned =
        Decide([&] { return PlanStore(*attempt_, is_locked ? face_.store.view() : view_); });
    if (!planned) return;
    if (!planned->ok() && attempt_->lost_addresses && ++conflicts_ <= kMaxConflicts) return Retry();
    if (!planned->ok() && !attempt_->uncounted_quota.empty()) return WaitForQuotaCount();
    Continue(*std::move(planned));
  }

  void Commit() {
    WritePlan& plan = attempt_->plan;
    if (plan.txn.empty() && !linearizable_) return Retry();
    // kube-apiserver leaves it to the quota controller to release usage, whose write is dropped.
    if (plan.txn.empty() && is_quota() && info_.scope() == UpdateScope::kStatus &&
        HasKubeApiServer(view_))
      return AfterWrite(std::move(plan));
    if (plan.txn.empty() || info_.options.dry_run) return Finish(std::move(plan));
    if (call_->measured != nullptr && call_->measured->is_terminated())
      return Finish(InternalError("the request has timed out"));  // nobody gets this
    ReleaseDocuments();
    if (!call_->is_gathered) return Propose();
    // After the others of its batch have been planned, or the first would get a round of its own.
    Yield(call_, [self = shared_from_this()] { self->Propose(); });
  }

  void Propose() {
    const replica::Author author =
        face_.options.records_authors ? AuthorOf(*call_) : replica::Author();
    Await<absl::StatusOr<Committed>>(
        call_, Wait::kCommit,
        [&](auto resume) { face_.store.Commit(attempt_->plan.txn, std::move(resume), author); },
        [self = shared_from_this()](const auto& outcome) { self->OnCommitted(outcome); });
  }

  template <Result<Done> (WritePipeline::*Compute)()>
  void DecideAndContinue() {
    if (auto result = Decide([this] { return (this->*Compute)(); })) Continue(*std::move(result));
  }

  using Step = void (WritePipeline::*)();
  template <auto Compute>
  static constexpr Step kDecide = &WritePipeline::DecideAndContinue<Compute>;
  static constexpr Step kSteps[] = {
      &WritePipeline::AcquireLease,
      &WritePipeline::AwaitAddressRepair,
      kDecide<&WritePipeline::FindDynamicAdmission>,
      &WritePipeline::OpenView,
      kDecide<&WritePipeline::ReadObject>,
      kDecide<&WritePipeline::BeginOperation>,
      kDecide<&WritePipeline::MutateByPlugins>,
      kDecide<&WritePipeline::MutateByPolicies>,
      &WritePipeline::MutateByWebhooks,
      &WritePipeline::Reinvoke,
      kDecide<&WritePipeline::ValidateObject>,
      kDecide<&WritePipeline::ValidateByPlugins>,
      &WritePipeline::ValidateImages,
      kDecide<&WritePipeline::ValidateByPolicies>,
      &WritePipeline::ValidateByWebhooks,
      kDecide<&WritePipeline::PlanOperation>,
      &WritePipeline::ConfirmUnchanged,
      &WritePipeline::LockAddresses,
      &WritePipeline::LockQuotas,
      &WritePipeline::RecheckBeforeWrite,
      &WritePipeline::PlanTransaction,
      &WritePipeline::Commit,
  };

  // --- After the last step

  void OnCommitted(const absl::StatusOr<Committed>& outcome) {
    if (!outcome.ok()) {
      StatusError error = FromMember(outcome.status(), /*was_write=*/true);
      if (error.code == 413 && operation_.MayDropManagers() &&
          !std::exchange(drops_managers_, true))
        return Retry();
      if (!error.lease_gone || leases_ == 0 || leases_ >= kMaxLeases)
        return Finish(std::move(error));
      face_.leases.Forget(context_.lease);
      return GoTo(&WritePipeline::AcquireLease);
    }
    if (!outcome->succeeded) {
      if (++conflicts_ <= kMaxConflicts) return Retry();
      return Finish(ModifiedConflict(*info_.resource, info_.name));
    }
    WritePlan& plan = attempt_->plan;
    plan.revision = outcome->revision;
    if (plan.sets_resource_version) SetResourceVersion(plan.object, plan.revision);
    AfterWrite(std::move(plan));
  }

  // The response to a quota waits until its usage is counted: from then on it holds.
  void AfterWrite(WritePlan plan) {
    if (!is_quota() || !plan.txn.deletes.empty()) return Finish(std::move(plan));
    quota_permit_.reset();
    ObjectKey key{info_.name_space, Name(plan.object)};
    AwaitQuotaCount(Wait::kCommit, std::move(key),
                    [self = shared_from_this(), plan = std::move(plan)](
                        const Result<Done>&) mutable { self->Finish(std::move(plan)); });
  }

  // Only the last attempt's warnings, audit annotations and admission steps count.
  void Finish(Result<WritePlan> outcome) {
    EndAdmissionStep(/*rejected=*/true);
    for (const AdmissionStep& step : ended_steps_)
      face_.metrics->RecordAdmissionStep(step.type, OperationName(step.operation), step.rejected,
                                         step.took);
    Unlock();
    if (outcome.ok()) face_.kinds.AfterWrite(*info_.resource, info_.name);
    if (!outcome.ok() && outcome.error().unreadable_guard)
      ReportUnreadableGuard(face_, outcome.error());
    if (attempt_) {
      AddWarnings(attempt_->warnings);
      for (const std::string& verdict : attempt_->pod_security_verdicts)
        face_.metrics->RecordPodSecurity(info_, attempt_->is_create(), verdict);
    }
    if (AuditRecord* audit = call_->audit.get()) {
      const base::MutexLock lock(audit->mutex);
      audit->notes.merge(audit_notes_);
      if (audit->policy != nullptr && audit->wanted.name.empty() && info_.verb == Verb::kCreate &&
          attempt_)
        audit->wanted.name = outcome.ok() ? Name(outcome->object) : attempt_->name();
    }
    done_(std::move(outcome));
  }

  // --- From step to step

  void GoTo(Step step) {
    step_ = std::ranges::find(kSteps, step);
    (this->**step_)();
  }

  void Continue(Result<Done> result) {
    if (result.ok()) return (this->**++step_)();
    if (attempt_ && !linearizable_) return Retry();
    Finish(std::move(result).error());
  }

  // nullopt: the step had unmet needs. What it did to the attempt is undone, and it runs again.
  // Most writes have none, so the attempt is saved only after one was lost for that, or if losing
  // it would call webhooks twice.
  std::optional<Result<Done>> Decide(absl::FunctionRef<Result<Done>()> compute) {
    const bool has_attempt = step_ > std::ranges::find(kSteps, &WritePipeline::OpenView);
    std::optional<std::pair<WriteAttempt, AuditNotes>> saved;
    if (has_attempt && saves_attempt_) {
      Conversions conversions = std::exchange(attempt_->conversions, {});
      saved.emplace(*attempt_, audit_notes_);
      attempt_->conversions = std::move(conversions);
    }
    Result<Done> result = needs_.Collect(compute);
    if (needs_.are_met()) return result;
    Unlock();
    if (saved) {
      saved->first.conversions = std::move(attempt_->conversions);
      attempt_.emplace(std::move(saved->first));  // in place, since `old` points into it
      audit_notes_ = std::move(saved->second);
    }
    saves_attempt_ = true;
    has_attempt && !saved ? Retry() : RepeatWhenMet(std::move(result));
    return std::nullopt;
  }

  void RepeatWhenMet(Result<Done> discarded) {
    auto repeat = [self = shared_from_this(), discarded = std::move(discarded)](Result<Needs> met) {
      const bool names_guard = !discarded.ok() && discarded.error().unreadable_guard;
      if (!met.ok()) return self->Finish(names_guard ? discarded.error() : met.error());
      self->needs_ = *std::move(met);
      if (!self->context_.registry->is_complete()) {
        self->newer_registry_ = self->face_.kinds.registry();
        self->context_.registry = self->newer_registry_.get();
      }
      self->GoTo(*std::min(self->step_, std::ranges::find(kSteps, &WritePipeline::LockAddresses)));
    };
    AwaitNeeds(call_, Wait::kOutside, std::exchange(needs_, {}), std::move(repeat));
  }

  // A policy's parameters may need a conversion.
  bool MayHaveNeeds() const {
    return info_.resource->converter != nullptr || mutating_policies_ != nullptr ||
           validating_policies_ != nullptr || face_.store.uses_kms() ||
           (face_.authorizer != nullptr && face_.authorizer->has_webhooks());
  }

  void Retry() {
    admission_step_ = {};
    ended_steps_.clear();
    linearizable_ = true;
    GoTo(kDecide<&WritePipeline::FindDynamicAdmission>);
  }

  // The next step follows the operation that `start` begins.
  template <typename Start>
  void AwaitStep(const WaitFor& wait, Start start) {
    AwaitSettled<Done>(
        call_, wait, std::move(start),
        [self = shared_from_this()](Result<Done> result) { self->Continue(std::move(result)); });
  }

  absl::AnyInvocable<void(Result<Done>)> AfterWebhooks(bool mutate) {
    saves_attempt_ = saves_attempt_ || MayHaveNeeds();
    return [self = shared_from_this(), mutate,
            timer = PluginTimer(*attempt_, mutate)](Result<Done> result) mutable {
      const auto took = timer.Record(mutate ? AdmissionPlugin::kMutatingAdmissionWebhook
                                            : AdmissionPlugin::kValidatingAdmissionWebhook,
                                     !result.ok());
      self->call_->measured->AddWebhookTime(absl::FromChrono(took));
      self->Continue(std::move(result));
    };
  }

  // --- What the steps share

  void AwaitQuotaCount(Wait wait, ObjectKey quota, absl::AnyInvocable<void(Result<Done>)> next) {
    const auto count = [this, quota = std::move(quota)](auto resume) {
      CountQuota(face_.store, face_.kinds, executor(), quota, face_.options.now, std::move(resume));
    };
    AwaitSettled<Done>(call_, wait, count, std::move(next));
  }

  // Under the namespace's lock, so that only one write of this member counts.
  void WaitForQuotaCount() {
    context_.may_wait_for_quota = ++quota_counts_ < kMaxQuotaCounts;
    address_permit_.reset();
    WhenLocked(quota_lock(), quota_permit_, [self = shared_from_this()] {
      self->AwaitQuotaCount(Wait::kRead, {self->info_.name_space, self->attempt_->uncounted_quota},
                            [self](Result<Done> counted) {
                              if (!counted.ok()) return self->Finish(std::move(counted).error());
                              if (self->allocates())
                                self->Unlock();  // the address lock is taken first
                              self->Retry();
                            });
    });
  }

  void Lock(FairSemaphore& lock, FairSemaphore::PermitPtr& held) {
    if (info_.options.dry_run) return Continue(Done{});
    WhenLocked(lock, held, [self = shared_from_this()] { self->Continue(Done{}); });
  }

  void WhenLocked(FairSemaphore& lock, FairSemaphore::PermitPtr& held,
                  absl::AnyInvocable<void()> next) {
    if (held != nullptr) return next();
    call_->ticket->SpareFromQueueingLast();
    Await<FairSemaphore::PermitPtr>(
        call_, Wait::kOutside,
        [&](auto resume) {
          if (!lock.Acquire(executor(), info_.user->name, 1, resume)) resume(nullptr);
        },
        [this, &held, next = std::move(next)](FairSemaphore::PermitPtr permit) mutable {
          held = std::move(permit);
          held == nullptr ? Finish(Overloaded()) : next();  // `next` keeps this alive
        });
  }

  void Unlock() {
    quota_permit_.reset();
    address_permit_.reset();
  }

  FairSemaphore& quota_lock() const {
    return face_.quota_locks[std::hash<std::string>()(info_.name_space) % face_.quota_locks.size()];
  }

  void NewAttempt(StoreView view) {
    view_ = std::move(view);
    context_.now = call_->now();
    audit_notes_.clear();
    attempt_.emplace(context_, view_);
    Continue(Done{});
  }

  // For the metrics. A step that is repeated, as for reinvocation, counts once.
  void BeginAdmissionStep(std::string_view type) {
    if (std::exchange(admission_step_, type).empty()) admission_start_ = call_->monotonic_now();
  }

  void EndAdmissionStep(bool rejected) {
    if (admission_step_.empty()) return;
    ended_steps_.push_back({std::exchange(admission_step_, {}), attempt_->operation, rejected,
                            call_->monotonic_now() - admission_start_});
  }

  // While the write waits, its view would keep old versions of the index alive, and its documents
  // would leave the CPU's caches. Freed now, their memory is still cached for the next request.
  void ReleaseDocuments() {
    view_ = {};
    attempt_->old = nullptr;
    if (attempt_->stored) attempt_->stored->object.clear();
    Json& object = attempt_->plan.object;
    if (operation_.RespondNeedsObject(*call_, attempt_->plan)) return;
    std::string name = Name(object);
    object.clear();
    object["metadata"]["name"] = std::move(name);
  }

  void AddWarnings(const std::vector<std::string>& warnings) {
    std::vector<std::string>& all = call_->reply.warnings;
    for (const std::string& warning : warnings) {
      if (all.size() < kMaxResponseWarnings && std::ranges::find(all, warning) == all.end())
        all.push_back(warning);
    }
  }

  bool is_quota() const { return info_.resource == &QuotaResource(); }
  bool allocates() const {
    return info_.subresource == nullptr && ServiceAddresses::Concerns(*info_.resource);
  }
  bool deletes() const {
    return info_.verb == Verb::kDelete || info_.verb == Verb::kDeleteCollection;
  }
  net::Executor& executor() const { return call_->executor(); }

  const CallPtr call_;
  FaceContext& face_;
  const RequestInfo& info_;
  WriteOperation& operation_;
  absl::AnyInvocable<void(Result<WritePlan>)> done_;
  AuditNotes audit_notes_;
  PlanContext context_;

  const Step* step_ = nullptr;
  FairSemaphore::PermitPtr quota_permit_, address_permit_;
  Needs needs_;
  RegistryPtr newer_registry_;  // than the call's, which lacked a CRD
  bool saves_attempt_ = false;
  bool linearizable_ = false;
  bool drops_managers_ = false;
  int leases_ = 0;
  int conflicts_ = 0;
  int quota_counts_ = 0;
  std::string_view admission_step_;  // that is under way
  absl::Time admission_start_;
  struct AdmissionStep {
    std::string_view type;
    Operation operation;
    bool rejected;
    absl::Duration took;
  };
  absl::InlinedVector<AdmissionStep, 2> ended_steps_;

  // Of the current attempt. Null lists: none can match.
  WebhookSet::ListPtr mutating_webhooks_, validating_webhooks_;
  PolicySet::ListPtr mutating_policies_, validating_policies_;
  StoreView view_;
  std::optional<WriteAttempt> attempt_;
};

Result<OperationPtr> DecodeWrite(Call& call, MakeOperation make) {
  KUBE_ASSIGN_OR_RETURN(call.info.options, ParseWriteOptions(call.info, call.request));
  if (call.info.verb == Verb::kDelete) AuditDeleteOptions(call);
  return make(call);
}

}  // namespace

void HandleWrite(const CallPtr& call, MakeOperation make) {
  Result<OperationPtr> made = DecodeWrite(*call, make);
  if (!made.ok() && call->resource().crd == nullptr) return call->reply.SendError(made.error());
  if (!made.ok()) {  // it may be valid by a newer CRD, in which case WithView restarts the request
    return WithView(call, /*newest_local=*/false,
                    [call, error = made.error()](const absl::StatusOr<StoreView>& view) {
                      call->reply.SendError(view.ok() ? error : FromMember(view.status(), false));
                    });
  }
  WriteOperation& operation = **made;
  RunWritePipeline(call, call->info, operation,
                   [call, owned = *std::move(made)](Result<WritePlan> outcome) {
                     if (!outcome.ok()) return call->reply.SendError(outcome.error());
                     owned->Respond(call, *std::move(outcome));
                   });
}

void RunWritePipeline(CallPtr call, const RequestInfo& info, WriteOperation& operation,
                      absl::AnyInvocable<void(Result<WritePlan>)> done) {
  std::make_shared<WritePipeline>(std::move(call), info, operation, std::move(done))->Start();
}

}  // namespace pintle::server::kube
