#include "server/kube/admission/webhook/admission_review.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/path.h"
#include "object/model/patch/patch.h"
#include "object/text.h"
#include "server/kube/authentication/claims.h"

namespace pintle::server::kube {
namespace {

// A patch has those of the create or update that it turns out to be.
Json OptionsOf(const AdmissionRequest& request) {
  if (request.operation == Operation::kConnect) return nullptr;
  Json options = request.context.info.options.sent;
  options["apiVersion"] = "meta.k8s.io/v1";
  options["kind"] = request.is_create()                       ? "CreateOptions"
                    : request.operation == Operation::kUpdate ? "UpdateOptions"
                                                              : "DeleteOptions";
  return options;
}

Json GroupVersionKind(const ExpectedType& type) {
  return {{"group", type.group}, {"version", type.version}, {"kind", type.kind}};
}

Json GroupVersionResource(const Resource& row, const std::string& version) {
  return {{"group", row.group}, {"version", version}, {"resource", row.plural}};
}

StatusError DeniedBy(const Webhook& hook, const Json& status) {
  StatusError error;
  error.code = static_cast<int>(IntAt(status, {"code"}));
  if (error.code < 400 || error.code > 599) error.code = 400;
  error.reason = StringAt(status, {"reason"});
  if (const Json& details = At(status, {"details"}); details.is_object()) error.details = details;
  const std::string message = StringAt(status, {"message"});
  const std::string& why = message.empty() ? error.reason : message;
  error.message = StrCat("admission webhook ", Quoted(hook.name), " denied the request",
                         why.empty() ? " without explanation" : StrCat(": ", why));
  return error;
}

// Empty: none.
std::string ProblemOfV1Review(const Json& review, bool is_mutating, const std::string& uid) {
  const Json& response = At(review, {"response"});
  if (const std::string sent = StringAt(response, {"uid"}); sent != uid)
    return StrCat("expected response.uid=", Quoted(uid), ", got ", Quoted(sent));
  const std::string version = StringAt(review, {"apiVersion"}), kind = StringAt(review, {"kind"});
  if (version != "admission.k8s.io/v1" || kind != "AdmissionReview")
    return StrCat("expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got ",
                  Contains(version, "/") ? "" : "/", version, ", Kind=", kind);
  const bool has_patch = !StringAt(response, {"patch"}).empty();
  const bool has_type = !At(response, {"patchType"}).is_null();
  if (!is_mutating && (has_patch || has_type))
    return StrCat("validating webhook may not return response.", has_patch ? "patch" : "patchType");
  if (has_patch == has_type) return {};
  return has_patch ? "webhook returned response.patch but not response.patchType"
                   : "webhook returned response.patchType but not response.patch";
}

}  // namespace

Json RequestOf(const AdmissionRequest& request, const MatchedVersion& matched) {
  const RequestInfo& info = request.context.info;
  Json said = {{"kind", GroupVersionKind(TypeIn(info, matched))},
               {"resource", GroupVersionResource(*matched.row, matched.version)},
               {"requestKind", GroupVersionKind(BodyTypeOf(info))},
               {"requestResource", GroupVersionResource(*info.resource, info.resource->version)},
               {"operation", OperationName(request.operation)},
               {"userInfo", UserInfoOf(*info.user)},
               {"dryRun", info.options.dry_run},
               {"options", OptionsOf(request)}};
  const std::string name = request.name();
  const std::string& name_space =
      info.resource->qualified() == "namespaces" ? name : info.name_space;
  if (!name.empty() && info.verb != Verb::kDeleteCollection) said["name"] = name;
  if (!name_space.empty()) said["namespace"] = name_space;
  if (info.subresource != nullptr)
    said["subResource"] = said["requestSubResource"] = info.subresource->name;
  return said;
}

std::string ReviewOf(const Webhook& hook, const Json& request, const VersionedObjects& objects,
                     const std::string& uid) {
  std::string text = StrCat(R"({"apiVersion":)", Dump("admission.k8s.io/" + hook.review_version),
                            R"(,"kind":"AdmissionReview","request":)", Dump(request));
  // The objects join the request's members here, since copying them into it would cost more.
  text.pop_back();
  text += R"(,"object":)";
  AppendJson(objects.object, text);
  text += R"(,"oldObject":)";
  AppendJson(objects.old, text);
  StrAppend(&text, R"(,"uid":)", Dump(uid), "}}");
  return text;
}

std::variant<Verdict, StatusError, BrokenAnswer> VerdictOf(const Webhook& hook, bool is_mutating,
                                                           const Json& answer,
                                                           const std::string& uid) {
  const Json& response = At(answer, {"response"});
  if (!response.is_object()) return BrokenAnswer{"webhook response is absent"};
  const bool is_strict = hook.review_version == "v1";  // v1beta1 is taken as it comes
  if (is_strict) {
    if (std::string why = ProblemOfV1Review(answer, is_mutating, uid); !why.empty())
      return BrokenAnswer{StrCat("received invalid webhook response: ", why)};
  }
  Verdict verdict;
  if (At(response, {"allowed"}) != true) return DeniedBy(hook, At(response, {"status"}));
  const std::string patch = StringAt(response, {"patch"});
  if (patch.empty()) return verdict;
  std::string text;
  if ((is_strict && StringAt(response, {"patchType"}) != "JSONPatch") ||
      !absl::Base64Unescape(patch, &text))
    return BrokenAnswer{"webhook returned a patch that is not a JSONPatch"};
  verdict.patch = ParseBoundedJson(text);
  if (!IsJsonPatch(verdict.patch))
    return BrokenAnswer{"webhook returned a patch that is not a JSON array"};
  return verdict;
}

}  // namespace pintle::server::kube
