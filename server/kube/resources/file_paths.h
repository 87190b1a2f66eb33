// Paths and modes of files in volumes and containers. Pure; any thread.
#pragma once

#include <string>

#include "server/kube/document/json.h"
#include "server/kube/resources/error_list.h"

namespace pintle::server::kube {

void ValidateNoBacksteps(const std::string& path, const std::string& field, FieldErrors& errors);
// Relative, and without "..".
void ValidateDescendingPath(const std::string& path, const std::string& field, FieldErrors& errors);
// Of a file in a volume. Names that begin with ".." are the kubelet's.
void ValidateFilePath(const std::string& path, const std::string& field, FieldErrors& errors);
void ValidateFileMode(const Json& mode, const std::string& field, FieldErrors& errors);

}  // namespace pintle::server::kube
