// Change: the body of a PUT or of a PATCH of any type, decoded once and applied in each attempt.
// Immutable; any thread.
#pragma once

#include <string>
#include <vector>

#include "object/model/patch/patch.h"
#include "server/kube/handlers/write/apply.h"
#include "server/kube/registry/plans.h"

namespace pintle::server::kube {

struct Change {
  static Result<Change> Decode(Call& call);

  // For a PUT or a patch that is no apply: the object that the client wants, of the request's
  // BodyTypeOf, without defaults.
  Result<Json> Of(const RequestInfo& info, const Json& old,
                  std::vector<std::string>& warnings) const;

  UpdateKind kind = UpdateKind::kPut;
  PatchType patch_type = PatchType::kMerge;
  Json document;                 // the object, or the patch
  StrictProblems problems;       // of the patch itself
  AppliedConfiguration applied;  // instead, of an apply
};

}  // namespace pintle::server::kube
