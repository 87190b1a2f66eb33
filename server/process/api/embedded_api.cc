#include "server/process/api/embedded_api.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "net/io/guarded_executor.h"
#include "net/tls/handshake_queue.h"
#include "server/kube/kube_face.h"
#include "server/kube/storage/encryption/plaintext_guard.h"
#include "server/metrics/metrics.h"
#include "server/process/api/api_options.h"
#include "server/process/api/encryption_file.h"
#include "server/process/api/reloader.h"
#include "server/process/config/api_urls.h"
#include "server/process/startup/listeners.h"
#include "server/process/webui/api_pages.h"
#include "server/replica/member/member.h"
#include "server/storage/background_thread.h"

namespace pintle::server {
namespace {

constexpr int kApiWorkers = 2;

// `encryption` is null if nothing is encrypted.
EncryptionProbe ProbeOf(const std::shared_ptr<const kube::Encryption>& encryption) {
  const auto key_ids = [encryption] {
    return encryption == nullptr ? std::map<std::string, std::vector<std::string>>()
                                 : encryption->rules()->KeyIds();
  };
  const auto examine =
      [encryption](const kv::ReadView& view) -> absl::StatusOr<EncryptionProbe::Findings> {
    const auto rules = encryption == nullptr ? nullptr : encryption->rules();
    PINTLE_ASSIGN_OR_RETURN(kube::EncryptionFindings found,
                            kube::ExamineEncryption(view, rules.get()));
    return EncryptionProbe::Findings{std::move(found.unreadable), std::move(found.plaintext)};
  };
  return {key_ids, examine};
}

class EmbeddedApi final : public KubernetesApi {
 public:
  std::vector<std::string> WarningsOf(const Config& config) const override {
    return AllWarningsOf(config);
  }
  absl::StatusOr<std::string> ServiceAddressOf(const Config& config) const override {
    return ApiServiceAddressOf(config);
  }
  absl::StatusOr<EncryptionProbe> Prepare(const Config& config) override;
  absl::Status Start(const Config& config, const Dependencies& dependencies) override;
  absl::Status Listen(const Config& config, Port port) override;

  net::Server* listener() override { return listener_.get(); }
  const activity::ResponseTotals& response_totals() const override {
    return face_->response_totals();
  }
  uint64_t unreadable_guard_rejections() const override {
    return face_->unreadable_guard_rejections();
  }

  void BeginStop() override { face_->BeginStop(); }
  bool IsInService() const override { return face_->IsInService(); }
  bool HasRequestsInFlight() const override { return face_->HasRequestsInFlight(); }
  bool HasWritesInFlight() const override { return face_->HasWritesInFlight(); }

  void FlushAudit(absl::Duration timeout) override {
    if (face_ != nullptr) face_->FlushAudit(timeout);
  }
  void StopThreads() override {
    for (net::IoThreads* threads : {handshakes_.get(), workers_.get(), io_.get()}) {
      if (threads != nullptr) threads->Stop();
    }
  }
  void Close() override {
    if (face_ != nullptr) face_->DropQueuedRequests();
    listener_.reset();
    pages_.reset();
  }

 private:
  absl::Status WatchEncryptionFile(const ApiConfig& api);
  void AddMetrics(const replica::Member& member, const std::string& name,
                  metrics::Page& page) const;

  // They are destroyed from the bottom: the listener first, then the threads, then what those call.
  std::shared_ptr<net::Executor> tasks_;
  std::unique_ptr<kube::KubeFace> face_;
  std::shared_ptr<EncryptionFile> encryption_file_;  // null: nothing is encrypted
  Reloader reloader_;                                // on the first I/O thread
  std::unique_ptr<net::IoThreads> io_;
  std::unique_ptr<net::IoThreads> workers_;  // for heavy writes and OpenAPI
  std::unique_ptr<net::IoThreads> handshakes_;
  std::unique_ptr<webui::ApiPages> pages_;  // null: the port has no web UI
  std::unique_ptr<net::Server> listener_;
  bool serves_web_ui_to_anybody_ = true;
};

absl::StatusOr<EncryptionProbe> EmbeddedApi::Prepare(const Config& config) {
  PINTLE_ASSIGN_OR_RETURN(
      encryption_file_,
      EncryptionFile::Open(config.api.encryption_provider_config, config.api.host_paths));
  if (encryption_file_ == nullptr) return ProbeOf(nullptr);
  if (!config.api_listen_urls.empty()) encryption_file_->PrepareWrites();
  return ProbeOf(encryption_file_->encryption());
}

absl::Status EmbeddedApi::WatchEncryptionFile(const ApiConfig& api) {
  if (encryption_file_ == nullptr || !api.encryption_provider_config_automatic_reload)
    return absl::OkStatus();
  reloader_.Add(
      "the encryption configuration", api.encryption_provider_config,
      [this] { return encryption_file_->Reload(); }, "encryption");
  // The file may have changed while the store opened. If it names a new KMS plugin that is not
  // healthy yet, the reloader tries again, so that is no error here.
  const absl::Status loaded = encryption_file_->Reload();
  return absl::IsUnavailable(loaded) ? absl::OkStatus() : loaded;
}

absl::Status EmbeddedApi::Start(const Config& config, const Dependencies& dependencies) {
  AddApiFiles(config, face_, reloader_);
  PINTLE_RETURN_IF_ERROR(WatchEncryptionFile(config.api));
  PINTLE_ASSIGN_OR_RETURN(kube::KubeOptions options, KubeOptionsOf(config));
  if (encryption_file_ != nullptr) options.encryption = encryption_file_->encryption();
  for (const auto& each : options.admission.manifest_directories) {
    reloader_.Add("static admission manifests", each.second,
                  [this, plugin = each.first] { return face_->ReloadManifests(plugin); });
  }
  serves_web_ui_to_anybody_ = options.authentication.AllowsAnonymous("/");
  options.connections = dependencies.connections;
  options.records_authors = dependencies.records_authors;
  options.add_process_metrics =
      std::bind_front(&EmbeddedApi::AddMetrics, this, std::cref(dependencies.member), config.name);
  options.activity = dependencies.activity;
  options.flow.limits = dependencies.memory.api_clients;
  options.derived_cache_bytes = dependencies.memory.derived_cache;
  options.index_bytes = dependencies.memory.indexes;
  workers_ = std::make_unique<net::IoThreads>(kApiWorkers + 1);
  options.openapi_worker = &workers_->executor(kApiWorkers);
  for (int i = 0; i < kApiWorkers; ++i) options.workers.push_back(&workers_->executor(i));
  PINTLE_ASSIGN_OR_RETURN(face_, kube::KubeFace::Create(dependencies.member, std::move(options)));
  return absl::OkStatus();
}

absl::Status EmbeddedApi::Listen(const Config& config, Port port) {
  if (!config.api.is_from_kube_apiserver) {
    pages_ = std::make_unique<webui::ApiPages>(
        port.overview,
        webui::ApiPages::Options{.knows_users = KnowsUsers(config),
                                 .allows_anonymous = serves_web_ui_to_anybody_,
                                 .names = std::move(port.names),
                                 .tls = port.tls},
        *face_, face_->local_copy());
  }
  face_->ConfigureListener(port.options);
  port.options.goaway_chance = config.api.goaway_chance;
  handshakes_ = std::make_unique<net::IoThreads>(port.io_threads);
  for (int i = 0; i < port.io_threads; ++i) {
    // When the clients of a failed member arrive, those that are connected get the cores first.
    handshakes_->executor(i).Post([] { storage::WorkInBackground("handshakes"); });
    port.options.handshake_queues.push_back(
        std::make_shared<net::HandshakeQueue>(handshakes_->executor(i)));
  }
  // Large documents take long to encode, and Raft must not wait for that. So unlike etcd's API,
  // this one never shares the member's loop.
  io_ = std::make_unique<net::IoThreads>(port.io_threads);
  listener_ = std::make_unique<net::Server>(
      *io_, port.options, nullptr,
      pages_ != nullptr ? static_cast<net::HttpHandler&>(*pages_) : *face_);
  PINTLE_RETURN_IF_ERROR(ListenOn(*listener_, config.api_listen_urls, port.tls));
  tasks_ = std::make_shared<net::BackgroundExecutor>(io_->executor(0), "an API server task");
  face_->KeepUp(*tasks_);
  reloader_.Start(*tasks_);
  return absl::OkStatus();
}

void EmbeddedApi::AddMetrics(const replica::Member& member, const std::string& name,
                             metrics::Page& page) const {
  metrics::AddProcess(page);
  reloader_.AddMetrics(name, page);
  page.Gauge("apiserver_storage_size_bytes",
             "The size of the store's files, or the size in use if that is larger.",
             std::max(static_cast<double>(member.recent_store_disk_bytes()),
                      static_cast<double>(member.status().db_size_bytes)),
             {{"storage_cluster_id", "etcd-0"}});
}

}  // namespace

std::unique_ptr<KubernetesApi> MakeEmbeddedApi() { return std::make_unique<EmbeddedApi>(); }

}  // namespace pintle::server
