// Plans: create, update and delete of one object as pure functions from a view of the store to a
// guarded transaction (write_loop.h), in the order of kube-apiserver.
//
// Inputs are decoded and defaulted already. The same plan serves every kind: what is particular
// comes from the row. Any thread; inputs are values.
#pragma once

#include <functional>
#include <string>

#include "absl/time/time.h"
#include "kv/read_view.h"
#include "server/kube/audit/audit.h"
#include "server/kube/meta/user.h"
#include "server/kube/openapi/schema.h"
#include "server/kube/request/write_options.h"
#include "server/kube/storage/stored_form.h"
#include "server/kube/storage/write_loop.h"

namespace pintle::server::kube {

class AdmissionPlugins;
class Authorizer;
class PolicySet;
class Registry;
class ServiceAddresses;

// What every plan of one request knows.
struct PlanContext {
  const Resource* resource = nullptr;
  const ServiceAddresses* addresses = nullptr;
  std::string name_space;
  absl::Time now;
  kv::LeaseId lease;  // for kinds with a ttl
  // Who owns what is written (owners.h).
  const Definition* definition = nullptr;
  std::string field_manager;
  std::string subresource;
  const Registry* registry = nullptr;  // for definitions of kinds, whose names must be free
  UserPtr user = nullptr;              // who asks; null: the server itself
  Authorizer* authorizer = nullptr;    // null: everybody may do everything
  const AdmissionPlugins* admission = nullptr;  // null: nothing is added and nothing is limited
  HookStage* hooks = nullptr;                   // null: no webhook wants to hear of it
  PolicySet* policies = nullptr;                // null: nobody looks at them
  bool dry_run = false;                         // as policies and webhooks are told
  AuditNotes* audit_notes = nullptr;            // null: there is no log
};

// metadata.managedFields is the caller's to fill in (owners.h).
Result<WritePlan> PlanCreate(const PlanContext& context, Json object, const kv::ReadView& view);

// Which part of the object an update may change.
enum class UpdateScope { kMain, kStatus, kFinalize };

struct UpdateInput {
  PlanContext context;
  UpdateScope scope = UpdateScope::kMain;
  const Subresource* subresource = nullptr;  // that has rules of its own; may be null
  std::string name;
  // The object as the client wants it, given the stored one (with its resourceVersion).
  std::function<Result<Json>(const Json& old)> change;
  bool is_patch = false;
  bool is_apply = false;  // `change` sets metadata.managedFields
  // The object to create where there is none yet; empty: 404.
  std::function<Result<Json>()> create;
};
Result<WritePlan> PlanUpdate(const UpdateInput& input, const kv::ReadView& view);

struct DeleteInput {
  PlanContext context;
  std::string name;
  DeleteOptions options;
};
Result<WritePlan> PlanDelete(const DeleteInput& input, const kv::ReadView& view);

// Used by plans of several files.
Result<WritePlan> PlanRemoval(const PlanContext& context, const Stored& stored, Json answer,
                              const kv::ReadView& view);

}  // namespace pintle::server::kube
