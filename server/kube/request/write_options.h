// Options of writes: the query parameters of create, update, patch and delete, and DeleteOptions as
// a body. Pure functions; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "net/http/http.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

struct RequestInfo;

enum class FieldValidation { kIgnore, kWarn, kStrict };
enum class Propagation { kUnspecified, kOrphan, kBackground, kForeground };

struct DeleteOptions {
  bool dry_run = false;
  std::optional<int64_t> grace_period_seconds;
  Propagation propagation = Propagation::kUnspecified;
  std::optional<std::string> uid_precondition, resource_version_precondition;
  bool ignores_read_error = false;  // ignoreStoreReadErrorWithClusterBreakingPotential
};

struct WriteOptions {
  bool dry_run = false;
  // The option, or else the User-Agent up to its first slash; "unknown" without either.
  std::string field_manager;
  FieldValidation field_validation = FieldValidation::kWarn;
  bool force = false;  // apply patches only
  DeleteOptions deletion;
  Json sent;  // the fields that the client set, for webhooks and policies; null: none
};

// By the verb. Of a delete, the body counts when there is one, else the query.
Result<WriteOptions> ParseWriteOptions(const RequestInfo& info, const net::HttpRequest& request);
// From a body, or a part of one. Unknown fields are removed from it.
Result<DeleteOptions> DeleteOptionsOf(Json& body);

void ValidateFieldManager(std::string_view manager, const std::string& field, FieldErrors& errors);

}  // namespace pintle::server::kube
