// What Deployment, ReplicaSet, DaemonSet and StatefulSet share.
// Source: kube-apiserver, pkg/apis/apps/validation and pkg/printers. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

// spec.selector: not empty ("empty selector is invalid for <owner>"); unchanged
// when `old` is given.
void ValidateOwnerSelector(const Json& object, const Json* old, std::string_view owner,
                           FieldErrors& errors);
// None of `parts` is above .status.replicas.
void ValidateStatusCounts(const Json& object, std::initializer_list<const char*> parts,
                          FieldErrors& errors);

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

}  // namespace pintle::server::kube
