// Steps that all write handlers share.
#pragma once

#include <functional>

#include "kv/types.h"
#include "server/kube/handlers/call.h"
#include "server/kube/registry/plans.h"
#include "server/kube/storage/write_loop.h"

namespace pintle::server::kube {

// RunWrite for this call. Writes that take or give back addresses of Services go one after the
// other (turns.h). `done` as there.
void RunCallWrite(const CallPtr& call, WriteOptions options, Planner planner, Written done);

// The same, with a lease for kinds that expire and with none for the others. A lease that the store
// does not know (somebody revoked it) is forgotten, and the write is made with another one.
using MakePlanner = std::function<Planner(kv::LeaseId)>;
void WriteWithLease(const CallPtr& call, WriteOptions options, MakePlanner make_planner,
                    Written done);

PlanContext ContextOf(const Call& call, kv::LeaseId lease);
// Of what the server writes by itself.
PlanContext ContextOfServer(const FaceContext& face, const Resource& resource,
                            std::string name_space);

// Answers with the outcome: the object in the asked form, a Status as it is, or the refusal.
void SendWritten(Call& call, Result<WritePlan> outcome);

}  // namespace pintle::server::kube
