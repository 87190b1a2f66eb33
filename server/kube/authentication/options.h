// What a façade believes about who asks. Plain values; contents, not names of files, but for
// certificates, which are read again when they change.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "net/client/http_client.h"
#include "server/kube/webhook/review_webhook_options.h"

namespace pintle::server::kube {

// Tokens that the façade issues for service accounts, and checks.
struct ServiceAccountOptions {
  // What tokens say about who made them; the first is for new ones.
  std::vector<std::string> issuers = {"https://kubernetes.default.svc.cluster.local"};
  std::vector<std::string> audiences{};  // that mean this server; empty: the issuers
  std::string signing_key{};             // PEM; empty: only others issue tokens
  std::vector<std::string> keys{};       // PEM; that tokens are checked with, besides that one
  // Instead of both: the keys are made when they are wanted, renewed, and kept in the store, where
  // only who has the sealing key can read them (crypto/sealed.h). Each sealing key has its own
  // signing keys: those of the first sign, and all verify.
  std::vector<std::string> sealing_keys{};
  // PEM; accepted only for the tokens that kube-controller-manager writes into Secrets.
  std::vector<std::string> secret_token_keys{};
  bool extends_pod_tokens = true;  // to a year, for programs that read theirs only once
  absl::Duration longest = absl::Hours(24 * 365);
  std::string key_set_uri{};  // where others find the keys; empty: at this façade
};

class ClaimExpressions;

// Tokens of somebody else's identity provider.
struct OidcOptions {
  std::string issuer_url;  // https
  std::string client_id;   // has to be among the token's audiences
  std::string ca_file{};   // whom to believe about the issuer's certificate; empty: the machine's
  std::string username_claim = "sub";
  std::string username_prefix{};  // "-": none; empty: "<issuer>#", but for the claim "email"
  std::string groups_claim{};
  std::string groups_prefix{};
  std::map<std::string, std::string> required_claims{};
  std::vector<std::string> signing_algorithms = {"RS256"};

  // Only an AuthenticationConfiguration has these.
  std::vector<std::string> other_audiences{};  // any of them does instead of client_id
  std::string discovery_url{};                 // empty: under the issuer's URL
  std::string ca_bundle{};                     // PEM, instead of ca_file
  std::string uid_claim{};
  std::string egress_selector_type{};                     // "controlplane", "cluster" or empty
  net::HttpProxy proxy{};                                 // that it selects
  std::shared_ptr<const ClaimExpressions> expressions{};  // null: none
};

// A proxy with a certificate of its own CA, which names the user in headers.
struct FrontProxyOptions {
  std::vector<std::string> allowed_names{};  // empty: any
  // Without allowed names, whether that includes a certificate that the users' CA has issued too.
  bool allows_users = false;
  std::vector<std::string> username_headers = {"X-Remote-User"};
  std::vector<std::string> uid_headers = {"X-Remote-Uid"};
  std::vector<std::string> group_headers = {"X-Remote-Group"};
  std::vector<std::string> extra_header_prefixes = {"X-Remote-Extra-"};
};

struct AuthenticationOptions {
  bool AllowsAnonymous(const std::string& path) const {
    return anonymous && (anonymous_paths.empty() || std::ranges::count(anonymous_paths, path) > 0);
  }

  bool enabled = false;         // false: nobody is asked who they are
  bool anonymous = true;        // who shows nothing is system:anonymous
  std::string static_tokens{};  // lines of token,user,uid,"group1,group2"
  bool bootstrap_tokens = true;
  ServiceAccountOptions service_accounts{};
  std::vector<OidcOptions> oidc{};
  std::vector<std::string> anonymous_paths{};  // empty: all
  FrontProxyOptions front_proxy{};
  std::optional<ReviewWebhookOptions> token_webhook{};
};

}  // namespace pintle::server::kube
