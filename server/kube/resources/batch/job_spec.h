// Specifications of jobs: what Jobs and the templates of CronJobs share.
// Source: kube-apiserver 1.33, pkg/apis/batch. Pure; any thread.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

void SetJobSpecDefaults(Json& spec);
void ValidateJobSpec(const Json& spec, const std::string& field, FieldErrors& errors);

// Parts of it: job_policies.cc. `spec` is that of the job.
void ValidatePodFailurePolicy(const Json& spec, const std::string& field, FieldErrors& errors);
void ValidateSuccessPolicy(const Json& spec, const std::string& field, FieldErrors& errors);
// How many indexes "1,3-5" has; an error unless they increase and are below `completions`.
absl::StatusOr<int64_t> CountIndexes(const std::string& text, int64_t completions);

void ValidateJobStatusUpdate(const Json& job, const Json& old,
                             FieldErrors& errors);  // job_status.cc

}  // namespace pintle::server::kube
