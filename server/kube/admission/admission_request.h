// AdmissionRequest: one attempt at a write, as plug-ins, policies and webhooks see it. Owner: the
// write pipeline. Thread: the exchange's.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/kube/admission/plan_context.h"
#include "server/kube/apiextensions/conversions.h"
#include "server/kube/storage/store_view.h"
#include "server/kube/storage/stored_form.h"
#include "server/kube/storage/write_plan.h"

namespace pintle::server::kube {

inline constexpr std::string_view kAdmissionGroup = "admissionregistration.k8s.io";

enum class Operation { kCreate, kUpdate, kDelete, kConnect };
std::string_view OperationName(Operation operation);  // "CREATE"

// After a webhook or policy has changed the object, the mutating phase runs a second time: all
// plug-ins, and the webhooks and policies with reinvocationPolicy IfNeeded that have missed a
// change.
class Reinvocation {
 public:
  // True at most once.
  bool BeginSecondPass();
  bool is_second_pass() const { return second_pass_; }

  // `mutator`: the address of a webhook or policy binding. `param`: which of a binding's.
  bool ShouldInvoke(const void* mutator, size_t param = 0) const;
  void NoteInvoked(const void* mutator, size_t param = 0) { seen_[{mutator, param}] = changes_; }
  void NoteChange() { ++changes_; }

 private:
  bool second_pass_ = false;
  int changes_ = 0;
  std::map<std::pair<const void*, size_t>, int> seen_;  // changes, by IfNeeded mutator
};

struct AdmissionRequest {
  const PlanContext& context;
  const StoreView& view;
  Operation operation = Operation::kCreate;
  // Of the type that the request carries: a Scale for the scale subresource.
  Json object = nullptr;      // null: a delete
  const Json* old = nullptr;  // null: a create or a connect

  WritePlan plan{};  // gets the guards of what a decision has read, and further writes
  std::vector<std::string> warnings{};
  Conversions conversions{};
  Reinvocation reinvocation{};
  std::vector<std::string> pod_security_verdicts{};  // for ApiMetrics::RecordPodSecurity

  // Read once a step has asked for them.
  StoredPair name_space{};
  Json namespace_object = nullptr;
  std::optional<std::vector<Stored>> limit_ranges{};
  Json account = nullptr;  // of a new pod (pod_accounts.cc)

  bool is_create() const { return operation == Operation::kCreate; }
  // That of the URL, or of the object that is created.
  std::string name() const;
};

// Fills in request.name_space; it stays false when there is none.
Result<Done> KnowNamespace(AdmissionRequest& request);
// The same for request.namespace_object.
Result<Done> DecodeNamespace(AdmissionRequest& request);

}  // namespace pintle::server::kube
