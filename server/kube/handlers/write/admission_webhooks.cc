#include "server/kube/handlers/write/admission_webhooks.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "object/model/document/path.h"
#include "object/model/patch/patch.h"
#include "object/text.h"
#include "server/kube/admission/expression_input.h"
#include "server/kube/admission/webhook/admission_review.h"
#include "server/kube/handlers/filters/flow_control.h"
#include "server/kube/handlers/settle.h"
#include "server/kube/meta/random.h"
#include "server/kube/metrics/api_metrics.h"
#include "server/kube/metrics/measured_exchange.h"

namespace pintle::server::kube {
namespace {

StatusError FailedToCall(const Webhook& hook, std::string_view why) {
  return InternalError(
      StrCat("failed calling webhook ", Quoted(hook.name), ": failed to call webhook: ", why));
}

// A webhook that matches, and what it is to be sent.
struct Invocation {
  const Webhook* hook = nullptr;
  MatchedVersion matched;
  std::shared_ptr<const VersionedObjects> objects;
  Json attributes;
  size_t index = 0;  // for the audit log
};

// `previous`: null, or an invocation since which the request has not changed.
Result<std::optional<Invocation>> InvocationOf(const Call& call, const Webhook& hook,
                                               AdmissionRequest& request,
                                               const Invocation* previous = nullptr) {
  const std::optional<Invocation> none;
  KUBE_ASSIGN_OR_RETURN(const std::optional<MatchedVersion> matched, hook.matcher.Match(request));
  if (!matched) return none;
  std::shared_ptr<const VersionedObjects> objects;
  if (previous != nullptr && previous->matched.row == matched->row &&
      previous->matched.version == matched->version) {
    objects = previous->objects;
  } else {
    KUBE_ASSIGN_OR_RETURN(VersionedObjects own, ObjectsIn(request, *matched));
    objects = std::make_shared<const VersionedObjects>(std::move(own));
  }
  Json attributes = RequestOf(request, *matched);
  if (!hook.conditions.empty()) {
    cel::Budget budget(cel::kMatchConditionCostLimit);
    const Json no_params;
    const PolicyVariables no_variables;
    const cel::Value holds =
        ExpressionInput(request, *objects, attributes, no_params, no_variables, budget)
            .AllHold(hook.conditions);
    if (holds.is_error() && !hook.callee.is_optional)
      return Forbidden(*request.context.info.resource, request.name(), holds.text());
    // The error itself may quote the object.
    if (holds.is_error()) call.measured->NoteSkipped(hook.name, "its matchConditions failed");
    if (!holds.is_true()) return none;
  }
  return std::optional(Invocation{&hook, *matched, std::move(objects), std::move(attributes)});
}

// A webhook's place in the keys of the audit annotations.
std::string PlaceOf(const AdmissionRequest& request, bool is_mutating, size_t index) {
  const bool is_repeated = is_mutating && request.reinvocation.is_second_pass();
  return StrCat(".webhook.admission.k8s.io/round_", is_repeated ? 1 : 0, "_index_", index);
}

// Warnings and audit annotations, also of a denial.
void TakeRemarks(const Webhook& hook, const Json& response, AdmissionRequest& request) {
  for (const Json& warning : At(response, {"response", "warnings"})) {
    if (warning.is_string() && warning != "")
      request.warnings.push_back(warning.get<std::string>());
  }
  constexpr size_t kMaxNotes = 100, kMaxNoteBytes = 4096;
  AuditNotes* const notes = request.context.audit_notes;
  if (notes == nullptr) return;
  for (const auto& [key, value] : At(response, {"response", "auditAnnotations"}).items()) {
    if (!value.is_string() || key.size() > kMaxNoteBytes || notes->size() >= kMaxNotes) continue;
    notes->emplace(StrCat(hook.name, "/", key),
                   value.get_ref<const std::string&>().substr(0, kMaxNoteBytes));
  }
}

// The patch that it returned; null: none. A failed call counts as its failurePolicy says.
Result<Json> PatchIn(const Webhook& hook, bool is_mutating, const absl::StatusOr<Json>& response,
                     const std::string& uid, AdmissionRequest& request, bool& failed) {
  std::string why(response.status().message());
  if (response.ok()) {
    std::variant<Verdict, StatusError, BrokenAnswer> verdict =
        VerdictOf(hook, is_mutating, *response, uid);
    if (!std::holds_alternative<BrokenAnswer>(verdict)) TakeRemarks(hook, *response, request);
    if (auto* denial = std::get_if<StatusError>(&verdict)) return std::move(*denial);
    if (auto* allowed = std::get_if<Verdict>(&verdict)) return std::move(allowed->patch);
    why = std::get<BrokenAnswer>(verdict).why;
  }
  failed = true;
  if (hook.callee.is_optional) return Json();
  return FailedToCall(hook, why);
}

// `type` is the metrics' label.
void Invoke(const CallPtr& call, std::string_view type, const Invocation& invocation,
            AdmissionRequest& request, absl::AnyInvocable<void(Result<Json> patch)> done) {
  const Webhook& hook = *invocation.hook;
  const std::string uid = RandomUid();
  const AdmissionConfig& config = call->face.admission.config();
  const WebhookUsers& users = type == "admit" ? config.mutating_users : config.validating_users;
  const absl::Duration left =
      std::max(call->deadline - call->monotonic_now(), absl::Milliseconds(1));
  AwaitWebhook(
      call, hook.name, WithCredentials(hook.callee, users), std::min(hook.timeout, left),
      ReviewOf(hook, invocation.attributes, *invocation.objects, uid), request.view,
      [&face = call->face, measured = call->measured, &hook, &request, type, uid, left,
       index = invocation.index, start = call->monotonic_now(),
       done = std::move(done)](const absl::StatusOr<Json>& response) mutable {
        if (IsOverload(response.status())) {
          StatusError error = Overloaded();
          StrAppend(&error.message, " Webhook ", Quoted(hook.name), ": ",
                    std::string(response.status().message()));
          return done(std::move(error));
        }
        const absl::Duration took = face.options.monotonic_now() - start;
        const auto record = [&](bool failed, bool rejected, int verdict) {
          face.metrics->RecordWebhookCall({.name = hook.name,
                                           .type = type,
                                           .operation = OperationName(request.operation),
                                           .code = failed ? 503 : verdict,
                                           .failed = failed,
                                           .rejected = rejected,
                                           .took = took});
        };
        // Whatever the failurePolicy, or a client could skip a webhook with ?timeout=.
        if (took >= left || (left < hook.timeout && absl::IsDeadlineExceeded(response.status()))) {
          record(/*failed=*/true, /*rejected=*/true, 0);
          return done(RequestOutOfTime());
        }
        constexpr int kMaxCode = 600;  // a webhook chooses it, and it is a label
        bool failed = false;
        Result<Json> patch = PatchIn(hook, type == "admit", response, uid, request, failed);
        // What is wrong with a response may quote it.
        if (failed && patch.ok())
          measured->NoteSkipped(hook.name, response.ok()
                                               ? "its response is invalid"
                                               : std::string(response.status().message()));
        if (AuditNotes* notes = request.context.audit_notes;
            notes != nullptr && failed && patch.ok()) {
          (*notes)[StrCat("failed-open.", type == "admit" ? "mutation" : "validating",
                          PlaceOf(request, type == "admit", index))] = hook.name;
        }
        record(failed, !patch.ok(), patch.ok() ? 200 : std::min(patch.error().code, kMaxCode));
        done(std::move(patch));
      });
}

class MutatingCalls : public std::enable_shared_from_this<MutatingCalls> {
 public:
  MutatingCalls(CallPtr call, const WebhookSet::List& hooks, AdmissionRequest& request,
                absl::AnyInvocable<void(Result<Done>)> done)
      : call_(std::move(call)), hooks_(hooks), request_(request), done_(std::move(done)) {}

  void CallNext() {
    Settle(
        call_, Wait::kOutside, [this] { return FindNext(); },
        [self = shared_from_this()](Result<std::optional<Invocation>> found) {
          if (!found.ok()) return self->done_(std::move(found).error());
          *found ? self->Send(**std::move(found)) : self->done_(Done{});
        });
  }

 private:
  Result<std::optional<Invocation>> FindNext() const {
    std::optional<Invocation> found;
    for (size_t i = next_; i < hooks_.size() && !found; ++i) {
      if (!request_.reinvocation.ShouldInvoke(hooks_[i].get())) continue;
      KUBE_ASSIGN_OR_RETURN(found, InvocationOf(*call_, *hooks_[i], request_));
      if (found) found->index = i;
    }
    return found;
  }

  void Send(Invocation invocation) {
    invocation_ = std::move(invocation);
    next_ = invocation_.index;
    NoteMutation(/*mutated=*/false);
    Invoke(call_, "admit", invocation_, request_, [self = shared_from_this()](Result<Json> patch) {
      if (!patch.ok()) return self->done_(std::move(patch).error());
      self->patch_ = *std::move(patch);
      Settle(
          self->call_, Wait::kOutside, [self] { return self->TakePatch(); },
          [self](Result<Done> taken) {
            taken.ok() ? self->CallNext() : self->done_(std::move(taken));
          });
    });
  }

  // A patch that cannot be applied rejects the write whatever the failurePolicy is, as upstream.
  Result<Done> TakePatch() {
    const Webhook& hook = *hooks_[next_];
    if (const Result<Done> applied = Mutate(); !applied.ok())
      return FailedToCall(hook, applied.error().message);
    if (hook.again) request_.reinvocation.NoteInvoked(&hook);
    ++next_;
    return Done{};
  }

  Result<Done> Mutate() {
    if (patch_.empty()) return Done{};
    const Json& object = invocation_.objects->object;
    if (object.is_null())
      return BadRequest(
          "attempted to modify the object, which is not supported for this operation");
    Json changed = object;
    if (const absl::Status patched = RunJsonPatch(changed, patch_); !patched.ok())
      return BadRequest(std::string(patched.message()));
    NotePatch();
    if (changed == object) return Done{};
    NoteMutation(/*mutated=*/true);
    return AcceptMutation(request_, invocation_.matched, std::move(changed));
  }

  // `rest`: further members of the annotation's JSON, which has upstream's order of keys.
  void Note(std::string_view kind, std::string_view rest) {
    const Webhook& hook = *hooks_[next_];
    (*request_.context.audit_notes)[StrCat(kind, PlaceOf(request_, true, next_))] =
        StrCat("{\"configuration\":", Dump(hook.configuration), ",\"webhook\":", Dump(hook.name),
               rest, "}");
  }

  void NoteMutation(bool mutated) {
    if (call_->audit != nullptr)
      Note("mutation", mutated ? ",\"mutated\":true" : ",\"mutated\":false");
  }

  // It may hold the object's data.
  void NotePatch() {
    if (WantsRequestObject(call_->audit.get()))
      Note("patch", StrCat(",\"patch\":", Dump(patch_), ",\"patchType\":\"JSONPatch\""));
  }

  const CallPtr call_;
  const WebhookSet::List& hooks_;
  AdmissionRequest& request_;
  absl::AnyInvocable<void(Result<Done>)> done_;
  size_t next_ = 0;
  Invocation invocation_;  // of hooks_[next_]
  Json patch_;             // its response
};

Result<std::vector<Invocation>> InvocationsOf(const Call& call, const WebhookSet::List& hooks,
                                              AdmissionRequest& request) {
  std::vector<Invocation> invocations;
  for (const auto& hook : hooks) {
    const Invocation* previous = invocations.empty() ? nullptr : &invocations.back();
    KUBE_ASSIGN_OR_RETURN(std::optional<Invocation> found,
                          InvocationOf(call, *hook, request, previous));
    if (!found) continue;
    found->index = invocations.size();  // upstream counts only those that match
    invocations.push_back(*std::move(found));
  }
  return invocations;
}

void InvokeAll(const CallPtr& call, const std::vector<Invocation>& invocations,
               AdmissionRequest& request, absl::AnyInvocable<void(Result<Done>)> done) {
  if (invocations.empty()) return done(Done{});
  struct Round {
    size_t unanswered;
    absl::AnyInvocable<void(Result<Done>)> done;
    Result<Done> outcome = Done{};  // the first rejection
  };
  const auto round = std::make_shared<Round>(Round{invocations.size(), std::move(done)});
  for (const Invocation& invocation : invocations) {
    Invoke(call, "validating", invocation, request, [round](Result<Json> patch) {
      if (!patch.ok() && round->outcome.ok()) round->outcome = std::move(patch).error();
      if (--round->unanswered == 0) round->done(std::move(round->outcome));
    });
  }
}

}  // namespace

void RunMutatingWebhooks(const CallPtr& call, const WebhookSet::List& hooks,
                         AdmissionRequest& request, absl::AnyInvocable<void(Result<Done>)> done) {
  std::make_shared<MutatingCalls>(call, hooks, request, std::move(done))->CallNext();
}

void RunValidatingWebhooks(const CallPtr& call, const WebhookSet::List& hooks,
                           AdmissionRequest& request, absl::AnyInvocable<void(Result<Done>)> done) {
  Settle(
      call, Wait::kOutside,
      [call, &hooks, &request] { return InvocationsOf(*call, hooks, request); },
      [call, &request, done = std::move(done)](const auto& found) mutable {
        found.ok() ? InvokeAll(call, *found, request, std::move(done)) : done(found.error());
      });
}

}  // namespace pintle::server::kube
