// Authenticator: who asks, by what a request brings: a client certificate, a bearer token.
//
// Owner: KubeFace. Threads: any; `done` is called on the thread of the executor that is given, at
// once or later.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "net/http/http.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/authentication/options.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

// 401 for a bearer token, in upstream's words. `why` is empty for one that nobody has issued.
inline StatusError InvalidToken(std::string_view why = {}) {
  return Unauthorized(why.empty() ? "invalid bearer token"
                                  : "[invalid bearer token, " + std::string(why) + "]");
}

class Authenticator {
 public:
  virtual ~Authenticator() = default;

  // Null: there are no credentials in it. 401: there are, and they are not good. 429:
  // this member lacks the capacity to check them.
  using Done = absl::AnyInvocable<void(Result<UserPtr>)>;
  virtual void Authenticate(const net::HttpRequest& request, net::Executor& executor,
                            Done done) = 0;

  // Whose token it is, and for which of `audiences`; empty: for this server. `client`: whose share
  // of the calls to webhooks and identity providers it takes.
  struct TokenOwner {
    UserPtr user;
    std::vector<std::string> audiences;
  };
  using TokenDone = absl::AnyInvocable<void(Result<TokenOwner>)>;
  virtual void ReviewToken(const std::string& token, std::vector<std::string> audiences,
                           const std::string& client, net::Executor& executor, TokenDone done) = 0;

  // Once, when the façade can be reached: fetches what identity providers publish, now and then.
  // The executor stops before this is destroyed.
  virtual void KeepUp(net::Executor& /*executor*/) {}
  // From a reloaded configuration, after KeepUp. On an error the present ones stay. UNAVAILABLE:
  // a new issuer's keys are being fetched, and the call is to be repeated. One thread at a time.
  virtual absl::Status ReplaceIssuers(const std::vector<OidcOptions>& /*issuers*/) {
    return absl::UnimplementedError("this authenticator has no issuers");
  }
};

}  // namespace pintle::server::kube
