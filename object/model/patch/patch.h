// Patches: a document that says how to change another. Pure functions; any thread.
#pragma once

#include <string_view>

#include "object/model/kinds/resource.h"
#include "object/model/kinds/status_error.h"
#include "object/model/schema/schema.h"

namespace pintle::model {

enum class PatchType { kJson, kMerge, kStrategicMerge, kApply };

inline constexpr size_t kMaxJsonPatchOperations = 10'000;

// By Content-Type; 415 for anything else.
Result<PatchType> FindPatchType(std::string_view content_type);

// `document` changed by `patch`, already parsed; not for kApply (apply.h). `definition` is the
// document's; only kStrategicMerge needs one. Errors have upstream's codes: 400 for what is no
// patch, and 422 or 500 for what does not fit the document.
Result<Json> ApplyPatch(PatchType type, Json document, const Json& patch,
                        const Definition* definition);

// RFC 6902 (json_patch.cc). Copies may add 3 MiB in all, and the result respects kMaxJsonDepth.
Result<Json> ApplyJsonPatch(Json document, const Json& patch,
                            const Definition* definition = nullptr);
// The same for admission, whose errors give the reason. FAILED_PRECONDITION: a "test" does not
// hold. After an error, `document` may only be destroyed.
absl::Status RunJsonPatch(Json& document, const Json& patch);
bool IsJsonPatch(const Json& patch);

// At any depth, also from the objects in lists.
void RemoveNullMembers(Json& value);
// Go always writes a struct that is no pointer, so upstream's patches find {} where a stored object
// may have nothing. Adds that to `object`, if `field` is such a member of it. `field` may be null.
void AddEmbeddedStruct(Json& object, const Field* field);

// 422, without details, as in kube-apiserver.
StatusError PatchRejected();
// 413, for a patch that would take too much work.
StatusError PatchTooLarge(std::string_view why);

// Strategic merge (strategic_merge.cc): apimachinery's strategicpatch, directives included.
Result<Json> StrategicMerge(Json document, const Json& patch, const Definition* definition);

}  // namespace pintle::model
