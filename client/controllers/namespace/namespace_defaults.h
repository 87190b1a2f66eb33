// NamespaceDefaults: the ServiceAccount "default" and the ConfigMap "kube-root-ca.crt" in each
// namespace.
//
// Pods name the one and mount the other without being told, and tools expect both. The ConfigMap
// holds whom to believe about API servers' certificates: what this process was given with
// --certificate-authority, or nothing. What somebody deletes or changes comes back. Source:
// kube-controller-manager's serviceaccount and root-ca-cert-publisher controllers.
#pragma once

#include <string>

#include "client/controllers/framework/controller.h"

namespace pintle::client::controllers {

class NamespaceDefaults final : public Controller {
 public:
  // `root_certificates`: PEM, or empty.
  NamespaceDefaults(Context context, std::string root_certificates);

 protected:
  Plan Sync(const std::string& key) override;  // a namespace's name

 private:
  const std::string root_certificates_;
  Informer& namespaces_;
  Informer& accounts_;
  Informer& bundles_;
};

}  // namespace pintle::client::controllers
