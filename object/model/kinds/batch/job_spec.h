// Specifications of jobs: what Jobs and the templates of CronJobs share.
// Source: kube-apiserver 1.33, pkg/apis/batch. Pure; any thread.
#pragma once

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "object/model/kinds/resource.h"

namespace pintle::model {

void SetJobSpecDefaults(Json& spec);
void ValidateJobSpec(const Json& spec, const std::string& field, FieldErrors& errors);

// `object`: a Job or a CronJob, whose JobSpec is `spec`.
void WarnOfJob(const Json& object, const Json* old, const Json& spec, const std::string& field,
               Warnings& warnings);
// Parts of it: job_policies.cc. `spec` is that of the job.
void ValidatePodFailurePolicy(const Json& spec, const std::string& field, FieldErrors& errors);
void ValidateSuccessPolicy(const Json& spec, const std::string& field, FieldErrors& errors);
// The intervals of "1,3-5", as last → first; an error unless they increase and are below
// `completions`.
using IndexIntervals = std::map<int64_t, int64_t>;
absl::StatusOr<IndexIntervals> ParseIndexes(const std::string& text, int64_t completions);

void ValidateJobStatusUpdate(const Json& job, const Json& old,
                             FieldErrors& errors);  // job_status.cc

}  // namespace pintle::model
