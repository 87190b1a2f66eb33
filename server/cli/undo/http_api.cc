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
#include "server/cli/undo/terminal_console.h"
#include "server/undo/history/change_author.h"
#include "server/undo/plan/object_rules.h"
#include "server/undo/plan/packed_object.h"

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
    TerminalConsole::OfProcess().Warn(absl::StrCat(undo::LabelOf(object), ": ", text));
  }
}

}  // namespace

HttpApi::HttpApi(std::shared_ptr<Client> client, std::string token) {
  const base::MutexLock lock(shared_->mutex);
  shared_->session = std::make_shared<const Session>(Session{std::move(client), std::move(token)});
}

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
  PINTLE_ASSIGN_OR_RETURN(Session session, api.log_in_());
  {
    const base::MutexLock lock(api.shared_->mutex);
    api.shared_->session = std::make_shared<const Session>(std::move(session));
  }
  return api;
}

absl::StatusOr<std::shared_ptr<const HttpApi::Session>> HttpApi::SessionAfter(
    const Session* outdated) {
  const base::MutexLock lock(shared_->mutex);
  PINTLE_RETURN_IF_ERROR(shared_->login_failure);
  if (shared_->session.get() != outdated) return shared_->session;
  absl::StatusOr<Session> renewed = log_in_();
  if (!renewed.ok())
    return shared_->login_failure = absl::UnauthenticatedError(renewed.status().message());
  shared_->session = std::make_shared<const Session>(*std::move(renewed));
  return shared_->session;
}

absl::StatusOr<net::HttpClientResponse> HttpApi::SendAsUser(const net::HttpClientRequest& request) {
  PINTLE_ASSIGN_OR_RETURN(std::shared_ptr<const Session> session, SessionAfter(nullptr));
  for (bool renews = absl::Now() > session->expiry;; renews = true) {
    if (renews) {
      PINTLE_ASSIGN_OR_RETURN(session, SessionAfter(session.get()));
    }
    net::HttpClientRequest attempt = request;
    if (!session->token.empty() && session->client->endpoint().tls != nullptr)
      attempt.headers.Add("authorization", "Bearer " + session->token);
    // Longer than a webhook may take.
    auto response = session->client->Send(std::move(attempt), absl::Seconds(40));
    if (!response.ok()) return absl::UnavailableError(response.status().message());
    // A webhook may deny an object with this status too.
    if (response->status != 401 || Contains(response->body, "denied")) return response;
    if (renews || !log_in_) break;
  }
  const base::MutexLock lock(shared_->mutex);
  return shared_->login_failure =
             absl::UnauthenticatedError("Unauthorized: the cluster rejects the credentials");
}

absl::StatusOr<nlohmann::json> HttpApi::Send(const char* method, const std::string& target,
                                             const nlohmann::json& body, Wanted wanted) {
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
  if (response->status / 100 != 2)
    return ErrorOfResponse(response->status, base::ParseJson(response->body));
  nlohmann::json document = wanted == Wanted::kOutline ? undo::OutlineOfText(response->body)
                                                       : base::ParseJson(response->body);
  if (!document.is_object()) return absl::InvalidArgumentError(target + " returned no JSON object");
  if (body.is_null() || target.ends_with("?dryRun=All")) return document;
  shared_->has_written = true;
  if (body.contains("kind")) PrintServerWarnings(body, response->headers);
  return document;
}

absl::StatusOr<nlohmann::json> HttpApi::Read(const std::string& path) {
  return Send("GET", path, nullptr, Wanted::kDocument);
}

std::optional<HttpApi::ServedKind> HttpApi::FindKind(const std::string& id) const {
  const base::MutexLock lock(shared_->mutex);
  const auto kind = shared_->kinds.find(id);
  return kind == shared_->kinds.end() ? std::nullopt : std::optional(kind->second);
}

absl::StatusOr<std::string> HttpApi::CollectionPath(const ObjectReference& reference) {
  const std::string& version = reference.api_version;
  const std::string root =
      (version == "v1" ? "/api/" : "/apis/") + base::PercentEncode(version, "/");
  const std::string id = absl::StrCat(version, " ", reference.kind);
  if (!FindKind(id)) {
    PINTLE_ASSIGN_OR_RETURN(const nlohmann::json discovery, Read(root));
    const base::MutexLock lock(shared_->mutex);
    for (const nlohmann::json& resource : Array(discovery, "resources")) {
      const std::string plural(Str(resource, "name"));
      if (plural.find('/') == std::string::npos)
        shared_->kinds[StrCat(version, " ", Str(resource, "kind"))] = {
            plural, Bool(resource, "namespaced")};
    }
  }
  const std::optional<ServedKind> kind = FindKind(id);
  if (!kind) return absl::NotFoundError("the cluster does not serve " + id);
  if (!kind->is_namespaced) return absl::StrCat(root, "/", kind->plural);
  return absl::StrCat(root, "/namespaces/", base::PercentEncode(reference.name_space), "/",
                      kind->plural);
}

absl::StatusOr<nlohmann::json> HttpApi::ReadObject(const ObjectReference& reference,
                                                   Wanted wanted) {
  const absl::StatusOr<std::string> path = CollectionPath(reference);
  absl::StatusOr<nlohmann::json> object =
      path.ok() ? Send("GET", absl::StrCat(*path, "/", base::PercentEncode(reference.name)),
                       nullptr, wanted)
                : path.status();
  if (absl::IsNotFound(object.status())) return nlohmann::json();
  return object;
}

absl::StatusOr<nlohmann::json> HttpApi::Get(const ObjectReference& reference) {
  return ReadObject(reference, Wanted::kDocument);
}

absl::StatusOr<nlohmann::json> HttpApi::GetOutline(const ObjectReference& reference) {
  return ReadObject(reference, Wanted::kOutline);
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
              {{"status", status}}, Wanted::kOutline)
      .status();
}

absl::StatusOr<nlohmann::json> HttpApi::Write(const char* method, const ObjectReference& reference,
                                              const nlohmann::json& body,
                                              const std::string& query) {
  absl::StatusOr<std::string> path = CollectionPath(reference);
  if (path.ok() && std::string_view(method) != "POST")
    absl::StrAppend(&*path, "/", base::PercentEncode(reference.name));
  absl::StatusOr<nlohmann::json> written =
      path.ok() ? Send(method, *path + query, body, Wanted::kOutline) : path.status();
  // A CRD or a namespace that was just created takes a moment to be known.
  return absl::IsNotFound(written.status()) ? absl::UnavailableError(written.status().message())
                                            : written;
}

absl::StatusOr<nlohmann::json> HttpApi::Create(const nlohmann::json& object,
                                               std::string_view field_manager) {
  return Write("POST", undo::ReferenceTo(object), object,
               field_manager.empty() ? "" : "?fieldManager=" + base::PercentEncode(field_manager));
}

// A new field manager conflicts with whoever has set one of the fields.
absl::StatusOr<nlohmann::json> HttpApi::CreateByName(const nlohmann::json& object) {
  const std::string query = absl::StrCat("?fieldManager=pintle-", absl::ToUnixNanos(absl::Now()));
  return Write("PATCH", undo::ReferenceTo(object), object, query);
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
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json list, Read(path + "?limit=1"));
  int64_t revision = 0;
  if (absl::SimpleAtoi(std::string(Str(list, "metadata.resourceVersion")), &revision))
    return revision;
  return absl::InvalidArgumentError(path + " returned no resourceVersion");
}

}  // namespace pintle::server::cli
