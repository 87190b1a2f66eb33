#include "server/kube/health_pages.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "object/text.h"
#include "server/kube/admission/plugin_times.h"
#include "server/kube/audit/audit_webhook.h"
#include "server/kube/controlplane/control_plane.h"
#include "server/kube/controlplane/outdated_state.h"
#include "server/kube/handlers/await.h"
#include "server/kube/metrics/api_metrics.h"
#include "server/kube/selection/index_set.h"
#include "server/kube/storage/encryption/encryption.h"
#include "server/metrics/page.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kPlainText = "text/plain; charset=utf-8";
constexpr std::string_view kMetricsText = "text/plain; version=0.0.4; charset=utf-8";

// What a check requires beyond a member that serves requests. Each includes kQuorum.
enum class Condition {
  kServing,
  kQuorum,
  kVote,
  kBootstrapped,
  kNotStopping,
  kHasMemory,
  kHasKeys
};

struct HealthCheck {
  std::string_view name;
  Condition condition;
};

// Liveness does not depend on a quorum, which restarting members would not bring back.
std::vector<HealthCheck> ChecksOf(std::string_view page, bool uses_kms) {
  using enum Condition;
  if (page == "livez") return {{"ping", kServing}, {"etcd", kServing}};
  std::vector<HealthCheck> checks = {{"ping", kServing}, {"etcd", kQuorum}};
  if (page == "readyz") checks.push_back({"etcd-readiness", kVote});
  if (uses_kms) checks.push_back({"kms-providers", kHasKeys});
  for (const char* hook :
       {"poststarthook/start-system-namespaces-controller", "poststarthook/rbac/bootstrap-roles",
        "poststarthook/bootstrap-controller"})
    checks.push_back({hook, kBootstrapped});
  if (page == "readyz") checks.push_back({"memory", kHasMemory});
  if (page == "readyz") checks.push_back({"shutdown", kNotStopping});
  return checks;
}

class HealthProbe : public std::enable_shared_from_this<HealthProbe> {
 public:
  // With `single`, `checks` has that one, and a failure is explained.
  HealthProbe(CallPtr call, std::string_view page, std::vector<HealthCheck> checks, bool single,
              const QueryParameters& query)
      : call_(std::move(call)),
        page_(page),
        checks_(std::move(checks)),
        single_(single),
        verbose_(!single && query.Has("verbose")) {
    if (single) return;
    for (std::string& name : query.All("exclude")) excluded_.insert(std::move(name));
  }

  void Start() {
    const bool awaits_bootstrap =
        Needs(Condition::kBootstrapped) && !face_.control_plane->is_bootstrapped();
    if (!Needs(Condition::kQuorum) && !Needs(Condition::kVote) && !awaits_bootstrap)
      return Respond();
    AwaitView(call_,
              [self = shared_from_this()](const auto& view) { self->OnRead(view.status()); });
  }

 private:
  bool IsExcluded(const HealthCheck& check) const { return excluded_.contains(check.name); }
  bool Needs(Condition condition) const {
    return std::ranges::any_of(checks_, [&](const HealthCheck& check) {
      return check.condition == condition && !IsExcluded(check);
    });
  }

  void OnRead(const absl::Status& status) {
    if (!status.ok()) {
      quorum_error_ = vote_error_ = std::string(status.message());
      if (!face_.control_plane->is_bootstrapped()) bootstrap_error_ = "not finished";
      return Respond();
    }
    // An operator who goes on to stop another member needs this one's vote.
    if (face_.store.awaits_promotion()) vote_error_ = "the member is not a voter yet";
    if (face_.store.awaits_listing()) vote_error_ = "the member is not listed with its URLs yet";
    if (face_.store.cannot_commit()) vote_error_ = "the member cannot commit writes";
    if (!Needs(Condition::kBootstrapped) || IsProbeOfUnclaimedStore(*call_)) return Respond();
    // Ready means that the first request will find the namespaces in place.
    Await<Result<Done>>(
        call_, Wait::kRead,
        [this](auto resume) {
          face_.control_plane->EnsureBootstrapped(call_->executor(), std::move(resume));
        },
        [self = shared_from_this()](const Result<Done>& made) {
          if (!made.ok()) self->bootstrap_error_ = made.error().message;
          self->Respond();
        });
  }

  // Empty: it holds.
  std::string_view ErrorOf(Condition condition) const {
    if (condition == Condition::kQuorum) return quorum_error_;
    if (condition == Condition::kVote) return vote_error_;
    if (condition == Condition::kHasKeys) return keys_error_;
    if (condition == Condition::kNotStopping && face_.is_stopping)
      return "process is shutting down";
    if (condition == Condition::kHasMemory && face_.flow.is_out_of_memory())
      return "the memory for requests is used up";
    return condition == Condition::kBootstrapped ? bootstrap_error_ : std::string_view();
  }

  void CheckKeys() {
    const Result<Done> loaded = ResultOrNeed([this]() -> Result<Done> {
      face_.kinds.registry();
      face_.apis.All();
      if (face_.authorizer != nullptr) face_.authorizer->RulesFor(*call_->info.user, "");
      return Done{};
    });
    if (!loaded.ok() && loaded.error().lacks_key && face_.store.uses_kms())
      keys_error_ = "roles, CRDs or APIServices are not decrypted yet";
    const Encryption::RulesPtr rules = face_.options.encryption->rules();
    for (KmsPlugin* plugin : rules->kms_plugins()) {
      if (const absl::Status health = plugin->CheckHealth(); !health.ok())
        keys_error_ = std::string(health.message());
    }
  }

  void Respond() {
    if (Needs(Condition::kHasKeys)) CheckKeys();
    for (const HealthCheck& check : checks_) {
      if (!single_ && !IsExcluded(check))
        face_.metrics->RecordHealthCheck(check.name, page_, ErrorOf(check.condition).empty());
    }
    std::string lines;
    std::string_view failure;
    for (const HealthCheck& check : checks_) {
      const std::string_view error = ErrorOf(check.condition);
      if (excluded_.erase(std::string(check.name)) > 0) {
        StrAppend(&lines, "[+]", check.name, " excluded: ok\n");
      } else if (error.empty()) {
        StrAppend(&lines, "[+]", check.name, " ok\n");
      } else {
        StrAppend(&lines, "[-]", check.name, " failed: reason withheld\n");
        failure = error;
      }
    }
    if (failure.empty() && !verbose_) return reply_.SendBytes(200, kPlainText, "ok");
    if (single_)
      return reply_.SendBytes(500, kPlainText, StrCat("internal server error: ", failure, "\n"));
    std::vector<std::string> unknown;
    for (const std::string& name : excluded_) unknown.push_back(Quoted(name));
    if (!unknown.empty())
      StrAppend(&lines, "warn: some health checks cannot be excluded: no matches for ",
                Join(unknown, ","), "\n");
    StrAppend(&lines, page_, failure.empty() ? " check passed\n" : " check failed\n");
    reply_.SendBytes(failure.empty() ? 200 : 500, kPlainText, std::move(lines));
  }

  const CallPtr call_;
  FaceContext& face_ = call_->face;
  const Reply& reply_ = call_->reply;
  const std::string page_;
  const std::vector<HealthCheck> checks_;
  const bool single_, verbose_;
  std::set<std::string, std::less<>> excluded_;
  std::string quorum_error_, vote_error_, bootstrap_error_, keys_error_;
};

void AddAuditMetrics(const KubeOptions& options, metrics::Page& page) {
  const AuditSink* audit = options.audit.get();
  page.Counter("apiserver_audit_event_total", "Audit events that were sent to the log.",
               audit == nullptr ? 0 : static_cast<double>(audit->events));
  page.Counter("apiserver_audit_requests_rejected_total",
               "Requests that failed because of the audit log.", 0);
  if (audit == nullptr) return;
  const AuditWebhook* const webhook = options.audit_webhook.get();
  const AuditSink* const log = webhook == nullptr ? audit : webhook->log();
  for (const auto& [plugin, sink] :
       {std::pair<const char*, const AuditSink*>("log", log), {"webhook", webhook}}) {
    if (sink == nullptr) continue;
    page.Counter("apiserver_audit_error_total", "Audit events that could not be written.",
                 static_cast<double>(sink->lost_events), {{"plugin", plugin}});
  }
  for (const AuditLevel level :
       {AuditLevel::kMetadata, AuditLevel::kRequest, AuditLevel::kRequestResponse}) {
    page.Counter("apiserver_audit_level_total", "Requests by their level in the audit policy.",
                 static_cast<double>(audit->requests_by_level.at(static_cast<size_t>(level))),
                 {{"level", std::string(AuditLevelName(level))}});
  }
  if (webhook != nullptr)
    page.Gauge("pintle_audit_webhook_buffer_bytes",
               "Audit events that the webhook has yet to accept.",
               static_cast<double>(webhook->held_bytes()));
}

void AddEncryptionMetrics(const Encryption& encryption, metrics::Page& page) {
  const Encryption::RulesPtr rules = encryption.rules();
  for (const auto& [labels, count] : encryption.transformations().Read()) {
    page.Counter("apiserver_storage_transformation_operations_total",
                 "Values that were encrypted or decrypted, by provider and by key.",
                 static_cast<double>(count),
                 {{"resource", labels.resource},
                  {"status", labels.succeeded ? "OK" : "unknown-non-grpc"},
                  {"transformation_type", labels.to_storage ? "to_storage" : "from_storage"},
                  {"transformer_prefix", labels.prefix}});
  }
  for (const KmsPlugin* plugin : rules->kms_plugins()) {
    const KmsPlugin::LastStatus last = plugin->last_status();
    if (last.key_id_hash.empty()) continue;
    page.Gauge("apiserver_envelope_encryption_key_id_hash_status_last_timestamp_seconds",
               "When a KMS plugin last reported its key ID.",
               static_cast<double>(absl::ToUnixSeconds(last.time)),
               {{"key_id_hash", last.key_id_hash}, {"provider_name", plugin->settings().name}});
  }
}

void SendMetrics(FaceContext& face, const Reply& reply) {
  DropOutdatedSeries(face);
  metrics::Page page;
  face.metrics->AddTo(page, *face.kinds.registry(), face.store.view());
  face.flow.AddTo(page);
  AddAuditMetrics(face.options, page);
  if (face.options.encryption != nullptr) AddEncryptionMetrics(*face.options.encryption, page);
  face.admission.times().AddTo(page);
  page.Gauge("pintle_selector_index_bytes", "Estimated memory of the label and field indexes.",
             static_cast<double>(face.indexes->budget().used_bytes));
  if (face.options.add_process_metrics != nullptr) face.options.add_process_metrics(page);
  reply.SendBytes(200, kMetricsText, page.Text());
}

// The results of the last probes. Running the checks would outlast a scrape when there is no
// quorum.
void SendIndicators(const FaceContext& face, const Reply& reply) {
  metrics::Page page;
  face.metrics->AddHealthChecksTo(page);
  page.Gauge("process_start_time_seconds", "When the API server started.",
             static_cast<double>(absl::ToUnixSeconds(face.started)));
  reply.SendBytes(200, kMetricsText, page.Text());
}

}  // namespace

bool HandleHealthPage(const CallPtr& call) {
  const net::HttpRequest& request = call->request;
  const Reply& reply = call->reply;
  if (request.path.empty()) return false;
  if (request.path == "/metrics") {
    // Upstream serves these pages to any method, except that a DELETE resets its metrics.
    request.method == "DELETE" ? reply.SendError(MethodNotAllowed())
                               : SendMetrics(call->face, reply);
    return true;
  }
  if (request.path == "/metrics/slis") {
    SendIndicators(call->face, reply);
    return true;
  }
  const std::string_view path = std::string_view(request.path).substr(1);
  const std::string_view page = path.substr(0, path.find('/'));
  if (page != "healthz" && page != "livez" && page != "readyz") return false;
  std::vector<HealthCheck> checks =
      ChecksOf(page, call->face.store.uses_kms() && !call->face.options.is_read_only);
  const bool single = page != path;
  if (single) {
    std::erase_if(checks, [&](const HealthCheck& check) {
      return check.name != path.substr(page.size() + 1);
    });
  }
  if (checks.empty()) {
    reply.SendBytes(404, kPlainText, "404 page not found\n");
    return true;
  }
  std::make_shared<HealthProbe>(call, page, std::move(checks), single,
                                QueryParameters::Parse(request.query))
      ->Start();
  return true;
}

}  // namespace pintle::server::kube
