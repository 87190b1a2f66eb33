// Fetches a JSON document from an identity provider, over HTTPS only.
//
// Thread: the executor's. Limits: 10 redirects, 1 MiB, and 10 seconds in all.
#pragma once

#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "net/io/executor.h"
#include "net/tls/tls_policy.h"
#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

// The document is an object. An error names the URL that failed.
using DocumentDone = absl::AnyInvocable<void(absl::StatusOr<Json>)>;
void FetchProviderDocument(net::Executor& executor, std::shared_ptr<net::TlsPolicy> tls,
                           std::string url, DocumentDone done);

}  // namespace pintle::server::kube
