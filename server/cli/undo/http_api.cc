#include "server/cli/undo/http_api.h"

#include <string_view>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "base/bounded_json.h"
#include "base/percent.h"
#include "base/status_macros.h"
#include "client/connection.h"
#include "client/exec_plugin.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/cli/core/plan.h"
#include "server/undo/history/change_author.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::cli {
namespace {

absl::Status ErrorOfResponse(int status, const nlohmann::json& body) {
  const std::string message = Str(body, "message").empty() ? absl::StrCat("status ", status)
                                                           : std::string(Str(body, "message"));
  if (status == 404) return absl::NotFoundError(message);
  if (Str(body, "reason") == "AlreadyExists") return absl::AlreadyExistsError(message);
  if (status == 409 || status == 429 || status >= 500) return absl::UnavailableError(message);
  if (Contains(message, "status unknown for quota")) return absl::UnavailableError(message);
  if (status == 403) return absl::PermissionDeniedError(message);
  return absl::InvalidArgumentError(message);
}

// They are the only sign that the server has dropped a field. Each is `299 - "TEXT"`.
void PrintServerWarnings(const nlohmann::json& object, const net::Headers& headers) {
  for (const auto& [name, value] : headers.fields()) {
    if (name != "warning") continue;
    const std::string text =
        absl::StrReplaceAll(value.substr(value.find('"') + 1), {{"\\\"", ""}, {"\"", ""}});
    PrintWarning(absl::StrCat(undo::LabelOf(object), ": ", text));
  }
}

}  // namespace

absl::StatusOr<HttpApi> HttpApi::OfKubeconfig(const std::string& file) {
  PINTLE_ASSIGN_OR_RETURN(const client::ClusterConfig config, file.empty()
                                                                  ? client::LoadDefaultConfig()
                                                                  : client::LoadKubeconfig({file}));
  HttpApi api(nullptr, "");
  api.kubeconfig_ = file;
  api.log_in_ = [config]() -> absl::StatusOr<Session> {
    PINTLE_ASSIGN_OR_RETURN(const client::ExpiringConfig current, client::RunExecPlugin(config));
    PINTLE_ASSIGN_OR_RETURN(const client::Connection connection, client::Connect(current.cluster));
    return Session{std::make_shared<Client>(connection.endpoints.front(), std::nullopt,
                                            connection.inline_pems, connection.tls_server_name),
                   connection.token, current.expiry};
  };
  PINTLE_ASSIGN_OR_RETURN(api.session_, api.log_in_());
  return api;
}

absl::StatusOr<net::HttpClientResponse> HttpApi::SendAsUser(const net::HttpClientRequest& request) {
  PINTLE_RETURN_IF_ERROR(login_failure_);
  for (bool renews = absl::Now() > session_.expiry;; renews = true) {
    if (renews) {
      absl::StatusOr<Session> renewed = log_in_();
      if (!renewed.ok())
        return login_failure_ = absl::UnauthenticatedError(renewed.status().message());
      session_ = *std::move(renewed);
    }
    net::HttpClientRequest attempt = request;
    if (!session_.token.empty() && session_.client->endpoint().tls != nullptr)
      attempt.headers.Add("authorization", "Bearer " + session_.token);
    // Longer than a webhook may take.
    auto response = session_.client->Send(std::move(attempt), absl::Seconds(40));
    if (!response.ok()) return absl::UnavailableError(response.status().message());
    // A webhook may deny an object with this status too.
    if (response->status != 401 || Contains(response->body, "denied")) return response;
    if (renews || !log_in_)
      return login_failure_ =
                 absl::UnauthenticatedError("Unauthorized: the cluster rejects the credentials");
  }
}

absl::StatusOr<nlohmann::json> HttpApi::Send(const char* method, const std::string& target,
                                             const nlohmann::json& body) {
  net::HttpClientRequest request{.method = method, .target = target};
  request.headers = headers_;
  request.headers.Add("accept", "application/json");
  request.headers.Add("user-agent", undo::kUndoManager);
  if (!body.is_null()) {
    const char* patch = Contains(target, "?fieldManager=") ? "application/apply-patch+yaml"
                                                           : "application/merge-patch+json";
    request.headers.Add("content-type", request.method == "PATCH" ? patch : "application/json");
    request.body = body.dump();
  }
  const auto response = SendAsUser(request);
  PINTLE_RETURN_IF_ERROR(response.status());
  nlohmann::json document = base::ParseJson(response->body);
  if (response->status / 100 != 2) return ErrorOfResponse(response->status, document);
  if (!document.is_object()) return absl::InvalidArgumentError(target + " returned no JSON object");
  if (body.is_null() || target.ends_with("?dryRun=All")) return document;
  has_written_ = true;
  if (body.contains("kind")) PrintServerWarnings(body, response->headers);
  return document;
}

absl::StatusOr<std::string> HttpApi::CollectionPath(const ObjectReference& reference) {
  const std::string& version = reference.api_version;
  const std::string root =
      (version == "v1" ? "/api/" : "/apis/") + base::PercentEncode(version, "/");
  const std::string id = absl::StrCat(version, " ", reference.kind);
  if (!kinds_.contains(id)) {
    PINTLE_ASSIGN_OR_RETURN(const nlohmann::json discovery, Send("GET", root, nullptr));
    for (const nlohmann::json& resource : Array(discovery, "resources")) {
      const std::string plural(Str(resource, "name"));
      if (plural.find('/') == std::string::npos)
        kinds_[version + " " + std::string(Str(resource, "kind"))] = {plural,
                                                                      Bool(resource, "namespaced")};
    }
  }
  const auto kind = kinds_.find(id);
  if (kind == kinds_.end()) return absl::NotFoundError("the cluster does not serve " + id);
  if (!kind->second.is_namespaced) return absl::StrCat(root, "/", kind->second.plural);
  return absl::StrCat(root, "/namespaces/", base::PercentEncode(reference.name_space), "/",
                      kind->second.plural);
}

absl::StatusOr<nlohmann::json> HttpApi::Get(const ObjectReference& reference) {
  const absl::StatusOr<std::string> path = CollectionPath(reference);
  absl::StatusOr<nlohmann::json> object =
      path.status().ok()
          ? Send("GET", absl::StrCat(*path, "/", base::PercentEncode(reference.name)), nullptr)
          : path.status();
  return absl::IsNotFound(object.status()) ? nlohmann::json() : object;
}

absl::StatusOr<std::vector<nlohmann::json>> HttpApi::ListByLabels(const ObjectReference& collection,
                                                                  const std::string& labels) {
  std::vector<nlohmann::json> items;
  const absl::StatusOr<std::string> path = CollectionPath(collection);
  if (absl::IsNotFound(path.status())) return items;
  PINTLE_RETURN_IF_ERROR(path.status());
  for (std::string next;;) {
    PINTLE_ASSIGN_OR_RETURN(
        const nlohmann::json page,
        Read(absl::StrCat(*path, "?limit=500&labelSelector=", base::PercentEncode(labels), next)));
    for (nlohmann::json item : Array(page, "items")) {
      if (!item.is_object()) continue;
      item["apiVersion"] = collection.api_version;
      item["kind"] = collection.kind;
      items.push_back(std::move(item));
    }
    if (Str(page, "metadata.continue").empty()) return items;
    next = "&continue=" + base::PercentEncode(Str(page, "metadata.continue"));
  }
}

absl::Status HttpApi::PatchStatus(const ObjectReference& reference, const nlohmann::json& status) {
  PINTLE_ASSIGN_OR_RETURN(const std::string path, CollectionPath(reference));
  return Send("PATCH", absl::StrCat(path, "/", base::PercentEncode(reference.name), "/status"),
              {{"status", status}})
      .status();
}

absl::StatusOr<nlohmann::json> HttpApi::Write(const char* method, const ObjectReference& reference,
                                              const nlohmann::json& body, const char* query) {
  absl::StatusOr<std::string> path = CollectionPath(reference);
  if (path.ok() && std::string_view(method) != "POST")
    absl::StrAppend(&*path, "/", base::PercentEncode(reference.name));
  absl::StatusOr<nlohmann::json> written =
      path.ok() ? Send(method, *path + query, body) : path.status();
  // A CRD or a namespace that was just created takes a moment to be known.
  return absl::IsNotFound(written.status()) ? absl::UnavailableError(written.status().message())
                                            : written;
}

absl::StatusOr<nlohmann::json> HttpApi::Create(const nlohmann::json& object) {
  return Write("POST", undo::ReferenceTo(object), object);
}

// A new field manager conflicts with whoever has set one of the fields.
absl::StatusOr<nlohmann::json> HttpApi::CreateByName(const nlohmann::json& object) {
  const std::string query = absl::StrCat("?fieldManager=pintle-", absl::ToUnixNanos(absl::Now()));
  return Write("PATCH", undo::ReferenceTo(object), object, query.c_str());
}

absl::StatusOr<nlohmann::json> HttpApi::Replace(const nlohmann::json& object) {
  return Write("PUT", undo::ReferenceTo(object), object);
}

absl::Status HttpApi::TryReplace(const nlohmann::json& object) {
  return Write("PUT", undo::ReferenceTo(object), object, "?dryRun=All").status();
}

absl::Status HttpApi::Delete(const nlohmann::json& object) {
  return Write("DELETE", undo::ReferenceTo(object),
               {{"propagationPolicy", "Background"},
                {"preconditions", {{"uid", At(object, "metadata.uid")}}}})
      .status();
}

absl::StatusOr<nlohmann::json> HttpApi::MergePatch(const ObjectReference& reference,
                                                   const nlohmann::json& patch) {
  return Write("PATCH", reference, patch);
}

absl::StatusOr<int64_t> HttpApi::Revision(const std::string& name_space) {
  PINTLE_ASSIGN_OR_RETURN(const std::string path,
                          CollectionPath({"v1", "ConfigMap", name_space, ""}));
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json list, Send("GET", path + "?limit=1", nullptr));
  int64_t revision = 0;
  if (absl::SimpleAtoi(std::string(Str(list, "metadata.resourceVersion")), &revision))
    return revision;
  return absl::InvalidArgumentError(path + " returned no resourceVersion");
}

}  // namespace pintle::server::cli
