#include "server/cli/past/serve.h"

#include <memory>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "kv/auth/auth_record.h"
#include "net/io/guarded_executor.h"
#include "net/server.h"
#include "net/tls/private_file.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/read_only_member.h"
#include "server/cli/past/scratch.h"
#include "server/cli/past/tenant_store.h"
#include "server/etcd/etcd_face.h"
#include "server/kube/kube_face.h"
#include "server/process/api/encryption_file.h"
#include "server/process/keyring/kubeconfig.h"

namespace pintle::server::cli {
namespace {

constexpr char kLoopback[] = "127.0.0.1";

struct PastCredentials {
  std::string authority;
  net::CertifiedKey client;
  std::shared_ptr<net::TlsPolicy> tls;
};

absl::StatusOr<PastCredentials> MakePastCredentials(const Scratch& scratch) {
  const absl::Time from = absl::Now() - absl::Minutes(5);
  const absl::Time until = from + absl::Hours(365 * 24);
  PINTLE_ASSIGN_OR_RETURN(const net::CertifiedKey authority,
                          net::MakeCertificate({.common_name = "pintle-past-ca",
                                                .authority = true,
                                                .not_before = from,
                                                .not_after = until},
                                               nullptr));
  PINTLE_ASSIGN_OR_RETURN(const net::CertifiedKey pair,
                          net::MakeCertificate({.common_name = "pintle-past",
                                                .hosts = {kLoopback, "localhost"},
                                                .not_before = from,
                                                .not_after = until},
                                               &authority));
  net::TlsOptions tls{.cert_file = scratch.PathOf("past.crt"),
                      .key_file = scratch.PathOf("past.key"),
                      .trusted_ca_file = scratch.PathOf("ca.crt"),
                      .client_cert_auth = true};
  PINTLE_RETURN_IF_ERROR(net::WritePrivately(tls.cert_file, pair.certificate));
  PINTLE_RETURN_IF_ERROR(net::WritePrivately(tls.key_file, pair.key));
  PINTLE_RETURN_IF_ERROR(net::WritePrivately(tls.trusted_ca_file, authority.certificate));
  PINTLE_ASSIGN_OR_RETURN(auto policy, net::TlsPolicy::Create(std::move(tls), [](auto, auto) {}));
  return PastCredentials{authority.certificate, pair, std::move(policy)};
}

// Returns the file that a shell reads.
absl::StatusOr<std::string> WriteClientFiles(const Scratch& scratch,
                                             const PastCredentials& credentials, uint16_t etcd_port,
                                             uint16_t api_port) {
  const auto url = [](uint16_t port) { return absl::StrCat("https://", kLoopback, ":", port); };
  PINTLE_RETURN_IF_ERROR(
      net::WritePrivately(scratch.PathOf("kubeconfig"),
                          keyring::KubeconfigText({{"past", url(api_port)}}, "past", "past",
                                                  credentials.authority, credentials.client)));
  const auto path = [&](const char* name) { return base::ShellWord(scratch.PathOf(name)); };
  const std::string variables = absl::StrFormat(
      "export KUBECONFIG=%s\nexport ETCDCTL_ENDPOINTS=%s\nexport ETCDCTL_CACERT=%s\n"
      "export ETCDCTL_CERT=%s\nexport ETCDCTL_KEY=%s\nunset ETCDCTL_USER ETCDCTL_PASSWORD\n",
      path("kubeconfig"), url(etcd_port), path("ca.crt"), path("past.crt"), path("past.key"));
  PINTLE_RETURN_IF_ERROR(net::WritePrivately(scratch.PathOf("env"), variables));
  return scratch.PathOf("env");
}

absl::Status SwitchAuthenticationOff(kv::Backend& backend) {
  const std::string key = kv::ServerKey(kv::auth::kAuthMetaName);
  kv::auth::AuthSwitch state =
      kv::auth::ParseSwitch(backend.Get(key).value_or("")).value_or(kv::auth::AuthSwitch());
  state.enabled = false;
  kv::BackendBatch batch;
  batch.Put(key, kv::auth::EncodeSwitch(state));
  return backend.Apply(batch);
}

absl::Status ServeStore(const kv::Store& store, const kv::Store& objects,
                        const archive::Replayed& state, const Scratch& scratch,
                        const ServeOptions& options, kube::KubeOptions kube_options) {
  PINTLE_ASSIGN_OR_RETURN(const PastCredentials credentials, MakePastCredentials(scratch));
  net::IoThreads io(1);
  net::IoThreads background(1);
  const std::unique_ptr<replica::LocalMember> member =
      MakeReadOnlyMember(store, state.origin.cluster_id, background.executor(0));
  const std::unique_ptr<replica::LocalMember> api_member =
      MakeReadOnlyMember(objects, state.origin.cluster_id, background.executor(0));
  etcd::EtcdFace etcd_face(*member, {.name = "past"});
  net::GrpcRouter router;
  etcd_face.Register(router);
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<kube::KubeFace> kube_face,
                          kube::KubeFace::Create(*api_member, std::move(kube_options)));
  const auto tasks =
      std::make_shared<net::BackgroundExecutor>(io.executor(0), "an API server task");
  kube_face->KeepUp(*tasks);
  net::ServerOptions for_api;
  kube_face->ConfigureListener(for_api);
  net::Server etcd_server(io, {}, &router, etcd_face.http());
  net::Server api_server(io, for_api, nullptr, *kube_face);
  const absl::Cleanup stop = [&] {
    etcd_server.Stop(absl::ZeroDuration());
    api_server.Stop(absl::ZeroDuration());
    etcd_face.Stop();
    background.Stop();
    io.Stop();
    kube_face->DropQueuedRequests();
  };
  PINTLE_ASSIGN_OR_RETURN(const uint16_t etcd_port,
                          etcd_server.Listen(kLoopback, options.etcd_port, {credentials.tls}));
  PINTLE_ASSIGN_OR_RETURN(const uint16_t api_port,
                          api_server.Listen(kLoopback, options.api_port, {credentials.tls}));
  PINTLE_ASSIGN_OR_RETURN(const std::string variables,
                          WriteClientFiles(scratch, credentials, etcd_port, api_port));
  Say(absl::StrCat(
      "Serving ", DescribeState(store.view()->revision(), state.time),
      ", read-only, until Ctrl-C.\nFor kubectl and etcdctl, run in another shell:\n  . ",
      base::ShellWord(variables)));
  while (!Interrupted()) absl::SleepFor(absl::Milliseconds(100));
  return absl::OkStatus();
}

}  // namespace

absl::Status ServePast(const Past& past, const archive::Moment& moment,
                       const ServeOptions& options) {
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<EncryptionFile> encryption,
                          EncryptionFile::Open(options.encryption_file));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Scratch> scratch, Scratch::Create());
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<kv::Backend> backend,
                          scratch->OpenStore(scratch->PathOf("store")));
  PINTLE_ASSIGN_OR_RETURN(const archive::Replayed state, past.Fill(moment, *backend));
  PINTLE_RETURN_IF_ERROR(SwitchAuthenticationOff(*backend));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<kv::Store> store, kv::Store::Open(*backend, {}));
  PINTLE_RETURN_IF_ERROR(CheckEtcdPrefix(*backend->NewSnapshot(), options.keys));
  if (!options.keys.is_default()) {
    PINTLE_ASSIGN_OR_RETURN(const undo::ObjectDecoder decoder,
                            OpenDecoder(options.encryption_file, options.keys));
    PINTLE_ASSIGN_OR_RETURN(
        const TenantStore tenant,
        CopyTenant(*backend->NewSnapshot(), store->view()->revision(), options.keys, decoder));
    return ServeStore(*store, *tenant.store, state, *scratch, options,
                      {.secure = true, .is_read_only = true});
  }
  return ServeStore(*store, *store, state, *scratch, options,
                    {.secure = true,
                     .is_read_only = true,
                     .encryption = encryption == nullptr ? nullptr : encryption->encryption()});
}

}  // namespace pintle::server::cli
