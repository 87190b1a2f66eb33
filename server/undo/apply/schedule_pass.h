// SchedulePass: what the objects of earlier stages mean for a later one, within one pass over a
// plan. It has the rules of the order that docs/reference/undo.md describes. Pure.
#pragma once

#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "server/undo/apply/guards.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

// A webhook or an APIService whose backend is not ready, or a deletion.
inline bool IsLate(const PlannedObject& planned) {
  return planned.stage >= UndoStage::kLateApiService;
}

class SchedulePass {
 public:
  // Of an object that the pass has been through.
  struct Progress {
    bool has_advanced = false;  // in this pass
    bool may_succeed = false;   // it still needs a write, and waiting may help
    bool is_denied = false;     // at its last attempt
    bool is_awaited = false;    // as in ObjectTask
  };

  // The last pass no longer waits for what may yet succeed.
  SchedulePass(const ObjectPlan& plan, bool is_last) : plan_(plan), is_last_(is_last) {}

  // In the plan's order.
  void Add(const PlannedObject& planned, const Progress& progress);
  bool has_advanced() const { return has_advanced_; }

  // It is better to write the object in a later pass.
  bool ShouldDefer(const PlannedObject& planned) const;
  // FAILED_PRECONDITION: it cannot return without an object that is missing, or would do harm.
  absl::Status CheckPrerequisites(const PlannedObject& planned) const;

 private:
  // A Secret, a ConfigMap or a claim that has not been created.
  struct MissingData {
    const PlannedObject* planned;
    bool may_succeed;
  };
  using NeedsData = absl::FunctionRef<bool(const nlohmann::json& object, const MissingData& data)>;

  const PlannedObject* FindMissingData(const PlannedObject& planned, NeedsData needs) const;

  const ObjectPlan& plan_;
  const bool is_last_;
  bool has_advanced_ = false;
  bool has_open_work_ = false;   // an object that is not late may yet succeed
  bool has_unrestored_ = false;  // an object that should exist is not as it should be
  // These are by namespace. In the first two, "" stands for all namespaces.
  std::map<std::string_view, UndoStage> first_awaited_stage_;
  std::set<std::string_view> with_denied_policy_;
  std::map<std::string_view, std::vector<MissingData>> missing_data_;
  MissingGuards missing_guards_;
};

}  // namespace pintle::server::undo
