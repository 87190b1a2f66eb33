// FaceContext: what all requests and background tasks of one API server share. Threads: any.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <memory>
#include <vector>

#include "absl/time/time.h"
#include "object/model/schema/schema.h"
#include "object/text.h"
#include "server/kube/admission/large_rules.h"
#include "server/kube/admission/plugins.h"
#include "server/kube/admission/policy/policy_set.h"
#include "server/kube/admission/webhook/webhook_set.h"
#include "server/kube/allocator/address_repair.h"
#include "server/kube/allocator/service_addresses.h"
#include "server/kube/apiextensions/custom_kinds.h"
#include "server/kube/apiextensions/pending_conversions.h"
#include "server/kube/authentication/authenticator.h"
#include "server/kube/authentication/service_account_tokens.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/flowcontrol/flow_controller.h"
#include "server/kube/flowcontrol/heartbeats.h"
#include "server/kube/flowcontrol/watch_batching.h"
#include "server/kube/flowcontrol/watch_group.h"
#include "server/kube/handlers/node_clients.h"
#include "server/kube/handlers/options.h"
#include "server/kube/handlers/remote_apis.h"
#include "server/kube/handlers/unreconciled.h"
#include "server/kube/storage/shared_leases.h"
#include "server/kube/storage/store.h"
#include "server/kube/storage/stored_form.h"
#include "server/kube/webhook/callee_client.h"

namespace pintle::server::kube {

class ApiMetrics;
class ControlPlane;
class ImagePolicy;
class IndexSet;
class MetaPages;

struct FaceContext {
  Store& store;
  const KubeOptions options;
  const ServiceAddresses addresses;
  const Schema& schema;
  SharedLeases leases;
  CustomKinds kinds;
  AdmissionPlugins admission;
  WebhookSet mutating_webhooks, validating_webhooks;
  CalleeClient callees;
  PolicySet mutating_policies, validating_policies;
  RemoteApis apis;
  const NodeClients nodes;
  const std::shared_ptr<IndexSet> indexes;
  const std::shared_ptr<ApiMetrics> metrics;
  AddressRepair address_repair{store, addresses, options.now, options.monotonic_now};
  UpstreamControllers upstream_controllers{};
  PendingConversions conversions{};
  LargeRules large_quotas{store, "", "resourcequotas"};
  LargeRules large_limit_ranges{store, "", "limitranges"};
  LargeRules large_budgets{store, "policy", "poddisruptionbudgets"};
  Heartbeats heartbeats{};
  WatchBatching watch_batching{};
  WatchGroups watch_groups{{store, options.monotonic_now, options.bookmark_interval}};
  FlowController flow{store, options.flow};
  // Writes that change the same keys would only break each other's guards. Held only while a write
  // waits for the store.
  FairSemaphore address_lock{};
  std::array<FairSemaphore, 64> quota_locks{};  // by the hash of the namespace
  std::unique_ptr<ServiceAccountTokens> tokens{};
  std::shared_ptr<ImagePolicy> image_policy{};  // null: the plugin is off
  // Of the layers above; set once, before the first request.
  ControlPlane* control_plane = nullptr;
  MetaPages* pages = nullptr;
  std::atomic<size_t> next_worker{0};
  std::atomic<int64_t> first_worker_avoided_until{0};  // monotonic seconds
  const absl::Time started = options.now(), monotonic_start = options.monotonic_now();
  std::atomic<bool> is_stopping{false};  // it still serves, but is not ready
  std::atomic<uint64_t> unreadable_guard_rejections{0};
  std::atomic<int64_t> unreadable_guard_logged_at{0};  // monotonic seconds
  // By the hash of a list's range: that hash, if the list has failed after its status was sent.
  std::array<std::atomic<size_t>, 64> broken_lists{};
  // Null, both: everybody may do everything (access.h).
  std::unique_ptr<Authenticator> authenticator{};
  std::unique_ptr<Authorizer> authorizer{};

  bool authorizes_nodes() const {
    return authorizer != nullptr &&
           std::ranges::count(options.authorizers, AuthorizerOptions::Type::kNode,
                              &AuthorizerOptions::type) > 0;
  }

  // Null: there are none. Heavy users share the first, which others avoid meanwhile.
  net::Executor* NextWorker(bool is_for_heavy_user) {
    constexpr int64_t kAvoidedSeconds = 2;
    const std::vector<net::Executor*>& workers = options.workers;
    if (workers.empty()) return nullptr;
    const int64_t now = absl::ToUnixSeconds(options.monotonic_now());
    if (is_for_heavy_user) first_worker_avoided_until = now + kAvoidedSeconds;
    if (is_for_heavy_user || workers.size() == 1) return workers.front();
    const size_t first = now < first_worker_avoided_until ? 1 : 0;
    return workers[first + next_worker++ % (workers.size() - first)];
  }
};

}  // namespace pintle::server::kube
