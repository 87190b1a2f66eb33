#include "server/cli/migrate/api/api_check.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/path.h"
#include "object/release.h"
#include "server/cli/migrate/api/api_server.h"
#include "server/cli/migrate/api/stored_objects.h"
#include "server/kube/kube_face.h"
#include "server/process/api/api_options.h"
#include "server/process/api/encryption_file.h"
#include "server/process/startup/tls_policies.h"

namespace pintle::server::cli {
namespace {

using health::Finding;

class ApiFindings {
 public:
  void Add(Finding::Level level, health::FindingKind kind, std::string text) {
    findings_.push_back({level, kind, std::move(text)});
  }
  bool Require(health::FindingKind kind, const absl::Status& status) {
    if (!status.ok()) Add(Finding::Level::kProblem, kind, std::string(status.message()));
    return status.ok();
  }

  void Release(const ApiServer& server) {
    const absl::StatusOr<net::HttpClientResponse> response = server.Get("/version");
    const std::string version =
        response.ok() ? StringAt(kube::ParseJsonText(response->body), {"gitVersion"}) : "";
    const std::vector<std::string> parts = absl::StrSplit(version, '.');
    const std::string supported =
        absl::StrCat("1.", kOldestKubernetesMinor, " to 1.", kKubernetesMinor);
    int minor = 0;
    if (parts.size() < 2 || !absl::SimpleAtoi(parts[1], &minor))
      return Add(Finding::Level::kWarning, health::kinds::kReleaseCheck,
                 "the API server's /version cannot be read here; it must be " + supported);
    if (minor >= kOldestKubernetesMinor && minor <= kKubernetesMinor)
      return Add(Finding::Level::kOk, health::kinds::kReleaseCheck, "Kubernetes " + version);
    Add(Finding::Level::kProblem, health::kinds::kReleaseCheck,
        absl::StrCat("Kubernetes ", version, " is not one of ", supported));
  }

  // A member stops at the first flag that it rejects, so each is tried alone.
  void Settings(const MemberProcess& member, ApiServer server) {
    const size_t before = findings_.size();
    const std::string audit_webhook = server.Flag("audit-webhook-config-file");
    std::erase_if(server.flags.values, [&](const auto& flag) {
      ApiServerFlags alone;
      alone.values = {flag, {"audit-webhook-config-file", audit_webhook}};  // its flags need it
      Config scratch;
      return !Require(health::kinds::kFlagsCheck, alone.ApplyTo(scratch));
    });
    absl::StatusOr<Config> config = member.ReadConfig(&server.flags);
    if (!Require(health::kinds::kFlagsCheck, config.status())) return;
    if (findings_.size() == before)
      Add(Finding::Level::kOk, health::kinds::kFlagsCheck,
          "Pintle accepts the flags of " + server.origin);
    const std::vector<std::string> own = AllWarningsOf(member.ReadConfig().value_or(Config()));
    for (const std::string& warning : AllWarningsOf(*config)) {
      if (std::ranges::count(own, warning) == 0)
        Add(Finding::Level::kWarning, health::kinds::kFlagsCheck, warning);
    }
    config->api.audit_log_path.clear();  // it would be created
    Require(health::kinds::kFilesCheck, CheckApiTls(*config));
    const absl::StatusOr<kube::KubeOptions> options = KubeOptionsOf(*config);
    if (Require(health::kinds::kFilesCheck, options.status()))
      Require(health::kinds::kFlagsCheck, kube::KubeFace::Check(*options));
  }

  kube::Encryption::RulesPtr Keys(const std::string& path, const HostPaths& host_paths = {}) {
    const auto file = EncryptionFile::Open(path, host_paths);
    if (!Require(health::kinds::kFilesCheck, file.status()) || *file == nullptr) return nullptr;
    return (*file)->encryption()->rules();
  }

  std::vector<Finding> With(const ObjectSurvey& survey) && {
    std::ranges::move(survey.Findings(), std::back_inserter(findings_));
    return std::move(findings_);
  }

 private:
  std::vector<Finding> findings_;
};

std::string EncryptionFileOf(const absl::StatusOr<ApiServer>& server) {
  return server.ok() ? server->Flag("encryption-provider-config") : "";
}

HostPaths HostPathsOf(const absl::StatusOr<ApiServer>& server) {
  return server.ok() ? server->flags.host_paths : HostPaths();
}

}  // namespace

std::vector<Finding> CheckApiSwitch(const MemberProcess& member, Client& client,
                                    const std::string& file) {
  ApiFindings report;
  const absl::StatusOr<ApiServer> server = ApiServer::Find(member, file);
  if (report.Require(health::kinds::kFlagsCheck, server.status())) {
    report.Release(*server);
    report.Settings(member, *server);
  }
  ObjectSurvey survey(ObjectSurvey::Reader::kPintle,
                      report.Keys(EncryptionFileOf(server), HostPathsOf(server)));
  if (report.Require(health::kinds::kObjectsCheck, survey.Read(client)))
    report.Add(Finding::Level::kOk, health::kinds::kObjectsCheck,
               absl::StrCat(survey.values(), " were examined"));
  if (absl::IsNotFound(server.status()) && !survey.is_kubernetes()) return {};
  return std::move(report).With(survey);
}

std::vector<Finding> CheckApiRollback(const MemberProcess& member, Client& client) {
  ApiFindings report;
  const absl::StatusOr<ApiServer> server = ApiServer::Find(member, "");
  std::string keys = EncryptionFileOf(server);
  if (keys.empty())
    keys = member.Resolve(member.ReadConfig().value_or(Config()).api.encryption_provider_config);
  ObjectSurvey survey(ObjectSurvey::Reader::kOlderApiServer,
                      report.Keys(keys, HostPathsOf(server)));
  report.Require(health::kinds::kObjectsCheck, survey.Read(client));
  return std::move(report).With(survey);
}

std::vector<Finding> CheckApiRollback(const std::string& database,
                                      const std::string& encryption_file) {
  ApiFindings report;
  ObjectSurvey survey(ObjectSurvey::Reader::kOlderApiServer, report.Keys(encryption_file));
  report.Require(health::kinds::kObjectsCheck, survey.Read(database));
  return std::move(report).With(survey);
}

}  // namespace pintle::server::cli
