// What PersistentVolumes share with claims and attachments. Pure; any thread.
#pragma once

#include "object/model/kinds/resource.h"

namespace pintle::model {

inline constexpr char kBetaStorageClass[] = "volume.beta.kubernetes.io/storage-class";
inline constexpr char kBetaStorageClassWarning[] =
    R"(deprecated since v1.8; use "storageClassName" attribute instead)";

// Returns the name of the source.
std::string ValidatePersistentSource(const Json& spec, const std::string& field,
                                     FieldErrors& errors);

}  // namespace pintle::model
