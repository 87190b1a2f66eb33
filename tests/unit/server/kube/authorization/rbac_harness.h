// A façade that checks every request: who asks is what the request's headers say.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "object/text.h"
#include "server/kube/authentication/authenticator.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {

// "x-user: jane", "x-groups: devs,ops"; without them nobody is known.
class ToldAuthenticator final : public Authenticator {
 public:
  void Authenticate(const net::HttpRequest& request, net::Executor& /*executor*/,
                    Done done) override {
    User user{std::string(request.headers.Get("x-user"))};
    if (user.name.empty()) return done(UserPtr());
    for (const std::string_view group : Split(request.headers.Get("x-groups"), ',')) {
      if (!group.empty()) user.groups.emplace_back(group);
    }
    user.groups.emplace_back(kAuthenticatedGroup);
    done(std::make_shared<const User>(std::move(user)));
  }
  void ReviewToken(const std::string& /*token*/, std::vector<std::string> /*audiences*/,
                   const std::string& /*client*/, net::Executor& /*executor*/,
                   TokenDone done) override {
    done(InvalidToken());
  }
};

inline constexpr char kRbac[] = "/apis/rbac.authorization.k8s.io/v1/";

class RbacTest : public FaceTest {
 protected:
  void SetUp() override {
    KubeOptions options;
    options.now = options.monotonic_now = [this] { return now_; };
    options.authorization = Authorization::kRbac;
    Choose(options);
    Start(std::move(options), std::make_unique<ToldAuthenticator>());
  }

  // Further options of a test.
  virtual void Choose(KubeOptions& /*options*/) {}

  static HeaderList As(const std::string& user, const std::string& groups = "") {
    return {{"x-user", user}, {"x-groups", groups}};
  }
  static HeaderList Admin() { return As("admin", "system:masters"); }

  static Json Rule(const Json& verbs, const Json& groups, const Json& resources,
                   const Json& names = nullptr) {
    Json rule = {{"verbs", verbs}, {"apiGroups", groups}, {"resources", resources}};
    if (!names.is_null()) rule["resourceNames"] = names;
    return rule;
  }
  static Json Subject(const std::string& kind, const std::string& name) {
    return {{"kind", kind}, {"name", name}};
  }
  static std::string In(const std::string& name_space, const std::string& plural) {
    return kRbac + (name_space.empty() ? "" : "namespaces/" + name_space + "/") + plural;
  }

  // An empty namespace makes the cluster's.
  void MakeRole(const std::string& name_space, const std::string& name, const Json& rules) {
    Must(201, "POST", In(name_space, name_space.empty() ? "clusterroles" : "roles"),
         {{"metadata", {{"name", name}}}, {"rules", rules}}, Admin());
  }
  static Json Binding(const std::string& name, const std::string& role_kind,
                      const std::string& role, const Json& subject) {
    return {{"metadata", {{"name", name}}},
            {"roleRef", {{"kind", role_kind}, {"name", role}}},
            {"subjects", Json::array({subject})}};
  }
  void Bind(const std::string& name_space, const std::string& name, const std::string& role_kind,
            const std::string& role, const Json& subject) {
    Must(201, "POST", In(name_space, name_space.empty() ? "clusterrolebindings" : "rolebindings"),
         Binding(name, role_kind, role, subject), Admin());
  }
  // What `user` may do in the whole cluster, or in a namespace.
  void Allow(const std::string& user, const std::string& name_space, const Json& rules) {
    const std::string name = "of-" + user;
    MakeRole(name_space, name, rules);
    Bind(name_space, name, name_space.empty() ? "ClusterRole" : "Role", name,
         Subject("User", user));
  }

  void MakeAccount(const Json& account, const std::string& name_space = "default") {
    Must(201, "POST", "/api/v1/namespaces/" + name_space + "/serviceaccounts", account, Admin());
  }
  // Why it is forbidden.
  std::string Refusal(const std::string& method, const std::string& target, const Json& body,
                      HeaderList who) {
    if (method == "PATCH") who.emplace_back("content-type", "application/merge-patch+json");
    return Must(403, method, target, body, who).value("message", "");
  }

  // The status of the answer to such a review.
  Json Review(const HeaderList& who, const Json& resource_attributes) {
    return Must(201, "POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
                {{"spec", {{"resourceAttributes", resource_attributes}}}}, who)["status"];
  }
};

}  // namespace pintle::server::kube::testing
