// AuthorizerChain: the configured authorizers, in their order, until one allows or denies. Members
// of system:masters may do everything before that. Threads: any.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include "base/mutex.h"
#include "server/kube/authorization/authorization_config.h"
#include "server/kube/authorization/node_authorizer.h"
#include "server/kube/authorization/rbac_authorizer.h"

namespace pintle::server::kube {

class WebhookAuthorizer;

class AuthorizerChain final : public Authorizer {
 public:
  // `member` and `indexes` outlive this.
  AuthorizerChain(const std::vector<AuthorizerOptions>& chain, Store& store, IndexSet& indexes,
                  const std::function<absl::Time()>& now);
  ~AuthorizerChain() override;

  // From a reloaded configuration. As upstream, only the webhooks and the order may change.
  absl::Status Replace(const std::vector<AuthorizerOptions>& chain);

  Decision Authorize(const Attributes& wanted) override;
  bool has_webhooks() const override { return has_webhooks_; }
  HeldRules RulesFor(const User& user, std::string_view name_space) override {
    return rbac_.RulesFor(user, name_space);
  }
  std::shared_ptr<const PolicyRules> RulesOfRole(std::string_view name_space,
                                                 std::string_view role) override {
    return rbac_.RulesOfRole(name_space, role);
  }

 private:
  struct Link {
    AuthorizerOptions::Type type;
    std::shared_ptr<WebhookAuthorizer> webhook;
  };

  using Links = std::vector<Link>;
  using LinksPtr = std::shared_ptr<const Links>;

  void Use(const std::vector<AuthorizerOptions>& chain);
  LinksPtr links() const;
  Decision AuthorizeBy(const Link& link, const Attributes& wanted);

  RbacAuthorizer rbac_;
  NodeAuthorizer nodes_;
  const std::function<absl::Time()> now_;
  std::atomic<bool> has_webhooks_ = false;
  mutable base::Mutex mutex_;
  LinksPtr links_ ABSL_GUARDED_BY(mutex_);  // a decision keeps those that it began with
};

}  // namespace pintle::server::kube
