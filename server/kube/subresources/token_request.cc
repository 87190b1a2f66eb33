// serviceaccounts/token: a token for one account, as `kubectl create token` and kubelets ask for
// it.
#include <algorithm>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/authentication/service_account_tokens.h"
#include "server/kube/handlers/settle.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/subresources/posted_operation.h"
#include "server/kube/subresources/subresources.h"

namespace pintle::server::kube {
namespace {

constexpr int64_t kShortestToken = 600;  // seconds
constexpr int64_t kDefault = 3600;
constexpr int64_t kLongestToken = int64_t{1} << 32;

StatusError NotIssued() {
  StatusError error;
  error.code = 501;
  error.reason = "NotImplemented";
  error.message =
      "unimplemented: this server has no token signing key: start it with --keyring, or with "
      "--api-service-account-signing-key-file";
  return error;
}

FieldErrors WrongLifetime(const Json& spec) {
  FieldErrors errors;
  const int64_t seconds = IntAt(spec, {"expirationSeconds"}, kDefault);
  const auto add = [&](const char* why) {
    errors.Add({FieldError::Type::kInvalid, "spec.expirationSeconds",
                StrCat("Invalid value: ", seconds, ": ", why)});
  };
  if (seconds < kShortestToken) add("may not specify a duration less than 10 minutes");
  if (seconds > kLongestToken) add("may not specify a duration larger than 2^32 seconds");
  return errors;
}

StatusError OtherAccount(const TokenWish& wish, const std::string& uid) {
  Resource named;
  named.group = "authentication.k8s.io";
  named.plural = "TokenRequest";
  return Conflict(
      named, wish.account,
      StrCat("the UID in the token request (", uid,
             ") does not match the UID of the service account (", wish.account_uid, ")"));
}

// The object without which the token ends, as the token names it.
Result<Json> BoundClaims(const Call& call, const Json& reference, const StoreView& view) {
  if (reference.is_null()) return Json();
  const std::string kind = StringAt(reference, {"kind"});
  const std::string name = StringAt(reference, {"name"});
  const std::string version = StringAt(reference, {"apiVersion"});
  if (Contains(version, "/") || (kind != "Pod" && kind != "Secret" && kind != "Node"))
    return BadRequest(StrCat("cannot bind token for serviceaccount ", Quoted(call.info.name),
                             " to object of type ", version, ", Kind=", kind));
  const Resource& row = *FindResourceByKind("", "v1", kind);
  const ObjectKey key{row.namespaced ? call.info.name_space : "", name};
  KUBE_ASSIGN_OR_RETURN(const std::optional<Stored> bound, ReadObject(view, row, key));
  if (!bound) return NotFound(row, name);
  const std::string uid = StringAt(reference, {"uid"});
  if (!uid.empty() && uid != Uid(bound->object))
    return Conflict(row, name,
                    StrCat("the UID in the bound object reference (", uid,
                           ") does not match the UID in record. The object might have been deleted "
                           "and then recreated"));
  Json claims = {{Lower(kind), {{"name", name}, {"uid", Uid(bound->object)}}}};
  if (kind != "Pod") return claims;
  const std::string account = StringAt(bound->object, {"spec", "serviceAccountName"});
  if (account != call.info.name)
    return BadRequest(StrCat("cannot bind token for serviceaccount ", Quoted(call.info.name),
                             " to pod running with different serviceaccount name."));
  const std::string node = StringAt(bound->object, {"spec", "nodeName"});
  if (node.empty()) return claims;
  KUBE_ASSIGN_OR_RETURN(const std::optional<Stored> host,
                        ReadObject(view, *FindResource("", "v1", "nodes"), {"", node}));
  claims["node"] = {{"name", node}};
  if (host) claims["node"]["uid"] = Uid(host->object);
  return claims;
}

// The token that admission mounts into every pod, known by its odd lifetime. Older programs read it
// only once. It still ends with the pod.
bool IsExtended(const TokenWish& wish, const ServiceAccountTokens& tokens) {
  const std::vector<std::string> own = tokens.own_audiences();
  return tokens.options().extends_pod_tokens && wish.bound.contains("pod") &&
         wish.lifetime == absl::Seconds(3607) &&
         std::ranges::all_of(wish.audiences, [&](const std::string& audience) {
           return std::ranges::count(own, audience) > 0;
         });
}

// Turns the request into its response, without a copy of what may be megabytes of audiences.
// After an error, the request is unchanged.
Result<Done> Issue(const Call& call, Json& request, const StoreView& view) {
  const Json& spec = At(request, {"spec"});
  ServiceAccountTokens& tokens = *call.face.tokens;
  const std::shared_ptr<const TokenKeySet> keys = tokens.keys().Current(call.now());
  if (keys->signing == nullptr) return NotIssued();
  const Resource& accounts = call.resource();
  KUBE_ASSIGN_OR_RETURN(const std::optional<Stored> account,
                        ReadObject(view, accounts, {call.info.name_space, call.info.name}));
  if (!account) return NotFound(accounts, call.info.name);
  TokenWish wish{call.info.name_space, call.info.name, Uid(account->object)};
  if (const std::string uid = Uid(request); !uid.empty() && uid != wish.account_uid)
    return OtherAccount(wish, uid);
  wish.audiences = StringsOf(At(spec, {"audiences"}));
  if (wish.audiences.empty()) wish.audiences = tokens.own_audiences();
  KUBE_ASSIGN_OR_RETURN(wish.bound, BoundClaims(call, At(spec, {"boundObjectRef"}), view));
  wish.lifetime = std::min(absl::Seconds(IntAt(spec, {"expirationSeconds"}, kDefault)),
                           tokens.options().longest);
  if (IsExtended(wish, tokens)) {
    wish.extended = absl::Hours(24 * 365);
    // A generated key is dropped once the longest token has expired.
    if (tokens.keys().are_generated())
      wish.extended = std::min(wish.extended, tokens.options().longest);
  }
  const absl::StatusOr<IssuedToken> token = IssueToken(*keys, tokens.issuer(), wish, call.now());
  if (!token.ok()) return InternalError(std::string(token.status().message()));
  Annotate(call.audit.get(), "authentication.kubernetes.io/issued-credential-id",
           "JTI=" + token->id);
  if (At(spec, {"audiences"}).empty()) request["spec"]["audiences"] = wish.audiences;
  request["spec"]["expirationSeconds"] = absl::ToInt64Seconds(wish.lifetime);
  request["metadata"]["name"] = call.info.name;
  request["metadata"]["namespace"] = call.info.name_space;
  request["metadata"]["uid"] = wish.account_uid;
  request["metadata"]["creationTimestamp"] = Rfc3339Seconds(call.now());
  request["status"] = {{"token", token->text},
                       {"expirationTimestamp", Rfc3339Seconds(token->ends)}};
  return Done{};
}

// The member's view is at least as new as the linearizable one that admitted the request.
void SendToken(const CallPtr& call, Json request) {
  SettleResponse(call, [call, request = std::move(request)]() mutable -> Result<Done> {
    const int64_t wanted = IntAt(request, {"spec", "expirationSeconds"}, kDefault);
    KUBE_RETURN_IF_ERROR(Issue(*call, request, call->face.store.view()));
    if (const int64_t given = IntAt(request, {"spec", "expirationSeconds"}); given < wanted) {
      call->reply.warnings.push_back(
          StrCat("requested expiration of ", wanted, " seconds shortened to ", given, " seconds"));
    }
    call->reply.Send(201, request);
    return Done{};
  });
}

// If another request renews the keys first, the guard breaks and the next plan finds its key.
void CommitTokenKeys(const CallPtr& call, const Result<WritePlan>& renewal,
                     absl::AnyInvocable<void()> next) {
  if (!renewal.ok()) return call->reply.SendError(renewal.error());
  if (renewal->txn.empty()) return next();
  Await<absl::StatusOr<Committed>>(
      call, Wait::kCommit,
      [&](auto resume) { call->face.store.Commit(renewal->txn, std::move(resume)); },
      [call, next = std::move(next)](const absl::StatusOr<Committed>& outcome) mutable {
        if (!outcome.ok()) return call->Fail(FromMember(outcome.status(), /*was_write=*/true));
        outcome->succeeded ? next() : RenewTokenKeys(call, std::move(next));
      });
}

class TokenOperation final : public PostedOperation {
 public:
  using PostedOperation::PostedOperation;

  Result<Done> Validate(WriteAttempt& attempt) override {
    const RequestInfo& info = attempt.context.info;
    KUBE_RETURN_IF_ERROR(RequireStored(attempt));
    FieldErrors errors = WrongLifetime(At(attempt.object, {"spec"}));
    if (const std::string name = Name(attempt.object); !name.empty() && name != info.name)
      AddInvalid(errors, "metadata.name", name, "must match the service account name if specified");
    if (!errors.empty())
      return InvalidKind("authentication.k8s.io", "TokenRequest", info.name, errors);
    return Done{};
  }

  void Respond(const CallPtr& call, WritePlan plan) override {
    auto send = [call, request = std::move(plan.object)]() mutable {
      SendToken(call, std::move(request));
    };
    if (!call->face.tokens->keys().WantsRenewal(call->now())) return send();
    RenewTokenKeys(call, std::move(send));
  }
};

}  // namespace

// Generating a key can take seconds.
void RenewTokenKeys(const CallPtr& call, absl::AnyInvocable<void()> next) {
  const auto renewal = std::make_shared<Result<WritePlan>>(WritePlan{});
  AwaitWorker(
      call, nullptr,
      [&face = call->face, &plan = *renewal] {
        plan = face.tokens->keys().PlanRenewal(face.store.view(), face.options.now());
      },
      [call, renewal, next = std::move(next)]() mutable {
        CommitTokenKeys(call, *renewal, std::move(next));
      });
}

Result<OperationPtr> MakeTokenRequest(Call& call) { return MakePosted<TokenOperation>(call); }

}  // namespace pintle::server::kube
