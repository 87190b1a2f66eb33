#include "server/kube/authorization/authorizer_chain.h"

#include <algorithm>
#include <set>
#include <utility>

#include "object/text.h"
#include "server/kube/authorization/webhook_authorizer.h"

namespace pintle::server::kube {
namespace {

// Without a verdict, the reasons add up.
Decision Combined(const Decision& so_far, Decision next) {
  if (next.allowed || next.is_denied) return next;
  next.has_failed = next.has_failed || so_far.has_failed;
  if (!so_far.reason.empty())
    next.reason = next.reason.empty() ? so_far.reason : StrCat(so_far.reason, "\n", next.reason);
  return next;
}

}  // namespace

AuthorizerChain::AuthorizerChain(const std::vector<AuthorizerOptions>& chain, Store& store,
                                 IndexSet& indexes, const std::function<absl::Time()>& now)
    : rbac_(store), nodes_(store, indexes), now_(now) {
  Use(chain);
}

AuthorizerChain::~AuthorizerChain() = default;

void AuthorizerChain::Use(const std::vector<AuthorizerOptions>& chain) {
  auto links = std::make_shared<Links>();
  for (const AuthorizerOptions& options : chain) {
    const bool is_webhook = options.type == AuthorizerOptions::Type::kWebhook;
    links->push_back(
        {options.type, is_webhook ? std::make_shared<WebhookAuthorizer>(options, now_) : nullptr});
  }
  const base::MutexLock lock(mutex_);
  has_webhooks_ =
      std::ranges::any_of(*links, [](const Link& link) { return link.webhook != nullptr; });
  links_ = std::move(links);
}

absl::Status AuthorizerChain::Replace(const std::vector<AuthorizerOptions>& chain) {
  const auto built_in = [](const auto& all) {
    std::set<AuthorizerOptions::Type> types;
    for (const auto& each : all) types.insert(each.type);
    types.erase(AuthorizerOptions::Type::kWebhook);
    return types;
  };
  if (built_in(chain) != built_in(*links()))
    return absl::InvalidArgumentError("only webhooks can be added or removed without a restart");
  Use(chain);
  return absl::OkStatus();
}

AuthorizerChain::LinksPtr AuthorizerChain::links() const {
  const base::MutexLock lock(mutex_);
  return links_;
}

Decision AuthorizerChain::AuthorizeBy(const Link& link, const Attributes& wanted) {
  using enum AuthorizerOptions::Type;
  switch (link.type) {
    case kNode:
      return nodes_.Authorize(wanted);
    case kRbac:
      return rbac_.Authorize(wanted);
    case kWebhook:
      return link.webhook->Authorize(wanted);
    case kAlwaysAllow:
      return {.allowed = true};
    case kAlwaysDeny:
      break;
  }
  return {.reason = "Everything is forbidden."};  // as upstream, a later one may still allow it
}

Decision AuthorizerChain::Authorize(const Attributes& wanted) {
  if (wanted.user->InGroup(kMastersGroup)) return {.allowed = true};
  const NeedsMark mark;
  const LinksPtr chain = links();
  Decision decision;
  for (const Link& link : *chain) {
    decision = Combined(decision, AuthorizeBy(link, wanted));
    if (decision.allowed || decision.is_denied || decision.is_open) break;
  }
  if (decision.allowed) mark.Waive();  // stored objects only add permissions
  return decision;
}

}  // namespace pintle::server::kube
