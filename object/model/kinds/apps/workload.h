// What Deployment, ReplicaSet, DaemonSet and StatefulSet share.
// Source: kube-apiserver, pkg/apis/apps/validation and pkg/printers. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "object/model/kinds/resource.h"

namespace pintle::model {

// spec.selector: not empty ("empty selector is invalid for <owner>"), matches the template, and is
// unchanged when `old` is given. False: it is new and malformed, so upstream skips the template.
bool ValidateOwnerSelector(const Json& object, const Json* old, std::string_view owner,
                           FieldErrors& errors);
// False: the selector is malformed, and was not compared with the labels of spec.template.
bool ValidateSelectsTemplate(const Json& selector, const Json& object, FieldErrors& errors);
// The pods of spec.template are always restarted, and have no deadline. `owner`: "ReplicaSet".
void ValidateLongRunning(const Json& object, std::string_view owner, FieldErrors& errors);
// The same, and the template is valid.
void ValidateOwnedTemplate(const Json& object, std::string_view owner, FieldErrors& errors);
void ValidateCollisionCount(const Json& object, const Json& old, FieldErrors& errors);
// About the name and spec.template.
void WarnOfWorkload(const Json& object, const Json* old, Warnings& warnings);
// None of `parts` is above .status.replicas.
void ValidateStatusCounts(const Json& object, std::initializer_list<const char*> parts,
                          FieldErrors& errors);

// If the object has that annotation, rewrites it as an integer without a plus sign or leading
// zeros.
absl::Status DecodeIntegerAnnotation(Json& object, const char* name);

// 0, "0%", and whatever is no number.
bool IsZeroCount(const Json& count_or_percent);

// The same of those that have replicas and nothing else: ReplicaSets and ReplicationControllers.
void ValidateReplicaCounts(const Json& object, FieldErrors& errors);
// Their columns; `selector` prints spec.selector.
void PrintReplicas(Resource& row, std::string (*selector)(const Json&));

Column ContainersColumn();
Column ImagesColumn();
Column SelectorColumn();
// Containers, images and selector of spec.template and spec.selector, appended to a row.
void AppendTemplateCells(const Json& object, bool with_selector, std::vector<Json>& cells);

}  // namespace pintle::model
