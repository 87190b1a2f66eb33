// KubeOptions: the configuration of the Kubernetes API server. A plain value.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/monotonic_clock.h"
#include "net/io/connection_bound.h"
#include "net/io/executor.h"
#include "server/activity/activity.h"
#include "server/kube/admission/admission_config.h"
#include "server/kube/audit/audit.h"
#include "server/kube/authentication/options.h"
#include "server/kube/authorization/authorization_config.h"
#include "server/kube/flowcontrol/flow_controller.h"
#include "server/kube/storage/cache/derived_cache.h"
#include "server/kube/storage/stored_decoder.h"
#include "server/kube/webhook/egress_selector.h"

namespace pintle::server::metrics {
class Page;
}

namespace pintle::server::kube {

class AuditWebhook;
class Encryption;

// Who may do what: everybody everything, or what KubeOptions::authorizers say.
enum class Authorization { kAlwaysAllow, kRbac };

// See compactor.h.
struct CompactionOptions {
  absl::Duration interval = absl::Minutes(5);  // 0: off
  bool is_explicit = false;  // set by the operator: other clients' keys are no obstacle
};

struct KubeletOptions {
  std::string client_cert_file{}, client_key_file{};  // empty: none is presented
  std::string ca_file{};                              // empty: kubelets are not verified
  std::vector<std::string> address_types = {"InternalIP", "ExternalIP", "Hostname"};
};

// In PEM, for servers behind APIService objects.
struct PublishedCas {
  std::string clients{}, proxies{};
  bool keeps_others = false;  // as kube-apiserver: those that are published stay until they expire
};

struct KubeOptions {
  // One CIDR, or one of each family. The first address belongs to the Service default/kubernetes.
  std::string service_cluster_ip_range = "10.96.0.0/16";
  bool service_range_is_explicit = false;  // set by the operator, so it may widen the stored one
  std::string service_node_port_range = "30000-32767";
  // "host:port" under which clients reach this member's façade; shown by GET /api and by the
  // Endpoints of the Service default/kubernetes.
  std::string advertised_address = "127.0.0.1:8080";
  bool secure = false;  // it is to be reached by HTTPS
  AuthenticationOptions authentication{};
  std::shared_ptr<AuditSink> audit{};                 // null: no audit log
  std::shared_ptr<AuditWebhook> audit_webhook{};      // `audit`, if that is one
  std::shared_ptr<const AuditPolicy> audit_policy{};  // null: the built-in one (audit.h)
  Authorization authorization = Authorization::kAlwaysAllow;
  std::vector<AuthorizerOptions> authorizers = {{AuthorizerOptions::Type::kNode},
                                                {AuthorizerOptions::Type::kRbac}};
  bool has_own_roles = true;  // pintle:*, for the embedded controllers and the keyring
  std::vector<std::string> runtime_config{};          // runtime_config.h
  absl::Duration request_timeout = absl::Minutes(1);  // 0: none
  FlowController::Options flow{};
  size_t derived_cache_bytes = DerivedCache::kDefaultBytes;
  size_t index_bytes = size_t{512} << 20;
  bool compresses_responses = true;
  bool publishes_endpoint = true;            // in the Service default/kubernetes
  bool warns_of_missing_controllers = true;  // unreconciled.h
  bool records_authors = false;              // in the log, for the archive
  // For the past: it serves only what is stored, has no background tasks and calls no other server.
  bool is_read_only = false;
  bool is_implied = false;              // by a keyring, and not asked for (storage/store_owner.h)
  bool routes_to_endpoints = false;     // callee_client.h
  absl::Duration webhook_start_wait{};  // likewise
  std::map<std::string, std::string> flags{};  // for /flagz
  absl::Duration bookmark_interval = absl::Minutes(1);
  // Watches without timeoutSeconds end between one and two of these.
  absl::Duration default_watch_timeout = absl::Minutes(30);
  CompactionOptions compaction{};
  absl::Duration event_ttl = absl::Hours(1);  // 0: Events never expire
  // Admission plug-ins beyond, and without, those that are on by default (admission/README.md).
  std::vector<std::string> enabled_admission_plugins{};
  std::vector<std::string> disabled_admission_plugins{};
  AdmissionConfig admission{};
  // What this member shows to servers behind APIService objects (aggregation/): two files in PEM.
  std::string proxy_client_cert_file{}, proxy_client_key_file{};
  PublishedCas published_cas{};  // at the start
  KubeletOptions kubelet{};
  // For admission, conversion, aggregated APIs and nodes. Other webhooks carry their proxy.
  EgressSelector egress{};
  // Shared with the listeners, so that proxied connections cannot use up the store's file
  // descriptors. Null: no limit.
  std::shared_ptr<net::ConnectionBound> connections{};
  std::shared_ptr<const Encryption> encryption{};  // of what is stored; null: none
  // Event loops for heavy writes; they stop before the API server is destroyed. None: every
  // request stays on its I/O thread.
  std::vector<net::Executor*> workers{};
  net::Executor* openapi_worker = nullptr;  // likewise, for building OpenAPI documents
  std::function<void(metrics::Page&)> add_process_metrics{};  // to /metrics; may be empty
  std::shared_ptr<activity::Activity> activity = std::make_shared<activity::Activity>();
  Parsing parsing = Parsing::kLazy;  // of the object that a write changes; tests compare the two
  // The wall clock: creationTimestamp, ages, expiry. Replaced in tests.
  std::function<absl::Time()> now = absl::Now;
  std::function<absl::Time()> monotonic_now = base::MonotonicNow;  // for intervals
};

}  // namespace pintle::server::kube
