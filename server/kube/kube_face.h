// KubeFace: the Kubernetes API of one member, as an HTTP handler.
//
// Purpose: what kubectl, controllers and informers speak: discovery, OpenAPI, health, and
// get/list/watch/create/update/patch/delete of every row of the resource table, straight over the
// replicated store. There is no cache to fill: reads and watches come from the store's views and
// hub, so that any member answers consistently.
//
// Owner: the server, for as long as it listens. Threads: Handle() on any I/O thread, concurrently
// for different exchanges; an exchange's work stays on its own thread (net/http/http.h). Order of
// destruction: first the HTTP server (no more Handle), then the member (no more callbacks), then
// this. Limits: bodies by net (413), JSON depth (codec/decode.h), continue tokens, selectors and
// patch operations here. Errors are answered as Kubernetes Status objects (status_error.h).
// Source: kubernetes.io/docs/reference/using-api/api-concepts, and what kube-apiserver does.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "net/http/http.h"
#include "net/server.h"
#include "server/kube/handlers/options.h"

namespace pintle::server::activity {
class ResponseTotals;
}
namespace pintle::server::replica {
class LocalMember;
}

namespace pintle::server::kube {

class Authenticator;

class KubeFace : public net::HttpHandler {
 public:
  // Fails when an option makes no sense; the message names it. `member` outlives the face.
  static absl::StatusOr<std::unique_ptr<KubeFace>> Create(replica::LocalMember& member,
                                                          KubeOptions options);
  // `authenticator` says who asks; without one everybody is system:anonymous.
  static absl::StatusOr<std::unique_ptr<KubeFace>> Create(
      replica::LocalMember& member, KubeOptions options,
      std::unique_ptr<Authenticator> authenticator);
  // Finds the errors of Create that need no member.
  static absl::Status Check(const KubeOptions& options);
  ~KubeFace() override;

  void Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) override;
  // The same API for the web UI's outage view: it also serves while the member is behind.
  net::HttpHandler& local_copy();
  // Once, when it can be reached: from now on what every cluster has is kept there (bootstrap.h).
  // The executor stops before this is destroyed.
  void KeepUp(net::Executor& executor);
  // From files that have changed; after KeepUp, on any thread. An error changes nothing.
  absl::Status ReloadAuthentication(const AuthenticationOptions& options);
  absl::Status ReloadAuthorizers(const std::vector<AuthorizerOptions>& authorizers);
  absl::Status ReloadManifests(const std::string& plugin);  // admission/static_manifests.h
  void Publish(PublishedCas cas);
  // /readyz fails and the Service default/kubernetes drops this member, which goes on serving.
  void BeginStop();
  bool IsInService() const;          // false once that is committed
  bool HasRequestsInFlight() const;  // other than long-running ones
  bool HasWritesInFlight() const;
  // Once no more requests come: sends the audit events that wait for a webhook.
  void FlushAudit(absl::Duration timeout);
  const EgressSelector& egress() const;
  const activity::ResponseTotals& response_totals() const;
  // After all executors have stopped, and before any is destroyed: queued requests refer to them.
  void DropQueuedRequests();
  // Writes that were rejected because a webhook, policy, quota or limit range is unreadable.
  uint64_t unreadable_guard_rejections() const;
  // Makes a listener charge its connections to their users.
  void ConfigureListener(net::ServerOptions& options);
  // For net::ServerOptions: a Status that names the limit.
  static net::LargeBodyAnswer AnswerToLargeBody();

  // Builds the process-wide tables that Create needs, so that another thread can do it earlier.
  static void Preload();

 private:
  class Impl;
  explicit KubeFace(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace pintle::server::kube
