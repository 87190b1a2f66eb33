#include "server/kube/handlers/hooked_write.h"

#include <utility>

#include "server/kube/admission/webhook/admission_review.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/patch.h"
#include "server/kube/meta/random.h"
#include "server/kube/meta/text.h"
#include "server/kube/registry/object_body.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

StatusError FailedToCall(const Webhook& hook, std::string_view why) {
  return InternalError(
      StrCat("failed calling webhook ", Quoted(hook.name), ": failed to call webhook: ", why));
}

class HookedRun : public std::enable_shared_from_this<HookedRun> {
 public:
  HookedRun(CallPtr call, WriteOptions options, Planner planner, Written done)
      : call_(std::move(call)),
        options_(std::move(options)),
        planner_(std::move(planner)),
        done_(std::move(done)) {}

  void Start() {
    call_->face.member.LinearizableRead([self = shared_from_this()](absl::StatusOr<ViewPtr> view) {
      self->executor().Post([self, view = std::move(view)]() mutable {
        if (!view.ok()) return self->done_(FromMember(view.status(), false));
        self->view_ = *std::move(view);
        self->Collect();
      });
    });
  }

 private:
  net::Executor& executor() { return call_->reply.exchange->executor(); }
  HookStage& stage() { return *options_.hooks; }

  void Collect() {
    stage().step = HookStage::Step::kCollect;
    stage().collected = false;
    Result<WritePlan> plan = planner_(*view_);
    if (!plan.ok() || !stage().collected) return Finish(std::move(plan));
    LookAtNamespace();
    mutating_ = call_->face.webhooks.mutating();
    last_change_ = 0;
    AskToChange(0, /*again=*/false);
  }

  void LookAtNamespace() {
    namespace_labels_ = nullptr;
    if (stage().write.name_space.empty()) return;
    const Result<std::optional<Stored>> found =
        ReadObject(*view_, *FindResource("", "v1", "namespaces"), {"", stage().write.name_space});
    if (found.ok() && found->has_value())
      namespace_labels_ = At((*found)->object, {"metadata", "labels"});
  }

  // The second time only those are asked that want to see what others changed after them.
  void AskToChange(size_t i, bool again) {
    const WebhookSet::List& hooks = *mutating_;
    const size_t end = again ? last_change_ : hooks.size();
    while (i < end && ((again && !hooks[i].again) || !Wants(hooks[i]))) ++i;
    if (i >= end) return again || last_change_ == 0 ? PlanAgain() : AskToChange(0, true);
    Ask(hooks[i], [self = shared_from_this(), i, again](Result<Verdict> verdict) {
      if (!verdict.ok()) return self->done_(std::move(verdict).error());
      if (Result<Done> taken = self->Take(*verdict, i, again); !taken.ok())
        return self->done_(std::move(taken).error());
      self->AskToChange(i + 1, again);
    });
  }

  Result<Done> Take(const Verdict& verdict, size_t i, bool again) {
    Json& object = stage().write.object;
    if (verdict.patch.is_null() || verdict.patch.empty() || object.is_null()) return Done{};
    const Webhook& hook = (*mutating_)[i];
    Result<Json> changed = ApplyPatch(PatchType::kJson, object, verdict.patch, nullptr);
    // What is none of the kind is read by whoever takes it.
    if (changed.ok() && !stage().only_asks)
      changed = DecodeChanged(call_->resource(), *std::move(changed));
    if (!changed.ok() && !hook.is_required) return Done{};
    if (!changed.ok()) return FailedToCall(hook, changed.error().message);
    if (*changed == object) return Done{};
    object = *std::move(changed);
    if (!again) last_change_ = i;
    return Done{};
  }

  void PlanAgain() {
    stage().step = HookStage::Step::kApply;
    Result<WritePlan> plan = planner_(*view_);
    if (!plan.ok() || plan->txn.empty()) return Finish(std::move(plan));
    HookedWrite& write = stage().write;
    if (!write.object.is_null()) write.object = plan->object;
    if (write.name.empty()) write.name = Name(plan->object);
    AskToAgree(*std::move(plan));
  }

  void AskToAgree(WritePlan plan) {
    const WebhookSet::ListPtr hooks = call_->face.webhooks.validating();
    struct Round {
      WritePlan plan;
      WebhookSet::ListPtr hooks;  // that are asked
      size_t left = 1;
      std::optional<StatusError> refusal;
    };
    auto round = std::make_shared<Round>(Round{std::move(plan), hooks});
    const auto answered = [self = shared_from_this(), round](Result<Verdict> verdict) {
      if (!verdict.ok() && !round->refusal) round->refusal = std::move(verdict).error();
      if (--round->left > 0) return;
      if (round->refusal) return self->done_(*std::move(round->refusal));
      self->Write(std::move(round->plan));
    };
    for (const Webhook& hook : *hooks) {
      if (!Wants(hook)) continue;
      ++round->left;
      Ask(hook, answered);
    }
    answered(Verdict{});
  }

  bool Wants(const Webhook& hook) {
    if (!hook.matcher.Wants(stage().write, namespace_labels_)) return false;
    return hook.conditions.empty() ||
           hook.MeetsConditions(stage().write,
                                RequestOf(stage().write, *call_->requester.user, options_.dry_run));
  }

  void Ask(const Webhook& hook, absl::AnyInvocable<void(Result<Verdict>)> done) {
    const std::string uid = RandomUid();
    const Json review = ReviewOf(stage().write, *call_->requester.user, options_.dry_run, uid);
    call_->face.callees.Ask(
        hook.callee, hook.timeout, review, *view_, executor(),
        [self = shared_from_this(), hook, uid, done = std::move(done)](
            const absl::StatusOr<Json>& answer) mutable { done(self->Judge(hook, answer, uid)); });
  }

  Result<Verdict> Judge(const Webhook& hook, const absl::StatusOr<Json>& answer,
                        const std::string& uid) {
    std::string why(answer.status().message());
    if (answer.ok()) {
      std::variant<Verdict, StatusError, BrokenAnswer> verdict = VerdictOf(hook, *answer, uid);
      if (auto* refusal = std::get_if<StatusError>(&verdict)) return std::move(*refusal);
      if (auto* taken = std::get_if<Verdict>(&verdict)) {
        std::vector<std::string>& all = call_->reply.warnings;
        all.insert(all.end(), taken->warnings.begin(), taken->warnings.end());
        return std::move(*taken);
      }
      why = std::get<BrokenAnswer>(verdict).why;
    }
    if (!hook.is_required) return Verdict{};
    return FailedToCall(hook, why);
  }

  // Nobody has anything to say about a write that changes nothing.
  void Finish(Result<WritePlan> plan) {
    if (!plan.ok() || plan->txn.empty()) return done_(std::move(plan));
    Write(*std::move(plan));
  }

  void Write(WritePlan plan) {
    if (options_.dry_run || stage().only_asks) return done_(std::move(plan));
    ProposePlan(
        call_->face.member, call_->reply.exchange, std::move(plan),
        [self = shared_from_this()](Result<std::optional<WritePlan>> outcome) {
          if (!outcome.ok()) return self->done_(std::move(outcome).error());
          if (outcome->has_value()) return self->done_(**std::move(outcome));
          if (++self->conflicts_ > self->options_.max_conflicts)
            return self->done_(ModifiedConflict(self->call_->resource(), self->stage().write.name));
          self->Start();
        });
  }

  const CallPtr call_;
  const WriteOptions options_;
  const Planner planner_;
  Written done_;
  ViewPtr view_;
  Json namespace_labels_;
  WebhookSet::ListPtr mutating_;
  size_t last_change_ = 0;  // the last mutating webhook that changed something
  int conflicts_ = 0;
};

}  // namespace

std::shared_ptr<HookStage> HookStageOf(Call& call) {
  const RequestInfo& info = call.info;
  if (info.verb == Verb::kGet || info.verb == Verb::kList || info.verb == Verb::kWatch ||
      call.resource().is_review)
    return nullptr;
  const std::string_view part = info.subresource_name();
  const bool is_plain =
      part.empty() || part == "status" || part == "finalize" || part == "approval";
  if (!is_plain || !call.face.webhooks.MayWant(call.resource(), part)) return nullptr;
  auto stage = std::make_shared<HookStage>();
  stage->write.resource = &call.resource();
  stage->write.subresource = part;
  stage->write.name_space = info.name_space;
  stage->write.name = info.name;
  return stage;
}

void RunHookedWrite(const CallPtr& call, WriteOptions options, Planner planner, Written done) {
  std::make_shared<HookedRun>(call, std::move(options), std::move(planner), std::move(done))
      ->Start();
}

}  // namespace pintle::server::kube
