// A Service's network fields: defaults, checks, and what an update carries over from before.
// Source: kube-apiserver 1.33: pkg/apis/core/v1/defaults.go, pkg/apis/core/validation,
// pkg/registry/core/service. Addresses, node ports and IP families themselves are given out by the
// machinery (server/kube/allocator/service_addresses.h). Pure; any thread.
#pragma once

#include <string>

#include "object/model/kinds/resource.h"

namespace pintle::model {

std::string ServiceType(const Json& service);
std::string ServiceClusterIp(const Json& service);
bool IsHeadless(const Json& service);
bool NeedsClusterIp(const Json& service);
bool NeedsNodePorts(const Json& service);
bool NeedsHealthCheckPort(const Json& service);
// From outside of the cluster: load balancers, node ports, external addresses.
bool IsExternallyAccessible(const Json& service);

void SetServiceDefaults(Json& service);
// From clusterIP. This is no default: the writer does not become its manager.
void FillClusterIps(Json& service);
void CarryOverServiceNetwork(Json& service, const Json& old);
// The part of validation that allocation depends on: cluster IPs, families and their policy.
void ValidateServiceIpFields(const Json& service, const Json* old, FieldErrors& errors);
void ValidateService(const Json& service, const Json* old, FieldErrors& errors);
void WarnOfService(const Json& service, const Json* old, Warnings& warnings);

}  // namespace pintle::model
