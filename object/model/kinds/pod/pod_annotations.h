// Annotations that act like fields of a pod's spec. `pod` may be a template, except in an update.
// `prefix` is its path with a final dot, and empty for a Pod. Pure; any thread.
#pragma once

#include <string>

#include "object/model/kinds/resource.h"

namespace pintle::model {

// Old kubelets ran the init containers in these, which no admission plugin sees.
void DropInitContainerAnnotations(Json& pod);
// For a new pod: the field has replaced the annotation.
void CopyAppArmorAnnotations(Json& pod);

// `field`: the path of the annotations.
void ValidatePodAnnotations(const Json& pod, const std::string& field, FieldErrors& errors);
// A seccomp or AppArmor annotation must agree with its field.
void ValidateAnnotatedProfiles(const Json& pod, const std::string& prefix, FieldErrors& errors);
void ValidatePodAnnotationsUpdate(const Json& pod, const Json& old, FieldErrors& errors);

void WarnOfIgnoredAnnotations(const Json& pod, const std::string& prefix, Warnings& warnings);
// Must precede CopyAppArmorAnnotations.
void WarnOfAppArmorAnnotations(const Json& pod, const std::string& prefix, Warnings& warnings);

}  // namespace pintle::model
