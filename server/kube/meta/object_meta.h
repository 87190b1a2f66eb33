// ObjectMeta: the life of metadata through creates and updates. Pure functions over objects; any
// thread. Checks of syntax (names, labels, owner references) are the rows' (kinds/validation.h,
// ValidateObjectMeta).
#pragma once

#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

// Sets what the server decides and drops what a client may not say: uid, creationTimestamp,
// generation, deletion fields, selfLink. A name is generated from generateName.
void PrepareMetaForCreate(const Resource& resource, Json& object, absl::Time now);

// The same for an update of `old`: keeps uid, creation and deletion fields, and the generation,
// bumped when the desired state changed and `counts_generation`: /status changes no desired state,
// whatever comes with it. `errors` gets what a client may not change.
void PrepareMetaForUpdate(const Resource& resource, Json& object, const Json& old,
                          bool counts_generation, FieldErrors& errors);

// Drops what is never kept: selfLink, clusterName, and lists and maps that are empty.
void DropUnkeptMeta(Json& object);

bool IsBeingDeleted(const Json& object);
int64_t GracePeriod(const Json& object);  // deletionGracePeriodSeconds, or 0
// No finalizer of any sort is left, and no grace: an object being deleted may now go.
bool NothingHoldsIt(const Json& object);
void MarkDeleted(Json& object, absl::Time when, int64_t grace_seconds);

// status.conditions: the one of that type, set as it is to be; its time changes with its status
// only.
void SetCondition(Json& object, const std::string& type, bool holds, const std::string& reason,
                  const std::string& message, absl::Time now);

// managedFields out of metadata and back again. Comparing and copying goes without it meanwhile.
Json TakeOwners(Json& object);
void PutOwners(Json& object, Json owners);

std::string Name(const Json& object);
std::string Uid(const Json& object);

}  // namespace pintle::server::kube
