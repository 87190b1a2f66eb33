// Pod specifications: what pods and the pod templates of workloads share.
// Source: kube-apiserver, pkg/apis/core (v1/defaults.go, validation). Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "object/model/kinds/resource.h"

namespace pintle::model {

inline constexpr const char* kMirrorAnnotation = "kubernetes.io/config.mirror";

// What a template's and a pod's spec have in common.
void SetPodSpecDefaults(Json& spec);
// Pods only: service links, requests out of limits, and what admission adds on a stock cluster
// (service account, the two tolerations for nodes that went away).
void SetPodOnlyDefaults(Json& spec);
// metadata and spec of owner.spec.template.
void SetPodTemplateDefaults(Json& owner_spec);

// "Guaranteed", "Burstable" or "BestEffort".
std::string QosClass(const Json& spec);

// The spec of a pod or a template, which is at `field`.
void ValidatePodSpec(const Json& holder, const std::string& field, bool is_template,
                     FieldErrors& errors);
// labels, annotations and spec at `field`.
void ValidatePodTemplate(const Json& pod_template, const std::string& field, FieldErrors& errors);
void ValidatePodStatusUpdate(const Json& pod, const Json& old, FieldErrors& errors);
void ValidatePodSpecUpdate(const Json& spec, const Json& old_spec, FieldErrors& errors);

// For a new pod. One with too many keys is left as it is, for validation to reject.
void MergeLabelKeys(Json& pod);  // label_keys.cc
void ValidateLabelKeyCount(const Json& spec, FieldErrors& errors);

Subresource EphemeralContainersSubresource();  // ephemeral_containers.cc
Subresource ResizeSubresource();               // pod_resize.cc

// Names and images joined by commas, for wide tables.
std::string ContainerNames(const Json& pod_spec);
std::string ContainerImages(const Json& pod_spec);

// For the check of an update: makes `allowed` agree with `spec` in its node affinity.
void AllowNodeAffinity(const Json& spec, Json& allowed);

}  // namespace pintle::model
