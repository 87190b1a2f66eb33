#include "server/kube/storage/store_owner.h"

#include <string>
#include <utility>

#include "base/log.h"
#include "server/kube/storage/server_leases.h"
#include "server/kube/storage/stored_decoder.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr int kMaxProbedPrefixes = 100;
constexpr int kMaxPrefixDepth = 6;

// Empty: there is none.
absl::StatusOr<std::string> FirstKeyOfRange(const StoreView& view, kv::KeyRange range) {
  kv::RangeRequest request;
  request.range = std::move(range);
  request.limit = 1;
  request.keys_only = true;
  request.skip_count = true;
  const absl::StatusOr<kv::RangeResult> found = view.Range(request);
  if (!found.ok()) return found.status();
  kv::KeyValueView pair;
  if (found->kvs.empty() || !kv::ParseKeyValue(*found->kvs.front(), pair)) return std::string();
  return std::string(pair.key);
}

// Empty: it is missing or unreadable.
StoredPair PairAt(const StoreView& view, const std::string& key) {
  if (key.empty()) return {};
  const Result<StoredPair> pair = ReadPair(view.WithMissingKeys(), key);
  return pair.ok() ? *pair : StoredPair();
}

std::string DefaultNamespaceUnder(const StoreView& view, const std::string& prefix) {
  return std::string(PairAt(view, prefix + "/namespaces/default").value);
}

// A member that takes over kube-apiserver's objects adds its bindings. One without RBAC has none.
std::string FirstOwnBinding(const StoreView& view) {
  const std::string bindings = "/registry/clusterrolebindings/pintle";
  return FirstKeyOfRange(view, {bindings + ":", bindings + ";"}).value_or("");
}

bool HasMembersObjects(const StoreView& view) {
  return !FirstOwnBinding(view).empty() || IsOwnValue(DefaultNamespaceUnder(view, "/registry"));
}

// kube-apiserver withdraws its address when it stops, and after a reboot it starts later than its
// store. What stays is that it was the last to write the Service's endpoints.
bool KubeApiServerCameLater(const StoreView& view) {
  const StoredPair endpoints = PairAt(view, "/registry/services/endpoints/default/kubernetes");
  return endpoints.value.starts_with(std::string_view("k8s\0", 4)) &&
         endpoints.mod_revision > PairAt(view, FirstOwnBinding(view)).create_revision;
}

// --etcd-prefix may have several segments.
bool IsUnderApiServersPrefix(const StoreView& view, const std::string& key) {
  size_t end = key.find('/', 1);
  for (int depth = 0; depth < kMaxPrefixDepth && end != std::string::npos; ++depth) {
    if (DefaultNamespaceUnder(view, key.substr(0, end)).starts_with("k8s")) return true;
    end = key.find('/', end + 1);
  }
  return false;
}

// A failed read counts as such keys.
bool HasApiServersKeys(const StoreView& view) {
  // A sign-in to the web UI may be stored under /registry/pintle/ before the members' first object.
  for (const kv::KeyRange& range :
       {kv::KeyRange{"/registry/", "/registry/pintle/"},
        kv::KeyRange{"/registry/pintle0", "/registry0"}, kv::KeyRange{"compact_rev_key", ""}}) {
    if (!FirstKeyOfRange(view, range).value_or("unreadable").empty()) return true;
  }
  // With another --etcd-prefix, kube-apiserver writes compact_rev_key only after five minutes.
  std::string from = "/";
  for (int i = 0; i < kMaxProbedPrefixes; ++i) {
    const absl::StatusOr<std::string> key = FirstKeyOfRange(view, {from, "0"});
    if (!key.ok() || key->empty()) return !key.ok();
    if (IsUnderApiServersPrefix(view, *key)) return true;
    const std::string prefix = key->substr(0, key->find('/', 1));
    from = prefix == *key ? prefix + '\0' : prefix + '0';  // '0' follows '/'
  }
  return false;
}

}  // namespace

bool StoreOwner::IsForeign(const StoreView& view) {
  if (!may_be_foreign()) return false;
  if (HasMembersObjects(view)) {
    is_own_ = true;
    return false;
  }
  if (!HasApiServersKeys(view)) return false;
  if (!has_reported_.exchange(true)) base::LogWarning("{}", kForeignStoreMessage);
  return true;
}

bool StoreOwner::LeavesUpkeep(const StoreView& view) {
  if (!is_api_implied_) return false;
  if (IsForeign(view) || has_seen_kube_apiserver_) return true;
  if (!HasKubeApiServer(view))
    return base::MonotonicNow() - started_ < kKubeApiServerStartTime &&
           KubeApiServerCameLater(view);
  if (!has_seen_kube_apiserver_.exchange(true)) {
    base::LogWarning(
        "a kube-apiserver uses this store, so until its next start this member leaves the Service "
        "kubernetes and the default objects to it; set api-enabled to true to share them, or to "
        "false to close the API's port");
  }
  return true;
}

}  // namespace pintle::server::kube
