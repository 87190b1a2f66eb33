// Specifications of jobs: what Jobs and the templates of CronJobs share.
// Source: kube-apiserver 1.33, pkg/apis/batch. Pure; any thread.
#pragma once

#include <string>

#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

void SetJobSpecDefaults(Json& spec);
void ValidateJobSpec(const Json& spec, const std::string& field, FieldErrors& errors);

// Parts of it: job_policies.cc. `spec` is that of the job.
void ValidatePodFailurePolicy(const Json& spec, const std::string& field, FieldErrors& errors);
void ValidateSuccessPolicy(const Json& spec, const std::string& field, FieldErrors& errors);

}  // namespace pintle::server::kube
