#include "server/kube/admission/webhook/admission_review.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/meta/text.h"
#include "server/kube/openapi/json_limits.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

const char* OptionsOf(Operation operation) {
  switch (operation) {
    case Operation::kCreate:
      return "CreateOptions";
    case Operation::kUpdate:
      return "UpdateOptions";
    case Operation::kDelete:
      return "DeleteOptions";
  }
  return "";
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

}  // namespace

Json RequestOf(const HookedWrite& write, const User& user, bool dry_run) {
  const Resource& resource = *write.resource;
  const Subresource* part = resource.FindSubresource(write.subresource);
  const bool is_other = part != nullptr && !part->kind.empty();  // "Eviction"
  const Json kind = {{"group", is_other ? part->group : resource.group},
                     {"version", is_other ? part->version : resource.version},
                     {"kind", is_other ? part->kind : resource.kind}};
  const Json plural = {
      {"group", resource.group}, {"version", resource.version}, {"resource", resource.plural}};
  Json request = {
      {"kind", kind},
      {"resource", plural},
      {"requestKind", kind},
      {"requestResource", plural},
      {"operation", OperationName(write.operation())},
      {"userInfo", UserInfoOf(user)},
      {"dryRun", dry_run},
      {"options", {{"kind", OptionsOf(write.operation())}, {"apiVersion", "meta.k8s.io/v1"}}}};
  if (!write.name.empty()) request["name"] = write.name;
  if (!write.name_space.empty()) request["namespace"] = write.name_space;
  if (!write.subresource.empty())
    request["subResource"] = request["requestSubResource"] = write.subresource;
  return request;
}

Json ReviewOf(const HookedWrite& write, const User& user, bool dry_run, const std::string& uid) {
  Json request = RequestOf(write, user, dry_run);
  request["uid"] = uid;
  request["object"] = write.object;
  request["oldObject"] = write.old_object;
  return {{"kind", "AdmissionReview"},
          {"apiVersion", "admission.k8s.io/v1"},
          {"request", std::move(request)}};
}

std::variant<Verdict, StatusError, BrokenAnswer> VerdictOf(const Webhook& hook, const Json& answer,
                                                           const std::string& uid) {
  const Json& response = At(answer, {"response"});
  if (!response.is_object()) return BrokenAnswer{"webhook response is absent"};
  if (StringAt(response, {"uid"}) != uid)
    return BrokenAnswer{StrCat("expected response.uid=", Quoted(uid))};
  Verdict verdict;
  for (const Json& warning : At(response, {"warnings"})) {
    if (warning.is_string()) verdict.warnings.push_back(warning.get<std::string>());
  }
  if (At(response, {"allowed"}) != true) return DeniedBy(hook, At(response, {"status"}));
  const std::string patch = StringAt(response, {"patch"});
  if (patch.empty()) return verdict;
  std::string text;
  if (StringAt(response, {"patchType"}) != "JSONPatch" || !absl::Base64Unescape(patch, &text))
    return BrokenAnswer{"webhook returned a patch that is no JSONPatch"};
  verdict.patch = ParseBoundedJson(text);
  if (!verdict.patch.is_array()) return BrokenAnswer{"webhook returned a patch that is no list"};
  return verdict;
}

}  // namespace pintle::server::kube
