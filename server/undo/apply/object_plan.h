// ObjectPlan: what an undo will do with each object, and later how far it has come.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "server/undo/apply/undo_row.h"
#include "server/undo/plan/packed_object.h"
#include "server/undo/plan/volume_storage.h"

namespace pintle::server::undo {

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
  kDeletion,
};

// Its action is kKeep once it is written, and kSkip once it is deleted.
struct PlannedObject : UndoRow {
  PackedObject past{};
  PackedObject last{};        // its last known version
  PackedObject basis{};       // as in UndoChoice
  PackedObject definition{};  // its CRD, for the keys of its lists
  bool may_create = true;
  nlohmann::json adjustments{};  // a merge patch for Wanted()
  // Null: it does not exist. With kCreate, it is still being deleted. For most kinds it is only an
  // outline, except while it is being decided on or written.
  nlohmann::json live{};
  UndoStage stage = UndoStage::kOther;
  int depth = 0;            // the length of its longest chain of planned owners
  bool is_unread = false;   // `live` is unknown
  bool is_skipped = false;  // no undo creates it, as WhySkipped says
  // The archive will record that undo has created it, so it need not be marked for a later run.
  bool is_author_recorded = false;
  bool is_unchanged = false;      // it existed as wanted
  bool needs_adoption = false;    // after it is overwritten
  bool has_replica_sets = false;  // a paused Deployment
  bool expects_volume = false;    // a claim that returns with its data
  bool is_pinned = false;         // a claim that takes no other volume
  nlohmann::json final_status{};  // of a custom resource that looks finished
  std::string restored_uid{};     // of the object that an earlier undo has created in its place
  PackedObject held_revision{};   // of a StatefulSet's pods below its partition

  const nlohmann::json& outline() const { return past.outline(); }
  // ForCreation, with the adjustments.
  nlohmann::json Wanted() const { return WantedFrom(past.Unpack()); }
  nlohmann::json WantedFrom(nlohmann::json unpacked) const;
  bool should_exist() const { return action <= UndoAction::kKeep && action != UndoAction::kDelete; }
  // The object with its old UID is gone, or about to go.
  bool is_replaced() const;
};

// Its storage is deleted after its claim, unless its reclaim policy becomes Retain.
struct EndangeredVolume {
  std::string claim;        // a label
  std::string policy;       // empty: the volume is unreadable
  bool is_planned = false;  // its claim returns, so undo saves it
};

class ObjectPlan {
 public:
  explicit ObjectPlan(const UndoRequest& undo_request) : request(undo_request) {}
  ObjectPlan(const ObjectPlan&) = delete;

  PlannedObject& Add(PlannedObject planned);

  // These do not find what was to be left alone or deleted when it was added. `kind`: built-in.
  PlannedObject* OwnerOf(const nlohmann::json& reference) const;
  PlannedObject* Find(std::string_view kind, std::string_view name_space,
                      std::string_view name) const;
  // Its namespace and its CRD.
  std::vector<const PlannedObject*> ContainersOf(const nlohmann::json& object) const;

  VolumeStorage StorageOf(std::string_view volume) const;

  // "Secret/db", with " in shop" if the plan spans namespaces.
  std::string Label(const nlohmann::json& object) const;

  const UndoRequest& request;
  std::list<PlannedObject> objects;  // in the order of creation
  // What they may need, by name: the CRDs of their kinds, and the volumes of their claims.
  std::map<std::string, PackedObject> definitions;
  std::map<std::string, PackedObject> volumes;
  std::map<std::string, VolumeStorage> storage;  // of the volumes in the past, by name
  // The live namespaces that are concerned, by name. Null: it is gone. Absent: it is unreadable.
  std::map<std::string, nlohmann::json, std::less<>> namespaces;
  bool spans_namespaces = false;
  std::map<std::string, EndangeredVolume> endangered_volumes;  // by name
  std::string heading;
  std::vector<std::string> warnings;
  bool misses_changes = false;  // the selection may have more than the objects
  absl::Status unreadable;      // not OK: the undo fails, after it has restored the others

 private:
  using Index = std::map<std::string, PlannedObject*, std::less<>>;
  static PlannedObject* Lookup(const Index& index, std::string_view key);

  Index by_uid_;
  Index by_name_;
  Index by_defined_kind_;  // with its group
};

}  // namespace pintle::server::undo
