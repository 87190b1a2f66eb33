// KubernetesApi: all that Server knows of the Kubernetes API server. The implementation is in
// process/api, in a higher library, so that a program can link the store without it.
//
// Owner: Server, which calls the methods in the order in which they are declared, on the initial
// thread. The getters may be called on any thread after Start. Errors are one line for the
// operator. Once Start has been called, the member's threads must stop before this is destroyed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kv/read_view.h"
#include "net/server.h"
#include "server/activity/activity.h"
#include "server/activity/response_totals.h"
#include "server/process/config/config.h"
#include "server/process/startup/memory_limits.h"

namespace pintle::server::replica {
class Member;
}
namespace pintle::server::webui {
class Overview;
}

namespace pintle::server {

// How the stored objects are encrypted, for the diagnosis. It may outlive the API. Any thread.
struct EncryptionProbe {
  // Prefixes of resources, as in kube/storage/encryption/plaintext_guard.h.
  struct Findings {
    std::vector<std::string> unreadable, plaintext;
  };
  std::function<std::map<std::string, std::vector<std::string>>()> key_ids;
  std::function<absl::StatusOr<Findings>(const kv::ReadView&)> examine;  // may wait for the disk
};

class KubernetesApi {
 public:
  struct Dependencies {
    replica::Member& member;
    const MemoryLimits& memory;
    std::shared_ptr<net::ConnectionBound> connections;
    std::shared_ptr<activity::Activity> activity;
    bool records_authors = false;
  };
  struct Port {
    net::ServerOptions options;
    int io_threads = 1;
    std::shared_ptr<net::TlsPolicy> tls;
    webui::Overview& overview;       // for the web UI
    std::vector<std::string> names;  // under which the web UI is served without TLS
  };

  virtual ~KubernetesApi() = default;

  // These three also apply to a member that does not serve the API, since its settings and
  // certificates must be usable when it later does.

  // Config::warnings, and those that only the API server can give.
  virtual std::vector<std::string> WarningsOf(const Config& config) const = 0;
  // The address under which pods reach the API, for the member's certificate.
  virtual absl::StatusOr<std::string> ServiceAddressOf(const Config& config) const = 0;
  // Reads the encryption configuration. It comes before the store is opened, so that a wrong file
  // stops the start before any data is changed.
  virtual absl::StatusOr<EncryptionProbe> Prepare(const Config& config) = 0;

  virtual absl::Status Start(const Config& config, const Dependencies& dependencies) = 0;
  // Opens the port, and starts the API's background tasks.
  virtual absl::Status Listen(const Config& config, Port port) = 0;

  virtual net::Server* listener() = 0;  // null before Listen and after Close
  virtual const activity::ResponseTotals& response_totals() const = 0;
  virtual uint64_t unreadable_guard_rejections() const = 0;

  // A planned stop, after Listen. They are those of kube::KubeFace.
  virtual void BeginStop() = 0;
  virtual bool IsInService() const = 0;
  virtual bool HasRequestsInFlight() const = 0;
  virtual bool HasWritesInFlight() const = 0;

  // The steps of any stop, also after a failed start. FlushAudit follows the listener's stop,
  // StopThreads the member's, and Close that of every other thread.
  virtual void FlushAudit(absl::Duration timeout) = 0;
  virtual void StopThreads() = 0;
  virtual void Close() = 0;
};

}  // namespace pintle::server
