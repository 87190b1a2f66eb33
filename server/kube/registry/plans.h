// Plans: what create, update and delete do to one object, for every resource, as pure functions of
// one view of the store. What differs between resources comes from their rows. The write pipeline
// (handlers/write/pipeline.cc) calls them between the phases of admission. Any thread.
#pragma once

#include <optional>

#include "server/kube/admission/admission_request.h"

namespace pintle::server::kube {

// One try of a write, on one view.
struct WriteAttempt : AdmissionRequest {
  WriteAttempt(const PlanContext& plan_context, const StoreView& read_view)
      : AdmissionRequest{plan_context, read_view} {}

  std::optional<Stored> stored;  // the object that the request names
  // It is in another version than writes are stored in, or was pruned or defaulted when it was
  // read.
  bool stored_is_outdated = false;
  // Set instead of `stored` for a value that cannot be decoded and is being deleted. An admission
  // rule blocks other writes, so it may also be replaced, and also if it cannot be decrypted.
  struct Unreadable {
    int64_t mod_revision = 0;
    StatusError error;
  };
  std::optional<Unreadable> unreadable;

  // kPlanned: the operation has filled in plan.txn itself, with a write that no quota counts.
  enum class Effect { kNone, kPut, kRemove, kPlanned };
  Effect effect = Effect::kNone;  // kPut stores plan.object
  std::string uncounted_quota;    // why PlanStore has failed, if it is set
  // plan.object has been given addresses, which PlanStore takes. If another write has got one of
  // them first, the attempt is lost.
  bool has_addresses = false, lost_addresses = false;
};

// Fills in `stored` or `unreadable`, in the version of the request. Its objects are frozen
// (document/members.h), so that a write parses only what it looks at.
Result<Done> ReadStored(WriteAttempt& attempt);
// 404, or why the object is unreadable.
Result<Done> RequireStored(const WriteAttempt& attempt);

// These set what the server decides, validate `object` and choose the effect. Inputs are decoded,
// defaulted and mutated already.
Result<Done> PrepareCreate(WriteAttempt& attempt, Json& object);
enum class UpdateKind { kPut, kPatch, kApply };
// metadata.managedFields is up to date (owners.h).
Result<Done> PrepareUpdate(WriteAttempt& attempt, Json& object, UpdateKind kind);

Result<Done> CheckPreconditions(const WriteAttempt& attempt, const DeleteOptions& options);
// Chooses the effect, and sets plan.object: the object marked as deleted, or the response.
void PlanDeletion(WriteAttempt& attempt, const DeleteOptions& options);

// Fills in the cluster IPs and node ports that a Service lacks. `old` null: create.
Result<Done> ChooseAddresses(WriteAttempt& attempt, Json& service, const Json* old);

// Adds the effect to plan.txn, with what it changes in quotas and allocated addresses.
// `newest` is at least as new as the attempt's.
Result<Done> PlanStore(WriteAttempt& attempt, const StoreView& newest);

}  // namespace pintle::server::kube
