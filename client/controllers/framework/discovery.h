// Discovery: which collections the API server has, and which verbs each allows. Asked for afresh
// each time.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/kube_client.h"

namespace pintle::client::controllers {

struct ApiResource {
  ResourceType type;
  std::vector<std::string> verbs;

  bool Allows(std::string_view verb) const {
    for (const std::string& known : verbs) {
      if (known == verb) return true;
    }
    return false;
  }
};

// Each resource once, in the most preferred version that serves it; subresources left out. Takes
// two requests, however many groups there are (aggregated discovery). `failure` names the groups
// that could not be read and why: the result is then what there is, and must not be taken for
// everything.
using DiscoveryDone = std::function<void(std::string failure, std::vector<ApiResource> resources)>;
void Discover(KubeClient& client, DiscoveryDone done);
// Whether `type` may be missing from the result only because of that failure.
bool MayHide(const std::string& failure, const ResourceType& type);

}  // namespace pintle::client::controllers
