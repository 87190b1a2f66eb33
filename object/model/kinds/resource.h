// Resource: one row of the façade's table. A new kind is a row and a file here, never a new code
// path.
//
// server/kube's machinery (request → verb → store → answer) is the same for every kind and reads
// everything that is particular about one from this struct. Functions are pure: object in, changes
// or field errors out; they see no store, no clock but what is passed in. Owner: the table lives
// for the whole process, immutable. Threads: any. Objects are Json in the versioned
// external form ("apps/v1" etc.), with kind and apiVersion set.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "object/model/document/field_label.h"
#include "object/model/document/json.h"
#include "object/model/kinds/error_list.h"
#include "object/names.h"

namespace pintle::model {

struct Column {
  std::string name;    // "Ready"
  std::string type;    // "string", "integer", "date" …
  std::string format;  // "name" for the first column, else empty
  std::string description;
  int priority = 0;  // 1: only with -o wide
};

// The fields that an update may change.
enum class UpdateScope {
  kMain,      // all but the status, where the resource has a status subresource
  kStatus,    // the status and the metadata
  kFinalize,  // the spec and the metadata
  kPart,      // what Subresource::keep lets through; Subresource::validate replaces the resource's
};

// Selects the code that serves a subresource (routes.cc). Admission plug-ins match on it, too.
enum class SubresourceHandler {
  kNone,  // the main resource
  kStatus,
  kApproval,
  kFinalize,
  kScale,
  kBinding,
  kEviction,
  kToken,
  kLog,
  kExec,
  kAttach,
  kPortForward,
  kProxy,
  kEphemeralContainers,
  kResize,
};

// Opens a stream into a container.
constexpr bool IsPodStream(SubresourceHandler handler) {
  using enum SubresourceHandler;
  return handler == kExec || handler == kAttach || handler == kPortForward;
}
// The response comes from a kubelet or a pod.
constexpr bool IsRelayed(SubresourceHandler handler) {
  using enum SubresourceHandler;
  return IsPodStream(handler) || handler == kLog || handler == kProxy;
}

// Adds the warnings about a write that has passed validation (warnings.h). `old` is null on create.
using Warnings = std::vector<std::string>;
using Warn = std::function<void(const Json& object, const Json* old, Warnings& warnings)>;

struct Subresource {
  std::string name;  // "status", "approval", "scale", "binding", "finalize"
  std::string group, version,
      kind;  // of what is exchanged when it differs from the resource itself; else empty
  std::vector<std::string> verbs;  // sorted
  SubresourceHandler handler = SubresourceHandler::kNone;
  UpdateScope scope = UpdateScope::kMain;
  std::vector<const char*> fixed_metadata{};  // fields of the metadata that are outside the scope
  // Rules beyond the scope; may be empty. `keep` restores or sets what the client may not choose
  // there, `validate` rejects what may not be said there.
  std::function<void(Json& object, const Json& old, absl::Time now)> keep{};
  std::function<void(const Json& object, const Json& old, FieldErrors& errors)> validate{};
  Warn warn{};  // replaces the resource's, unless the scope is kMain; may be null
};

// Who acts on objects of a kind in an upstream cluster.
enum class Reconciler { kApiServer, kControllerManager /* or the scheduler */, kAddOn };

class CustomShape;  // structural/custom_shape.h
struct CustomDefinition;

// How /scale reads and writes an object; without functions: spec.replicas, status.replicas and
// spec.selector.
struct ScalePaths {
  std::function<Json(const Json& object)> wanted;   // a number, or null
  std::function<Json(const Json& object)> present;  // likewise
  std::function<std::string(const Json& object)> selector;
  std::function<void(Json& object, int64_t replicas)> set;
};

struct Resource {
  std::string group;    // "" for core
  std::string version;  // "v1"
  std::string plural;   // "pods"
  std::string singular;
  std::string kind;       // "Pod"
  std::string list_kind;  // empty: "PodList"
  std::vector<std::string> short_names;
  std::vector<std::string> categories;
  bool namespaced = true;
  std::vector<std::string> verbs;  // sorted, as discovery shows them
  std::vector<Subresource> subresources;

  std::string storage_prefix;  // kube-apiserver's own: "/registry/pods",
                               // "/registry/services/specs", "/registry/minions"
  std::string definition;      // OpenAPI definition: "io.k8s.api.core.v1.Pod"
  // Further versions of a kind are rows of their own over the same objects: the apiVersion of the
  // row that says how they are stored; empty: this one. The functions turn what the two forms do
  // not share; none: apiVersion is all.
  std::string stored_api_version;
  // Of custom resources whose versions a webhook turns into each other: spec.conversion.webhook.
  std::shared_ptr<const Json> converter;
  std::function<void(Json& object)> from_stored;
  std::function<void(Json& object)> to_stored;
  NameRule name_rule = NameRule::kDns1123Subdomain;
  // Of custom resources: their shape, for which the built-in schema has no definition.
  std::shared_ptr<const CustomShape> shape;
  std::shared_ptr<const CustomDefinition> crd;
  std::string deprecation;  // said with every answer, when the version is deprecated
  ScalePaths scale;

  bool has_status = false;      // .status is ignored by the main resource and written by /status
  bool has_generation = false;  // metadata.generation is kept, bumped when .spec changes
  // Part of the metadata that counts, too: "annotations" of Deployments, "labels" of
  // EndpointSlices.
  std::string generation_counts;
  bool graceful_deletion = false;    // Pod
  bool answers_deleted = false;      // DELETE answers the object also when it is gone, not a Status
  bool orphans_dependents = false;   // DELETE that does not say what becomes of them leaves them
  bool has_dependents = true;        // false: DELETE ignores the propagation policy
  bool unconditional_update = true;  // PUT without resourceVersion overwrites (not Lease)
  bool create_on_update = false;     // PUT of an absent object creates it
  // What is stored, but not acted on here, in a sentence; a create answers with it as a warning.
  std::string unobeyed;
  Reconciler reconciler = Reconciler::kAddOn;  // of such a kind
  bool expires = false;                        // stored with a lease of KubeOptions::event_ttl

  // The last step of decoding a client's object, for annotations that hold a field of an earlier
  // version. An error is reported like a field of the wrong type. May be null.
  absl::Status (*decode_annotations)(Json& object) = nullptr;
  // Fills in what the user left out. Called on create, update and patch, after decoding.
  std::function<void(Json& object)> set_defaults = [](Json&) {};
  // In its place for a write of the status that leaves the spec alone; may be null.
  std::function<void(Json& object)> set_status_defaults;
  // After set_defaults, for an object that an older kube-apiserver stored; may be null.
  std::function<void(Json& object)> default_on_read;
  // Create only: drops or sets what a client may not choose (initial status, spec.finalizers of a
  // Namespace, …).
  std::function<void(Json& object, absl::Time now)> prepare_for_create = [](Json&, absl::Time) {};
  // Update of the main resource: carries over what it may not change (beyond status and
  // metadata, which the machinery handles).
  std::function<void(Json& object, const Json& old)> prepare_for_update = [](Json&, const Json&) {};
  // After that, for times that the server sets; may be null.
  std::function<void(Json& object, const Json& old, absl::Time now)> date_update;
  // `old` is null on create.
  std::function<void(const Json& object, const Json* old, FieldErrors& errors)> validate =
      [](const Json&, const Json*, FieldErrors&) {};
  // For a create, and an update of the main resource. A built-in kind without one gets the schema's
  // warnings; one that has it calls AddFieldWarnings (rule_walker.h) where they apply.
  Warn warn;

  // For a kind that is not stored, but is another way to a subresource (bindings).
  SubresourceHandler handler = SubresourceHandler::kNone;
  // A question that POST answers; nothing is stored.
  bool is_review = false;
  // Kinds whose objects are made for each answer and never stored; their verbs are get and list.
  std::function<std::vector<Json>()> make_all;

  // Server-side printing. `row` gives one cell per column, and reads no clock (cells.h).
  std::vector<Column> columns;
  std::function<std::vector<Json>(const Json& object)> row;
  // The dotted paths that `row` reads, so that a large table parses no others. Empty: any.
  std::vector<std::string_view> row_reads;

  // Field selector paths beyond metadata.name and metadata.namespace, and how to read them.
  std::vector<FieldLabel> field_labels;

  const Subresource* FindSubresource(std::string_view name) const;
  std::string ListKind() const { return list_kind.empty() ? kind + "List" : list_kind; }
  std::string group_version() const { return group.empty() ? version : group + "/" + version; }
  // "pods", "deployments.apps": how messages name the resource.
  std::string qualified() const { return group.empty() ? plural : plural + "." + group; }
};

// All of them, in discovery order.
std::span<const Resource> AllResources();
const Resource* FindResource(std::string_view group, std::string_view version,
                             std::string_view plural);
const Resource* FindResourceByKind(std::string_view group, std::string_view version,
                                   std::string_view kind);

}  // namespace pintle::model
