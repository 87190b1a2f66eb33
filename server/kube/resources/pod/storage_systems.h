// Volumes on storage that somebody else runs: what pods and persistent volumes check alike.
// Source: kube-apiserver, pkg/apis/core/validation. Pure; any thread.
#pragma once

#include <string>

#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

// Of gcePersistentDisk and awsElasticBlockStore.
void ValidatePartition(const Json& source, const std::string& field, FieldErrors& errors);
void ValidateIscsi(const Json& source, const std::string& field, FieldErrors& errors);
void ValidateFibreChannel(const Json& source, const std::string& field, FieldErrors& errors);
void ValidateFlocker(const Json& source, const std::string& field, FieldErrors& errors);
void ValidateFlexVolume(const Json& source, const std::string& field, FieldErrors& errors);
void ValidateAzureDisk(const Json& source, const std::string& field, FieldErrors& errors);
void ValidateStorageOs(const Json& source, const std::string& field, FieldErrors& errors);

// source[name] names a Secret, when it is there.
void ValidateSecretName(const Json& source, const char* name, const std::string& field,
                        FieldErrors& errors);

}  // namespace pintle::server::kube
