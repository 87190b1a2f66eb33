#include "server/process/config/apiserver_flag_table.h"

#include <algorithm>

#include "object/text.h"

namespace pintle::server {
namespace {

struct FlagGroup {
  ApiServerFlag::Class kind;
  std::string_view note;
  std::string_view flags;  // "name", or "name=harmless value"
};

using enum ApiServerFlag::Class;
constexpr FlagGroup kFlagGroups[] = {
    {kWorks, "as the api- flag of the same name",
     "admission-control-config-file advertise-address allow-privileged anonymous-auth "
     "api-audiences audit-log-maxage audit-log-maxbackup audit-log-maxsize audit-log-path "
     "audit-policy-file audit-webhook-batch-buffer-size audit-webhook-batch-max-size "
     "audit-webhook-batch-max-wait audit-webhook-batch-throttle-burst "
     "audit-webhook-batch-throttle-enable "
     "audit-webhook-batch-throttle-qps audit-webhook-config-file audit-webhook-initial-backoff "
     "audit-webhook-mode audit-webhook-truncate-enabled audit-webhook-truncate-max-batch-size "
     "audit-webhook-truncate-max-event-size "
     "authentication-config authentication-token-webhook-cache-ttl "
     "authentication-token-webhook-config-file authentication-token-webhook-version "
     "authorization-config authorization-mode authorization-webhook-cache-authorized-ttl "
     "authorization-webhook-cache-unauthorized-ttl authorization-webhook-config-file "
     "authorization-webhook-version client-ca-file default-not-ready-toleration-seconds "
     "default-unreachable-toleration-seconds disable-admission-plugins "
     "egress-selector-config-file "
     "enable-admission-plugins enable-aggregator-routing enable-bootstrap-token-auth "
     "enable-priority-and-fairness "
     "encryption-provider-config encryption-provider-config-automatic-reload "
     "endpoint-reconciler-type etcd-compaction-interval event-ttl goaway-chance "
     "kubelet-certificate-authority kubelet-client-certificate kubelet-client-key "
     "kubelet-preferred-address-types max-mutating-requests-inflight max-requests-inflight "
     "oidc-ca-file oidc-client-id oidc-groups-claim "
     "oidc-groups-prefix oidc-issuer-url oidc-required-claim oidc-signing-algs "
     "oidc-username-claim oidc-username-prefix proxy-client-cert-file proxy-client-key-file "
     "request-timeout requestheader-allowed-names requestheader-client-ca-file "
     "requestheader-extra-headers-prefix requestheader-group-headers "
     "requestheader-uid-headers requestheader-username-headers runtime-config "
     "service-account-extend-token-expiration service-account-issuer service-account-jwks-uri "
     "service-account-key-file service-account-max-token-expiration "
     "service-account-signing-key-file service-cluster-ip-range service-node-port-range "
     "shutdown-delay-duration shutdown-watch-termination-grace-period "
     "tls-cert-file tls-cipher-suites tls-min-version "
     "tls-private-key-file token-auth-file"},
    {kWorks, "", "bind-address external-hostname secure-port"},
    {kWorks, "must hold the certificate that kube-apiserver has made", "cert-dir"},
    {kWorks, "must name this cluster, except in an override for Events",
     "etcd-servers etcd-servers-overrides"},
    {kWorks, "as audit-webhook-initial-backoff", "audit-webhook-batch-initial-backoff"},
    {kWorks, "each gate is in one of the three classes", "feature-gates"},
    {kNoMeaning, "the store is in the same process",
     "etcd-cafile etcd-certfile etcd-count-metric-poll-period etcd-db-metric-poll-interval "
     "etcd-healthcheck-timeout etcd-keyfile etcd-readycheck-timeout "
     "lease-reuse-duration-seconds storage-initialization-timeout storage-media-type"},
    {kNoMeaning, "there is no watch cache",
     "default-watch-cache-size watch-cache watch-cache-sizes"},
    {kNoMeaning, "Pintle has its own limits and timeouts",
     "delete-collection-workers "
     "http2-max-streams-per-connection kubelet-timeout livez-grace-period "
     "max-connection-bytes-per-sec "
     "min-request-timeout send-retry-after-while-not-ready-once shutdown-send-retry-after"},
    {kNoMeaning, "the member's log has etcd's flags",
     "log-flush-frequency log-json-info-buffer-size log-json-split-stream "
     "log-text-info-buffer-size log-text-split-stream logging-format v version vmodule"},
    {kNoMeaning, "the API has no profiling or tracing",
     "contention-profiling debug-socket-path profiling tracing-config-file"},
    {kNoMeaning, "the set of metrics is fixed",
     "allow-metric-labels allow-metric-labels-manifest disabled-metrics "
     "show-hidden-metrics-for-version"},
    {kNoMeaning, "audit events are written one by one, uncompressed",
     "audit-log-batch-buffer-size audit-log-batch-max-size audit-log-batch-max-wait "
     "audit-log-batch-throttle-burst audit-log-batch-throttle-enable "
     "audit-log-batch-throttle-qps audit-log-compress "
     "audit-log-truncate-enabled audit-log-truncate-max-batch-size "
     "audit-log-truncate-max-event-size"},
    {kNoMeaning, "it only tunes a feature that is absent",
     "apiserver-count "
     "coordinated-leadership-lease-duration coordinated-leadership-renew-deadline "
     "coordinated-leadership-retry-period kubelet-read-only-port "
     "peer-advertise-ip peer-advertise-port peer-ca-file permit-address-sharing "
     "permit-port-sharing"},
    {kStops, "Pintle is one release",
     "emulated-version emulation-forward-compatible=false min-compatibility-version "
     "runtime-config-emulation-forward-compatible=false"},
    {kStops, "only blocking and batch work", "audit-log-mode=blocking"},
    {kStops, "",
     "admission-control aggregator-reject-forwarding-redirect=true audit-log-format=json "
     "audit-log-version=audit.k8s.io/v1 audit-webhook-version=audit.k8s.io/v1 "
     "authorization-policy-file "
     "cors-allowed-origins disable-http2-serving=false "
     "enable-garbage-collector=true enable-logs-handler=false etcd-prefix=/registry "
     "insecure-port=0 kubelet-port=10250 kubernetes-service-node-port=0 "
     "service-account-lookup=true service-account-signing-endpoint storage-backend=etcd3 "
     "strict-transport-security-directives tls-curve-preferences tls-sni-cert-key"},
};

constexpr std::string_view kListFlags =
    "api-audiences authorization-mode disable-admission-plugins enable-admission-plugins "
    "etcd-servers etcd-servers-overrides feature-gates kubelet-preferred-address-types "
    "oidc-required-claim oidc-signing-algs requestheader-allowed-names "
    "requestheader-extra-headers-prefix requestheader-group-headers requestheader-uid-headers "
    "requestheader-username-headers runtime-config service-account-issuer "
    "service-account-key-file tls-cipher-suites";

bool HasWord(std::string_view words, std::string_view word) {
  return std::ranges::count(object::Split(words, ' '), word) > 0;
}

std::vector<ApiServerFlag> MakeApiServerFlagTable() {
  std::vector<ApiServerFlag> table;
  for (const FlagGroup& group : kFlagGroups) {
    for (const std::string_view flag : object::Split(group.flags, ' ')) {
      const std::vector<std::string_view> parts = object::Split(flag, '=');
      table.push_back({parts[0], group.kind, group.note, parts.size() > 1 ? parts[1] : ""});
    }
  }
  return table;
}

}  // namespace

const std::vector<ApiServerFlag>& ApiServerFlagTable() {
  static const auto& table = *new std::vector<ApiServerFlag>(MakeApiServerFlagTable());
  return table;
}

const ApiServerFlag* FindApiServerFlag(std::string_view name) {
  const auto found = std::ranges::find(ApiServerFlagTable(), name, &ApiServerFlag::name);
  return found == ApiServerFlagTable().end() ? nullptr : &*found;
}

bool IsApiServerListFlag(std::string_view name) { return HasWord(kListFlags, name); }

}  // namespace pintle::server
