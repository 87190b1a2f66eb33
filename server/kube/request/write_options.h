// Options of writes: the query parameters of create, update, patch and delete, and DeleteOptions as
// a body. Pure functions; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/kube/meta/status_error.h"
#include "server/kube/openapi/schema.h"
#include "server/kube/request/request.h"

namespace pintle::server::kube {

enum class FieldValidation { kIgnore, kWarn, kStrict };

struct CommonWriteOptions {
  bool dry_run = false;
  std::string field_manager;  // as given, which an apply must do
  FieldValidation field_validation = FieldValidation::kWarn;
  bool force = false;  // apply patches only
};

// `kind` names the options in errors: "CreateOptions", "UpdateOptions", "PatchOptions".
Result<CommonWriteOptions> ParseWriteOptions(std::string_view kind, const QueryParameters& query);

void ValidateFieldManager(std::string_view manager, const std::string& field, FieldErrors& errors);

enum class Propagation { kUnspecified, kOrphan, kBackground, kForeground };

struct DeleteOptions {
  bool dry_run = false;
  std::optional<int64_t> grace_period_seconds;
  Propagation propagation = Propagation::kUnspecified;
  std::string uid_precondition;
  std::string resource_version_precondition;
};

// From what a body holds, or a part of one.
Result<DeleteOptions> DeleteOptionsOf(Json body, const Schema& schema);
// The body counts when there is one, else the query.
Result<DeleteOptions> ParseDeleteOptions(const net::HttpRequest& request,
                                         const QueryParameters& query, const Schema& schema);

}  // namespace pintle::server::kube
