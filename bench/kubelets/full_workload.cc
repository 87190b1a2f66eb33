// What the full workload adds to a Fleet: each app has a Secret and a ConfigMap, and some have a
// Service. Nodes watch those, request their pods' tokens and post Events, and pods use the tokens.
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "bench/kubelets/fleet.h"

namespace pintle::bench {
namespace {

std::string SlicesPath(int app) {
  return "/apis/discovery.k8s.io/v1/namespaces/" + NamespaceName(app) + "/endpointslices";
}

}  // namespace

absl::Status Fleet::SetUpFullWorkload() {
  for (Node& node : nodes_) {
    AddReflector(*node.client, {"/api/v1/services?", "service-list"});
    node.slice_reflector =
        AddReflector(*node.client, {"/apis/discovery.k8s.io/v1/endpointslices?", "slice-list"});
  }
  for (Pod& pod : pods_) {
    const std::string query = "?fieldSelector=metadata.name%3D" + AppName(pod.id.app) + "&";
    ApiClient& client = *NodeAt(pod.id.node).client;
    pod.config_reflectors = {
        AddReflector(client, {PathIn(pod.id.app, "secrets") + query, "config-list"}),
        AddReflector(client, {PathIn(pod.id.app, "configmaps") + query, "config-list"})};
  }
  PINTLE_ASSIGN_OR_RETURN(const auto none, MakeIdentity(options_.ca, options_.directory, "", ""));
  for (int i = 0; i < std::ssize(options_.servers); ++i) {
    anonymous_.push_back(&AddClient(i, none, "operator/v1"));
  }
  return absl::OkStatus();
}

// A node's one connection also carries the watches of its kube-proxy.
void Fleet::AddRoles(int /*index*/, Done done) {
  const auto create = [this](std::string_view resource, std::string object, Done next) {
    Write("role-create", absl::Now(), NextController(), "POST",
          "/apis/rbac.authorization.k8s.io/v1/" + std::string(resource), std::move(object),
          [next = std::move(next)](std::string_view) { next(); });
  };
  create("clusterroles", ClusterRoleObject("fleet:pods"), [] {});
  create("clusterrolebindings", ClusterRoleBindingObject("fleet:pods", "system:serviceaccounts"),
         [] {});
  create("clusterrolebindings", ClusterRoleBindingObject("system:node-proxier", "system:nodes"),
         std::move(done));
}

void Fleet::AddApp(int index, Done done) {
  const auto create = [this](std::string path, std::string object, Done next) {
    Write("app-create", absl::Now(), NextController(), "POST", std::move(path), std::move(object),
          [next = std::move(next)](std::string_view) { next(); });
  };
  if (index < services()) {
    create(PathIn(index, "services"), ServiceObject(index), [] {});
    create(SlicesPath(index), SliceObject(index, 0), [] {});
  }
  create(PathIn(index, "configmaps"), ConfigObject("ConfigMap", index), [] {});
  create(PathIn(index, "secrets"), ConfigObject("Secret", index), std::move(done));
}

// What a kubelet does between a new pod and its first status.
void Fleet::RunContainers(Pod& pod, Done done) {
  for (Reflector* reflector : pod.config_reflectors) {
    unauthorized_.erase(reflector);
    reflector->Start(nullptr);
  }
  RequestToken(pod, absl::Now(), [this, &pod, done = std::move(done)] {
    for (const char* reason : {"Pulled", "Created", "Started"}) PostEvent(pod, reason);
    done();
  });
}

void Fleet::PostEvent(const Pod& pod, std::string_view reason) {
  Write("event", absl::Now(), *NodeAt(pod.id.node).client, "POST", PathIn(pod.id.app, "events"),
        EventObject(pod.id, pod.uid, reason, ++sequence_), [](std::string_view) {});
}

void Fleet::RequestToken(Pod& pod, absl::Time due, Done done) {
  ++in_flight_;
  NodeAt(pod.id.node)
      .client->Call("POST", PathIn(pod.id.app, "serviceaccounts/default/token"),
                    TokenRequestObject(pod.id, pod.uid),
                    [this, &pod, due,
                     done = std::move(done)](const absl::StatusOr<std::string_view>& response) {
                      --in_flight_;
                      tally_.Record("token-request", absl::Now() - due, response.status());
                      pod.token = TokenOf(response.value_or(""));
                      done();
                    });
}

void Fleet::AddToken(int index, Done done) {
  RequestToken(pods_[static_cast<size_t>(index)], absl::Now(), std::move(done));
}

void Fleet::RenewToken(absl::Time due, Done done) {
  Pod* pod = TakeIdlePod(pods(), due, done);
  if (pod == nullptr) return;
  RequestToken(*pod, due, [pod, done = std::move(done)] {
    pod->busy = false;
    done();
  });
}

void Fleet::UseToken(absl::Time due, Done done) {
  Pod* pod = TakeIdlePod(token_users(), due, done);
  if (pod == nullptr) return;
  const Done release = [pod, done = std::move(done)] {
    pod->busy = false;
    done();
  };
  const auto use = [this, pod, release](absl::Time since) {
    if (pod->token.empty()) return release();
    ++in_flight_;
    anonymous_[static_cast<size_t>(pod->id.serial) % anonymous_.size()]->Call(
        "GET", PathIn(pod->id.app, "configmaps/" + AppName(pod->id.app)), "",
        [this, since, release](const absl::StatusOr<std::string_view>& response) {
          --in_flight_;
          tally_.Record("token-use", absl::Now() - since, response.status());
          release();
        },
        pod->token);
  };
  if (!pod->token.empty()) return use(due);
  RequestToken(*pod, due, [use] { use(absl::Now()); });  // the last request has failed
}

void Fleet::UpdateSlice(absl::Time due, Done done) {
  const int app = std::exchange(next_slice_, (next_slice_ + 1) % services());
  Write("slice-update", due, NextController(), "PUT", SlicesPath(app) + "/" + AppName(app),
        SliceObject(app, ++sequence_), [this, done = std::move(done)](std::string_view slice) {
          if (const int64_t version = ResourceVersionOf(slice); version != 0) {
            for (const Node& node : nodes_) node.slice_reflector->Expect(version);
          }
          done();
        });
}

}  // namespace pintle::bench
