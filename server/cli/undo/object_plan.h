// ObjectPlan: what an undo will do with each object, and later how far it has come.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace pintle::server::cli {

// On an object from its creation until it has its owners and field managers, with its old UID.
inline constexpr char kUndoPending[] = "pintle.dev/undo-pending";
bool IsPendingUndoOf(const nlohmann::json& live, const nlohmann::json& past);

// kAdopt: it exists, and gets an owner back. kLeave: it is only named. kFail: it cannot return.
enum class UndoAction : uint8_t {
  kCreate,
  kFinish,
  kOverwrite,
  kAdopt,
  kKeep,
  kLeave,
  kFail,
  kSkip
};

// In the order of creation.
enum class UndoStage : uint8_t {
  kDefinition,
  kParameterNamespace,
  kParameter,
  kPolicy,
  kAdmission,  // bindings of policies, and webhooks that block nothing
  kNamespace,
  kClass,
  kLimit,
  kAccountOrRole,
  kRoleBinding,
  kVolume,
  kData,
  kOther,
  kCustomPolicy,
  kCustom,
  kReplicaSet,  // a paused Deployment would scale up the first one that it sees
  kWorkload,
  kLateApiService,  // the backends of these two are not ready
  kLateWebhook,
};

struct PlannedObject {
  nlohmann::json past;
  nlohmann::json wanted{};  // ForCreation
  nlohmann::json live{};    // null: it does not exist. With kCreate, it is still being deleted.
  UndoAction action = UndoAction::kCreate;  // kKeep once it is written
  UndoStage stage = UndoStage::kOther;
  std::string note{};
  bool is_unread = false;          // `live` is unknown
  bool needs_adoption = false;     // after it is overwritten
  bool expects_volume = false;     // a claim that returns with its data
  bool is_pinned = false;          // a claim that takes no other volume
  nlohmann::json final_status{};   // of a custom resource that looks finished
  nlohmann::json held_revision{};  // of a StatefulSet's pods below its partition
  std::string rebinding_advice{};  // for a claim, in case an empty one takes its name

  bool needs_write() const { return action < UndoAction::kKeep; }
  bool should_exist() const { return action <= UndoAction::kKeep; }
  // The object with its old UID is gone, or about to go.
  bool is_replaced() const;
  void AddNote(const std::string& text) { note += (note.empty() ? "" : "; ") + text; }
};

// Its storage is deleted after its claim, unless its reclaim policy becomes Retain.
struct EndangeredVolume {
  std::string claim;        // a label
  std::string policy;       // empty: the volume is unreadable
  bool is_planned = false;  // its claim returns, so undo saves it
};

class ObjectPlan {
 public:
  ObjectPlan() = default;
  ObjectPlan(ObjectPlan&&) = default;

  PlannedObject& Add(nlohmann::json past);

  // These find only objects that were given to Add. `kind`: a built-in one.
  const PlannedObject* OwnerOf(const nlohmann::json& reference) const;
  PlannedObject* Find(std::string_view kind, std::string_view name_space,
                      std::string_view name) const;
  // Its namespace and its CRD.
  std::vector<const PlannedObject*> ContainersOf(const nlohmann::json& object) const;

  // "Secret/db", with " in shop" if the plan spans namespaces.
  std::string Label(const nlohmann::json& object) const;
  std::string Table() const;

  std::list<PlannedObject> objects;  // in the order of creation
  // The live namespaces that are concerned, by name. Null: it is gone. Absent: it is unreadable.
  std::map<std::string, nlohmann::json, std::less<>> namespaces;
  bool spans_namespaces = false;
  std::map<std::string, EndangeredVolume> endangered_volumes;  // by name
  std::vector<std::string> warnings;

 private:
  using Index = std::map<std::string, PlannedObject*, std::less<>>;
  static PlannedObject* Lookup(const Index& index, std::string_view key);

  Index by_uid_;
  Index by_name_;
  Index definitions_;  // by group and kind
};

}  // namespace pintle::server::cli
