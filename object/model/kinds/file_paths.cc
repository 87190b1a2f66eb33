#include "object/model/kinds/file_paths.h"

#include "absl/strings/str_split.h"
#include "object/model/kinds/field_error.h"

namespace pintle::model {

void ValidateNoBacksteps(const std::string& path, const std::string& field, FieldErrors& errors) {
  for (const absl::string_view part : absl::StrSplit(path, '/')) {
    if (part == "..") return AddInvalid(errors, field, path, "must not contain '..'");
  }
}

void ValidateDescendingPath(const std::string& path, const std::string& field,
                            FieldErrors& errors) {
  if (path.starts_with('/')) AddInvalid(errors, field, path, "must be a relative path");
  ValidateNoBacksteps(path, field, errors);
}

void ValidateFilePath(const std::string& path, const std::string& field, FieldErrors& errors) {
  if (path.empty()) AddRequired(errors, field);
  ValidateDescendingPath(path, field, errors);
  if (path.starts_with("..") && !path.starts_with("../"))
    AddInvalid(errors, field, path, "must not start with '..'");
}

void ValidateFileMode(const Json& mode, const std::string& field, FieldErrors& errors) {
  if (mode.is_number() && (mode < 0 || mode > 0777))
    AddInvalid(errors, field, mode, "must be a number between 0 and 0777 (octal), both inclusive");
}

}  // namespace pintle::model
