// Paths and modes of files in volumes and containers. Pure; any thread.
#pragma once

#include <string>

#include "object/model/document/json.h"
#include "object/model/kinds/error_list.h"

namespace pintle::model {

void ValidateNoBacksteps(const std::string& path, const std::string& field, FieldErrors& errors);
// Relative, and without "..".
void ValidateDescendingPath(const std::string& path, const std::string& field, FieldErrors& errors);
// Of a file in a volume. Names that begin with ".." are the kubelet's.
void ValidateFilePath(const std::string& path, const std::string& field, FieldErrors& errors);
void ValidateFileMode(const Json& mode, const std::string& field, FieldErrors& errors);

}  // namespace pintle::model
