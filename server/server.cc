#include "server/server.h"

#include <algorithm>
#include <atomic>
#include <thread>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "base/subprocess.h"
#include "net/client/http_pool.h"
#include "net/io/listen.h"
#include "net/io/upload_queue.h"
#include "net/server.h"
#include "server/etcd/etcd_face.h"
#include "server/etcd/http/clean_paths.h"
#include "server/etcd/http/gateway.h"
#include "server/etcd/http/http_access.h"
#include "server/etcd/kubernetes/kind_filter.h"
#include "server/etcd/version.h"
#include "server/metrics/archive_metrics.h"
#include "server/metrics/metrics.h"
#include "server/process/certificate_metrics.h"
#include "server/process/config/api_urls.h"
#include "server/process/config/flags.h"
#include "server/process/logging/logging.h"
#include "server/process/member_token_gate.h"
#include "server/process/planned_stop.h"
#include "server/process/process_host.h"
#include "server/process/startup/archiving.h"
#include "server/process/startup/etcd_files.h"
#include "server/process/startup/file_limits.h"
#include "server/process/startup/founding.h"
#include "server/process/startup/grown_marker.h"
#include "server/process/startup/keyring_certificates.h"
#include "server/process/startup/keyring_check.h"
#include "server/process/startup/listeners.h"
#include "server/process/startup/membership.h"
#include "server/process/startup/memory_limits.h"
#include "server/process/startup/request_log.h"
#include "server/process/startup/tls_policies.h"
#include "server/process/webui/client_pages.h"
#include "server/process/webui/overview.h"
#include "server/replica/member/replica_node.h"
#include "server/replica/peers/asio_peer_transport.h"
#include "server/storage/layout.h"

namespace pintle::server {
namespace {

// Deadlines of a stop, not counting FinishEtcdCalls: after kHandedOverBy, waiting requests get
// their responses, and then streams are closed. What is left is to end threads and to flush the
// store.
constexpr absl::Duration kAnsweredBy = absl::Milliseconds(800);
constexpr absl::Duration kClosedBy = absl::Milliseconds(1100);
constexpr absl::Duration kAuditedWithin = absl::Seconds(2);     // after that
constexpr absl::Duration kArchivedWithin = absl::Seconds(2);    // after that
constexpr absl::Duration kStopGrace = absl::Milliseconds(400);  // for streams that do not end

// For one kind of work: other kinds, and other programs, need cores too.
int SomeThreads() {
  return std::clamp(static_cast<int>(std::thread::hardware_concurrency()) / 2, 1, 4);
}

int IoThreadCount(const Config& config) {
  return config.io_threads > 0 ? static_cast<int>(config.io_threads) : SomeThreads();
}

std::shared_ptr<net::ConnectionBound> BoundConnections(const FileLimits& files,
                                                       const MemoryLimits& memory) {
  const auto on_tight = [files](int open, int most) {
    Log(spdlog::level::warn,
        open > most ? "rejected a connection: too many open connections"
                    : "open connections are at 80% of the limit",
        {{"open", open},
         {"limit", most},
         {"file-descriptor-limit", static_cast<int64_t>(files.all)}});
  };
  return std::make_shared<net::ConnectionBound>(memory.connections, on_tight,
                                                memory.buffering_strangers);
}

// As etcd tells it in its Status: 0 when there is none.
int64_t QuotaOf(const Config& config) {
  return std::max<int64_t>(QuotaOrDefault(config.quota_backend_bytes), 0);
}

// A bare number means hours, or revisions, by the mode; anything else is a duration.
absl::StatusOr<replica::AutoCompactor::Options> AutoCompactionOf(const Config& config) {
  replica::AutoCompactor::Options options;
  const std::string& retention = config.auto_compaction_retention;
  const bool by_revision = config.auto_compaction_mode == "revision";
  int64_t number = 0;
  if (absl::SimpleAtoi(retention, &number)) {
    if (by_revision) {
      options.revisions = number;
    } else {
      options.period = absl::Hours(number);
    }
    return options;
  }
  PINTLE_ASSIGN_OR_RETURN(const absl::Duration period, ParseGoDuration(retention));
  if (!by_revision) {
    options.period = period;
    return options;
  }
  options.revisions = absl::ToInt64Nanoseconds(period);
  Log(spdlog::level::warn,
      "--auto-compaction-retention is a duration in revision mode; as in etcd, it counts as "
      "nanoseconds, so nothing is compacted",
      {{"revisions", options.revisions}});
  return options;
}

// The member starts before the web UI, which has the figures. Null until then.
using Reporter = std::shared_ptr<std::atomic<webui::Overview*>>;

absl::StatusOr<replica::ReplicaOptions> ReplicaOptionsOf(
    const Config& config, const FileLimits& files, std::shared_ptr<net::TlsPolicy> tls,
    std::shared_ptr<replica::TokenGate> tokens, std::shared_ptr<OwnFacts> facts, Reporter reporter,
    Server::MustStop must_stop, const Wait& wait) {
  PINTLE_ASSIGN_OR_RETURN(Membership membership, MembershipOf(config, tls, wait));
  replica::PeerOptions peers;
  peers.cluster_id = membership.cluster_id;
  peers.self = raft::MemberId(membership.self);
  peers.listen = PeerListenersOf(config);
  peers.tls = tls;
  peers.tokens = std::move(tokens);

  replica::ReplicaOptions options;
  replica::MemberOptions& member = options.member;
  member.cluster_id = membership.cluster_id;
  member.member_id = membership.self;
  member.members = std::move(membership.members);
  member.name = config.name;
  member.client_urls = config.advertise_client_urls;
  member.data_dir = config.data_dir;
  member.wal_dir = config.wal_dir;
  member.avoid_leadership = config.avoid_leadership;
  member.strict_reconfig_check = config.strict_reconfig_check;
  member.max_learners = config.max_learners;
  member.force_new_cluster = config.force_new_cluster;
  member.raise_revision = config.raise_revision;
  member.peer_urls = config.initial_advertise_peer_urls;
  member.heartbeat_interval_ms = config.heartbeat_interval_ms;
  member.election_timeout_ms = config.election_timeout_ms;
  member.max_request_bytes = static_cast<size_t>(config.max_request_bytes);
  member.quota_bytes = QuotaOf(config);
  member.prefix_budgets = config.prefix_budgets;
  etcd::ApplyKubernetesSpacePolicy(member);
  if (config.auth_token_ttl_seconds > 0) {
    member.auth_token_ttl = absl::Seconds(config.auth_token_ttl_seconds);
  }
  member.store.compaction_slice = static_cast<int>(config.compaction_batch_limit);
  PINTLE_ASSIGN_OR_RETURN(member.auto_compaction, AutoCompactionOf(config));
  member.content_check_interval = config.corrupt_check_time > absl::ZeroDuration()
                                      ? config.corrupt_check_time
                                      : absl::InfiniteDuration();
  member.retention.entries =
      static_cast<uint64_t>(std::max<int64_t>(config.snapshot_catchup_entries, 1));
  if (config.unsafe_no_fsync) options.syncs = storage::Syncs::kNever;
  member.reserve = std::make_shared<storage::DiskReserve>(
      storage::MakePosixFileSystem(options.syncs), member.data_dir + storage::kReservePath);
  member.delays = MakeDelays(config);
  auto report = [reporter = std::move(reporter)] {
    webui::Overview* const overview = *reporter;
    return overview == nullptr ? "" : overview->ReportText();
  };
  options.host = std::make_shared<ProcessHost>(
      ProcessHost::Dependencies{.config = config,
                                .peer_tls = std::move(tls),
                                .reserve = member.reserve,
                                .facts = std::move(facts),
                                .max_open_store_files = files.store,
                                .wait = wait,
                                .stop = std::move(must_stop),
                                .activity_report = std::move(report)});
  options.make_transport = [peers = std::move(peers)](net::EventLoop& loop) {
    return std::make_unique<replica::AsioPeerTransport>(loop, peers);
  };
  return options;
}

void LimitMemory(const MemoryLimits& memory, replica::MemberOptions& member) {
  member.store.value_cache_bytes = memory.value_cache;
  member.store.memory_limit_bytes = static_cast<int64_t>(memory.total);
  member.hub.window_bytes = memory.watch_window;
  member.retention.max_large_store_bytes = memory.catch_up_log;
}

// Empty if no certificate needs it.
absl::StatusOr<std::string> ServiceAddressOf(const Config& config, const KubernetesApi* api) {
  return api == nullptr || config.keyring.empty() ? std::string() : api->ServiceAddressOf(config);
}

// Null without a keyring.
absl::StatusOr<std::shared_ptr<MemberTokenGate>> TokenGateOf(const Config& config) {
  if (config.keyring.empty()) return nullptr;
  PINTLE_ASSIGN_OR_RETURN(keyring::Keyring keys, keyring::ReadKeyring(config.keyring));
  return std::make_shared<MemberTokenGate>(config, std::move(keys));
}

absl::StatusOr<etcd::AuthOptions> AuthOptionsOf(const Config& config) {
  etcd::AuthOptions auth;
  PINTLE_ASSIGN_OR_RETURN(auth.jwt, etcd::Jwt::FromFlag(config.auth_token));
  if (config.bcrypt_cost >= etcd::kMinBcryptCost && config.bcrypt_cost <= etcd::kMaxBcryptCost) {
    auth.bcrypt_cost = static_cast<int>(config.bcrypt_cost);
  }
  auth.client_certificates = config.client_tls.client_cert_auth;
  auth.is_required = config.client_tls.ask_for_certificate;
  auth.password_threads = SomeThreads();
  return auth;
}

metrics::LogFacts LogFactsOf(const replica::Member& member) {
  static_assert(storage::Wal::kBuckets == metrics::kDiskBuckets + 1);
  const storage::Wal::Stats& stats = member.wal_stats();
  metrics::LogFacts facts;
  for (size_t i = 0; i < stats.syncs.size(); ++i) facts.syncs.counts[i] = stats.syncs[i];
  facts.syncs.sum_seconds = static_cast<double>(stats.sync_nanoseconds) / 1e9;
  facts.writes = {.counts = stats.writes.counts(), .sum_seconds = stats.writes.sum()};
  facts.bytes_written = stats.bytes_written;
  return facts;
}

// Where etcd leaves it to grpc-go, it is grpc-go's.
net::Keepalive KeepaliveOf(const Config& config) {
  net::Keepalive keepalive{.least_between_pings = absl::Minutes(5),
                           .silence = absl::Hours(2),
                           .answer = absl::Seconds(20)};
  constexpr absl::Duration kZero = absl::ZeroDuration();
  if (config.grpc_keepalive_min_time > kZero) {
    keepalive.least_between_pings = config.grpc_keepalive_min_time;
  }
  if (config.grpc_keepalive_interval > kZero && config.grpc_keepalive_timeout > kZero) {
    keepalive.silence = std::max(config.grpc_keepalive_interval, absl::Seconds(1));
    keepalive.answer = config.grpc_keepalive_timeout;
  }
  return keepalive;
}

// Under which the page is served without TLS.
std::vector<std::string> NamesOf(const Config& config) {
  std::vector<std::string> names;
  for (const std::string& host : config.host_whitelist) {
    if (host != "*") names.push_back(host);
  }
  for (const auto& address : replica::PeerAddressesOf(config.advertise_client_urls)) {
    names.push_back(address.host);
  }
  return names;
}

std::string Addresses(const std::vector<Url>& urls) {
  return absl::StrJoin(urls, ",", [](std::string* out, const Url& url) {
    *out += url.local() ? url.host : absl::StrCat(url.host, ":", url.port);
  });
}

void SayStarting(const Config& config, const MemoryLimits& memory) {
  Log(spdlog::level::info, "starting an etcd server",
      {{"name", config.name},
       {"data-dir", config.data_dir},
       {"memory-limit-bytes", static_cast<int64_t>(memory.total)},
       {"etcd-version", etcd::ReportedVersion()}});
  Log(spdlog::level::info, "configuring peer listeners",
      {{"listen-peer-urls", Addresses(config.listen_peer_urls)}});
  Log(spdlog::level::info, "configuring client listeners",
      {{"listen-client-urls", Addresses(config.listen_client_urls)}});
}

void SayListening(const Config& config, uint64_t member_id) {
  for (const Url& url : config.listen_peer_urls) {
    Log(spdlog::level::info, "serving peer traffic", {{"address", Addresses({url})}});
  }
  for (const Url& url : config.listen_metrics_urls) {
    Log(spdlog::level::info, "serving metrics", {{"address", url.text}});
  }
  Log(spdlog::level::info, "now serving peer/client/metrics",
      {{"local-member-id", absl::StrCat(absl::Hex(member_id))},
       {"listen-peer-urls", Addresses(config.listen_peer_urls)},
       {"listen-client-urls", Addresses(config.listen_client_urls)},
       {"listen-metrics-urls", Addresses(config.listen_metrics_urls)}});
  if (config.api_listen_urls.empty()) return;
  Log(spdlog::level::info, "serving the Kubernetes API",
      {{"address", Addresses(config.api_listen_urls)}});
}

void SayServing(const std::vector<Url>& urls, const std::string& traffic) {
  for (const Url& url : urls) {
    Log(spdlog::level::info,
        url.tls() ? "serving client traffic securely"
                  : "serving client traffic insecurely; this is strongly discouraged!",
        {{"traffic", traffic}, {"address", Addresses({url})}});
  }
}

}  // namespace

// Destroyed from the bottom: listeners first, then what they call.
struct Server::Impl {
  std::shared_ptr<OwnFacts> facts;
  Reporter reporter;
  std::shared_ptr<activity::Activity> activity;
  std::unique_ptr<replica::ReplicaNode> node;
  Archiving archiving;
  bool has_hanging_archiver = false;
  CertificateMetrics certificate_metrics;
  std::unique_ptr<etcd::EtcdFace> etcd_face;
  std::unique_ptr<KubernetesApi> api;             // null: the member does not serve it
  std::unique_ptr<etcd::CleanPaths> clean_paths;  // before the face's HTTP, and before metrics_only
  std::unique_ptr<etcd::CleanPaths> clean_metrics_paths;
  std::unique_ptr<etcd::HttpAccess> client_access;
  std::unique_ptr<etcd::MetricsOnly> metrics_only;
  etcd::NoHttp no_http;
  net::GrpcRouter router;
  std::unique_ptr<net::Executor::Timer> renewal;  // of certificates; on the first I/O thread
  std::unique_ptr<net::IoThreads> io;
  std::shared_ptr<net::ConnectionBound> connections;  // of clients, and to what they proxy to
  std::unique_ptr<webui::Overview> overview;  // asks the other members on the first I/O thread
  std::unique_ptr<webui::ClientPages> client_pages;
  std::unique_ptr<net::Server> clients;
  std::unique_ptr<net::Server> metrics;
  std::unique_ptr<net::Server> client_http;  // with --listen-client-http-urls
  TlsPolicies tls;
  std::string service_address;  // for the certificates of the keyring
  MemoryLimits memory;
  std::atomic<bool> is_draining = false;
  absl::Duration election_timeout;
  bool stopped = false;

  bool Published() const;
  metrics::MetricsSources Sources(const Config& config);
  absl::Status StartFaces(const Config& config);
  void MakePage(const Config& config);
  absl::Status StartListeners(const Config& config);
  void RenewCertificates(std::shared_ptr<const Config> config, absl::Time checked);
};

metrics::MetricsSources Server::Impl::Sources(const Config& config) {
  return {.member = node->member(),
          .counters = node->member().counters(),
          .face = etcd_face->counters(),
          .methods = router,
          .log = [this] { return LogFactsOf(node->member()); },
          .peers = [this] { return node->member().peer_stats(); },
          .store_disk_bytes = [this] { return node->member().store_disk_bytes(); },
          .unreadable_guard_rejections =
              [this] { return api == nullptr ? 0 : api->unreadable_guard_rejections(); },
          .space = [this] { return node->member().space_report(); },
          .quota_bytes = QuotaOf(config),
          .extensive = config.metrics == "extensive"};
}

void Server::Impl::MakePage(const Config& config) {
  const std::vector<Url>& api_urls = config.api_listen_urls;
  const bool api_has_page = api != nullptr && !config.api.is_from_kube_apiserver;
  overview = std::make_unique<webui::Overview>(
      webui::OverviewOptions{
          .sources = Sources(config),
          .own_facts = [this] { return facts->Read(); },
          .data_dir = config.data_dir,
          .wal_dir = config.wal_dir,
          .peer_tls = tls.peers,
          .api_port = api_has_page ? api_urls.front().port : uint16_t{0},
          .api_secure = api_has_page && api_urls.front().tls(),
          .api_responses = api == nullptr ? nullptr : &api->response_totals(),
          .activity = activity,
          .ask_member = std::bind_front(&replica::Member::AskActivity, &node->member())},
      io->executor(0));
  *reporter = overview.get();
  client_pages = std::make_unique<webui::ClientPages>(
      *overview, NamesOf(config), api_has_page && KnowsUsers(config), *client_access);
}

absl::Status Server::Impl::StartFaces(const Config& config) {
  etcd::EtcdFaceOptions options;
  options.max_txn_ops = static_cast<int>(config.max_txn_ops);
  options.gateway = config.grpc_gateway;
  options.pprof = config.enable_pprof;
  options.read_threads = SomeThreads();
  options.max_request_bytes = static_cast<size_t>(config.max_request_bytes);
  options.quota_backend_bytes = QuotaOf(config);
  options.election_timeout = absl::Milliseconds(config.election_timeout_ms);
  options.watch_progress_interval = config.watch_progress_notify_interval;
  options.watch_memory_bytes = memory.etcd_watches;
  PINTLE_ASSIGN_OR_RETURN(options.auth, AuthOptionsOf(config));
  options.move_leader = [this](uint64_t target, absl::AnyInvocable<void(absl::Status)> done) {
    node->MoveLeader(target, std::move(done));
  };
  options.defragment = [this](auto done) { node->member().Defragment(std::move(done)); };
  options.store_disk_bytes = [this] { return node->member().recent_store_disk_bytes(); };
  options.disk_full = [this] { return node->member().disk_is_full(); };
  options.is_stopping = [this] { return is_draining.load(); };
  options.name = config.name;
  options.records_authors = archiving.thread != nullptr;
  options.activity = activity;
  options.top = [this](bool with_keys, auto done) {
    overview->top().Get(with_keys, std::move(done));
  };
  options.facts = [this] { return facts->TextForClient(); };
  options.on_backup = [this](absl::Time taken) { facts->BackupSent(taken); };
  options.metrics_text = [this, config] {
    metrics::MetricsSources sources = Sources(config);
    sources.add_health = [this, &config](metrics::Page& metrics_page) {
      overview->AddMetrics(metrics_page);
      certificate_metrics.AddTo(config, metrics_page);
      if (archiving.thread != nullptr)
        metrics::AddArchive(archiving.thread->report(), archiving.feed->held_bytes(), metrics_page);
    };
    return metrics::MetricsText(sources);
  };
  etcd_face = std::make_unique<etcd::EtcdFace>(node->member(), std::move(options));
  etcd_face->Register(router);
  if (api == nullptr) return absl::OkStatus();
  return api->Start(config, {.member = node->member(),
                             .memory = memory,
                             .connections = connections,
                             .activity = activity,
                             .records_authors = archiving.thread != nullptr});
}

absl::Status Server::Impl::StartListeners(const Config& config) {
  net::ServerOptions options;
  options.connections = connections;
  options.account = std::make_shared<net::Account>(memory.etcd_clients);
  options.max_grpc_message_bytes =
      static_cast<size_t>(config.max_request_bytes) + etcd::kMessageAllowance;
  options.max_concurrent_streams = config.max_concurrent_streams == 0
                                       ? UINT32_MAX
                                       : static_cast<uint32_t>(config.max_concurrent_streams);
  // A single thread for clients is the member's own loop: nothing is handed over.
  const int io_threads = IoThreadCount(config);
  io = io_threads == 1 ? std::make_unique<net::IoThreads>(node->loop())
                       : std::make_unique<net::IoThreads>(io_threads);
  options.reuse_port = config.socket_reuse_port;
  options.on_refused = [](const std::string& address, const std::string& why) {
    Log(spdlog::level::warn, "rejected a request", {{"remote-addr", address}, {"error", why}});
  };
  net::ServerOptions for_clients = options;
  for_clients.upload_queue = std::make_shared<net::UploadQueue>(memory.etcd_uploads);
  if (config.grpc_gateway) {
    for_clients.max_http_body_bytes = etcd::Gateway::MostBodyBytes(options.max_grpc_message_bytes);
    for_clients.answer_large_body =
        etcd::Gateway::AnswerToLargeBodies(options.max_grpc_message_bytes);
  }
  clean_paths = std::make_unique<etcd::CleanPaths>(etcd_face->http());
  client_access = std::make_unique<etcd::HttpAccess>(
      etcd::HttpAccess::Allowed{.origins = config.cors, .hosts = config.host_whitelist},
      *clean_paths);
  MakePage(config);
  metrics_only = std::make_unique<etcd::MetricsOnly>(etcd_face->http());
  clean_metrics_paths = std::make_unique<etcd::CleanPaths>(*metrics_only);
  const bool separate = !config.listen_client_http_urls.empty();
  net::HttpHandler* http = client_pages.get();
  if (config.client_tls.ask_for_certificate) http = client_access.get();  // the web UI has no login
  net::HttpHandler& beside_grpc = separate ? no_http : *http;
  client_http = std::make_unique<net::Server>(*io, for_clients, nullptr, *http);
  // In etcd, a TLS port that also serves HTTP belongs to Go's HTTP server, which has no such rules.
  for_clients.keepalive = KeepaliveOf(config);
  if (separate) for_clients.tls_keepalive = for_clients.keepalive;
  clients = std::make_unique<net::Server>(*io, for_clients, &router, beside_grpc);
  metrics = std::make_unique<net::Server>(*io, options, nullptr, *clean_metrics_paths);
  PINTLE_RETURN_IF_ERROR(ListenOn(*clients, config.listen_client_urls, tls.clients));
  PINTLE_RETURN_IF_ERROR(ListenOn(*client_http, config.listen_client_http_urls, tls.clients));
  PINTLE_RETURN_IF_ERROR(ListenOn(*metrics, config.listen_metrics_urls, tls.clients));
  if (api == nullptr) return absl::OkStatus();
  return api->Listen(config, {.options = std::move(options),
                              .io_threads = io_threads,
                              .tls = tls.api,
                              .overview = *overview,
                              .names = NamesOf(config)});
}

// Listeners read the files again by themselves. Certificates expire by the wall clock, so a step
// of that clock must also lead to a check.
void Server::Impl::RenewCertificates(std::shared_ptr<const Config> config, absl::Time checked) {
  if (config->keyring.empty() && !config->client_auto_tls && !config->peer_auto_tls) return;
  renewal = io->executor(0).After(absl::Seconds(5), [this, config = std::move(config), checked] {
    const absl::Time now = absl::Now();
    if (now >= checked && now < checked + absl::Hours(12))
      return RenewCertificates(config, checked);
    node->member().RunInBackground([config, address = service_address] {
      absl::Status kept = KeepKeyringCertificates(*config, address);
      kept.Update(RenewSelfSigned(*config));
      if (kept.ok()) return;
      Log(spdlog::level::err, "failed to renew certificates",
          {{"error", std::string(kept.message())}});
    });
    RenewCertificates(config, now);
  });
}

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Server::~Server() {
  Stop();
  if (impl_->has_hanging_archiver) std::ignore = impl_.release();  // the process is about to end
}

absl::StatusOr<std::unique_ptr<Server>> Server::Start(const Config& config,
                                                      std::unique_ptr<KubernetesApi> api,
                                                      bool is_unattended, MustStop must_stop,
                                                      Wait wait) {
  if (api == nullptr) PINTLE_RETURN_IF_ERROR(CheckNoApiSettings(config));
  const FileLimits files = RaiseFileLimit();
  PINTLE_RETURN_IF_ERROR(CheckKeyringFitsData(config));
  const absl::Time checked = absl::Now();
  PINTLE_ASSIGN_OR_RETURN(std::string service_address, ServiceAddressOf(config, api.get()));
  PINTLE_RETURN_IF_ERROR(KeepKeyringCertificates(config, service_address));
  PINTLE_ASSIGN_OR_RETURN(TlsPolicies tls, MakeTlsPolicies(config));
  PINTLE_ASSIGN_OR_RETURN(EncryptionProbe encryption,
                          api == nullptr ? EncryptionProbe() : api->Prepare(config));
  PINTLE_ASSIGN_OR_RETURN(Archiving archiving,
                          PrepareArchiving(config, base::ProcessEnvironment()));
  PINTLE_RETURN_IF_ERROR(GuardFounding(config, is_unattended, {tls.peers, wait, archiving.files}));
  PINTLE_ASSIGN_OR_RETURN(const OwnFiles own, WithOwnFiles(config, tls, wait));
  const auto facts =
      std::make_shared<OwnFacts>(own.config, std::move(encryption), archiving.thread);
  PINTLE_ASSIGN_OR_RETURN(const auto tokens, TokenGateOf(config));
  const auto reporter = std::make_shared<Reporter::element_type>();
  PINTLE_ASSIGN_OR_RETURN(replica::ReplicaOptions options,
                          ReplicaOptionsOf(own.config, files, tls.peers, tokens, facts, reporter,
                                           std::move(must_stop), wait));
  const MemoryLimits memory =
      DivideMemory(config.memory_limit_bytes > 0 ? static_cast<uint64_t>(config.memory_limit_bytes)
                                                 : AvailableMemory(),
                   files.connections, static_cast<uint64_t>(config.max_request_bytes));
  options.member.founders = FoundersOf(config);
  options.member.token = ComparedTokenOf(config);
  options.member.note_members = GrownMarkerWriter(config);
  LimitMemory(memory, options.member);
  options.member.archive_feed = archiving.feed;
  options.member.standby = own.standby != nullptr;
  if (own.standby == nullptr)
    options.member.wal.before_append = std::bind_front(&takeover::Guard::BeforeAppend, own.guard);
  options.wait_for_room = std::move(wait);
  SayStarting(config, memory);
  std::unique_ptr<Server> server(new Server(std::make_unique<Impl>()));
  Impl& impl = *server->impl_;
  if (!config.api_listen_urls.empty()) impl.api = std::move(api);
  impl.tls = std::move(tls);
  impl.service_address = std::move(service_address);
  impl.memory = memory;
  impl.election_timeout = absl::Milliseconds(config.election_timeout_ms);
  impl.reporter = reporter;
  impl.activity = MakeActivity(config, options.member.delays);
  impl.archiving = std::move(archiving);
  PINTLE_ASSIGN_OR_RETURN(impl.node, replica::ReplicaNode::Start(options));
  if (tokens != nullptr) tokens->Attach(impl.node->member());
  impl.facts = facts;
  facts->Attach(impl.node->member(), static_cast<uint64_t>(QuotaOf(config)));
  impl.connections = BoundConnections(files, memory);
  net::LimitPooledConnections(files.connections - impl.connections->most(), impl.connections);
  PINTLE_RETURN_IF_ERROR(impl.StartFaces(config));
  if (own.standby != nullptr) PINTLE_RETURN_IF_ERROR(own.standby->TakeOver(impl.node->member()));
  PINTLE_RETURN_IF_ERROR(impl.StartListeners(config));
  net::CloseInheritedSockets();
  if (impl.archiving.thread != nullptr) impl.archiving.thread->Start(impl.node->member());
  impl.io->executor(0).Post([&impl, kept = std::make_shared<const Config>(config), checked] {
    impl.RenewCertificates(kept, checked);
  });
  SayListening(config, impl.node->member().status().member_id);
  return server;
}

bool Server::Impl::Published() const {
  const replica::Member& member = node->member();
  const uint64_t self = member.status().member_id;
  const std::vector<replica::ClusterMember> members = member.members();
  const auto own = std::ranges::find(members, self, &replica::ClusterMember::id);
  return own != members.end() && own->data_dir != storage::DataDirId{} && !member.awaits_listing();
}

bool Server::Ready() const {
  const replica::Member& member = impl_->node->member();
  return member.Serves(replica::Access::kKeys) && member.status().leader_id != 0 &&
         impl_->Published();
}

uint64_t Server::snapshot_bytes_received() const {
  return impl_->node->member().counters().snapshot_bytes_received.Get();
}

void Server::SayReady(const Config& config) const {
  const replica::MemberStatus status = impl_->node->member().status();
  Log(spdlog::level::info, "published local member to cluster through raft",
      {{"local-member-id", absl::StrCat(absl::Hex(status.member_id))},
       {"local-member-attributes",
        absl::StrCat("{Name:", config.name, " ClientURLs:[",
                     absl::StrJoin(config.advertise_client_urls, " "), "]}")},
       {"cluster-id", absl::StrCat(absl::Hex(status.cluster_id))}});
  Log(spdlog::level::info, "enabled capabilities for version",
      {{"cluster-version", etcd::ShortVersion(etcd::ReportedClusterVersion())}});
  Log(spdlog::level::info, "ready to serve client requests",
      {{"address", Addresses(config.listen_client_urls)}});
  const bool separate = !config.listen_client_http_urls.empty();
  SayServing(config.listen_client_urls, separate ? "grpc" : "grpc+http");
  SayServing(config.listen_client_http_urls, "http");
}

void Server::Drain(const Config& config) {
  impl_->is_draining = true;
  DrainMember(config, *impl_->node, impl_->api.get());
}

void Server::Stop() {
  if (std::exchange(impl_->stopped, true)) return;
  absl::Time begun = base::MonotonicNow();
  const auto gone = [&begun] { return base::MonotonicNow() - begun; };
  const auto left_until = [&gone](absl::Duration by) {
    return std::max(by - gone(), absl::ZeroDuration());
  };
  // First of all, while clients are still served: nobody is to wait for an election. Leadership may
  // have come back since a Drain.
  if (impl_->node != nullptr) impl_->node->HandOver(left_until(kHandedOverBy));
  KubernetesApi* const api = impl_->api.get();
  std::vector<net::Server*> listeners = {api == nullptr ? nullptr : api->listener(),
                                         impl_->metrics.get(), impl_->client_http.get(),
                                         impl_->clients.get()};
  std::erase(listeners, nullptr);
  for (net::Server* listener : listeners) listener->Drain();
  if (impl_->is_draining) {
    const absl::Duration before = gone();
    FinishEtcdCalls(impl_->router, impl_->node->member(), impl_->election_timeout);
    begun = base::MonotonicNow() - before;
  }
  // What waits for an answer is answered, unless nobody can; watches would hold up a stop for ever.
  if (impl_->node != nullptr) impl_->node->WaitUntilAnswered(left_until(kAnsweredBy));
  const absl::Duration closed_by = std::min(gone() + kStopGrace, kClosedBy);
  for (net::Server* listener : listeners) listener->Stop(left_until(closed_by));
  if (impl_->etcd_face != nullptr) impl_->etcd_face->Stop();
  if (api != nullptr) api->FlushAudit(kAuditedWithin);
  if (impl_->archiving.thread != nullptr)
    impl_->has_hanging_archiver = !impl_->archiving.thread->Stop(kArchivedWithin);
  // Answers everybody who still waits (their posts find the I/O threads), then the threads end.
  if (impl_->node != nullptr) impl_->node->Stop();
  if (api != nullptr) api->StopThreads();
  if (impl_->io != nullptr) impl_->io->Stop();
  if (api != nullptr) api->Close();
}

}  // namespace pintle::server
