// Who may reach the Kubernetes API from where: decided by the configuration alone, before anything
// is opened. Pure.
#pragma once

#include "absl/status/status.h"
#include "server/process/config/config.h"

namespace pintle::server {

bool IsLoopback(const Url& url);

// By a keyring alone: no setting asks for it.
bool HasImpliedApi(const Config& config);

// Whether anything says who the API's users are.
bool HasAuthenticationMethod(const Config& config);

// Anywhere in --api-authorization-mode.
bool HasAlwaysAllowMode(const ApiConfig& api);

// Whether the API authenticates requests: it has a method, or its settings demand credentials.
// Without that it serves everybody.
bool KnowsUsers(const Config& config);

// An API that knows no users has only the etcd port's client authentication, on its https URLs.
bool ApiNeedsEtcdCertificate(const Config& config);

// For a program without the API. FAILED_PRECONDITION, with the setting's name: one asks for the API
// or configures it.
absl::Status CheckNoApiSettings(const Config& config);

// FAILED_PRECONDITION: it would be open to who must not reach it; one line that says what to do.
absl::Status CheckApiUrls(const Config& config);

}  // namespace pintle::server
