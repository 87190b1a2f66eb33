// What persistent volumes and the claims for them share: checks, and cells of their tables.
// Source: kube-apiserver 1.33, pkg/apis/core/validation and pkg/printers. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "object/model/kinds/resource.h"

namespace pintle::model {

// `when_empty` is said when there is no mode at all.
void ValidateAccessModes(const Json& modes, const std::string& field, std::string_view when_empty,
                         FieldErrors& errors);

// Of a StorageClass or a VolumeAttributesClass.
void ValidateProvisionerParameters(const Json& parameters, FieldErrors& errors);

std::string FormatAccessModes(const Json& modes);  // "RWO,RWX"
std::string StorageAmount(const Json& resources);  // "0" when there is none
std::string StorageClassOf(const Json& object);    // by its old annotation, too
std::string VolumePhase(const Json& object);       // "Terminating" while it is being deleted
std::string OrUnset(std::string text);

}  // namespace pintle::model
