// The built-in admission plug-ins: what the server changes in an object before it is validated, and
// the rules of cluster and namespace that it must keep afterwards. Whatever a decision has read is
// guarded, so that it still holds when the write happens.
//
// One function a plug-in of kube-apiserver, in its order; the tables are in admission.cc. Pure; any
// thread.
#pragma once

#include "server/kube/admission/admission_request.h"

namespace pintle::server::kube {

// Before validation. May run twice (Reinvocation), so every step is idempotent.
Result<Done> RunMutatingPlugins(AdmissionRequest& request);
// After it.
Result<Done> RunValidatingPlugins(AdmissionRequest& request);

// No plug-in's: who asks for a certificate is written into a new CertificateSigningRequest,
// whatever it says itself. Nothing happens to other kinds.
void NameRequester(const PlanContext& context, Json& object);

}  // namespace pintle::server::kube
