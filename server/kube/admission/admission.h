// Admission: what the server changes in an object before it is checked, and the rules of cluster
// and namespace that it must keep afterwards. Part of the plans (plans.h): whatever a decision read
// is guarded, so that it still holds when the write happens.
//
// One function a plug-in of kube-apiserver, in its order; the tables are in admission.cc. Pure; any
// thread.
#pragma once

#include <optional>
#include <vector>

#include "kv/read_view.h"
#include "server/kube/registry/plans.h"

namespace pintle::server::kube {

struct AdmissionRequest {
  const PlanContext& context;
  const kv::ReadView& view;
  WritePlan& plan;  // gets guards, warnings and further writes
  UpdateScope scope = UpdateScope::kMain;
  const Json* old = nullptr;  // null: a create
  // The stored namespace, and its limit ranges, once a step has asked for them (steps.h).
  kv::EncodedKeyValue name_space{};
  std::optional<std::vector<Stored>> limit_ranges{};
  Json account = nullptr;  // of a new pod (pod_accounts.cc)

  bool is_create() const { return old == nullptr; }
};

// Before validation.
Result<Done> ChangeByAdmission(AdmissionRequest& request, Json& object);
// After it.
Result<Done> CheckByAdmission(AdmissionRequest& request, const Json& object);

// No plug-in's: who asks for a certificate is written into a new CertificateSigningRequest,
// whatever it says itself. Nothing happens to other kinds.
void NameRequester(const PlanContext& context, Json& object);

}  // namespace pintle::server::kube
