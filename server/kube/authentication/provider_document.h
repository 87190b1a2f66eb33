// Fetches a document from an identity provider, over HTTPS only.
//
// Thread: the executor's. Limits: 10 redirects, 1 MiB, and 10 seconds in all.
#pragma once

#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "net/client/http_client.h"
#include "net/io/executor.h"
#include "net/tls/tls_policy.h"
#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

struct ProviderRoute {
  std::shared_ptr<net::TlsPolicy> tls;
  net::HttpProxy proxy{};  // not set: the environment's
};

// An error names the URL that failed. `token`, unless empty, is sent to the URL's own host alone.
using TextDone = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;
void FetchFromProvider(net::Executor& executor, ProviderRoute route, std::string url,
                       std::string token, TextDone done);

// The same for a JSON object.
using DocumentDone = absl::AnyInvocable<void(absl::StatusOr<Json>)>;
void FetchProviderDocument(net::Executor& executor, ProviderRoute route, const std::string& url,
                           DocumentDone done);

}  // namespace pintle::server::kube
