#include "object/model/kinds/apiserver/custom_versions.h"

#include <re2/re2.h>

#include <algorithm>
#include <optional>
#include <set>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/structural/field_path.h"
#include "object/model/kinds/structural/schema_keywords.h"
#include "object/model/kinds/structural/schema_validation.h"
#include "object/model/kinds/validation.h"
#include "object/model/kinds/warnings.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr size_t kMaxSelectableFields = 8;

const Json& SchemaOfVersion(const Json& version) {
  return At(version, {"schema", "openAPIV3Schema"});
}

bool VersionHasStatus(const Json& version) {
  return At(version, {"subresources"}).contains("status");
}

bool AllVersionsShare(const Json& versions, const char* field) {
  return std::ranges::all_of(
      versions, [&](const Json& each) { return At(each, {field}) == At(versions[0], {field}); });
}

// Calls `visit(version, path of its field)`. As upstream, a value that all versions share is
// visited once, under its path in v1beta1.
template <typename Visit>
void ForEachVersionWith(const Json& versions, const char* field, Visit visit) {
  const bool is_shared = AllVersionsShare(versions, field);
  for (size_t i = 0; i < versions.size() && (i == 0 || !is_shared); ++i) {
    if (!At(versions[i], {field}).empty())
      visit(versions[i], StrCat(is_shared ? "spec" : Indexed("spec.versions", i), ".", field));
  }
}

void ValidateSelectableFields(const Json& fields, const StructuralSchema& schema,
                              const std::string& at, FieldErrors& errors) {
  std::set<std::string> seen;
  for (size_t i = 0; i < fields.size(); ++i) {
    const std::string text = StringAt(fields[i], {"jsonPath"}), here = Indexed(at, i) + ".jsonPath";
    const absl::StatusOr<FieldPath> path = ResolveFieldPath(schema, text);
    if (text.empty()) {
      AddRequired(errors, here);
    } else if (!path.ok() || Contains(text, "[")) {
      AddInvalid(errors, here, text,
                 "is an invalid path: " + std::string(path.ok() ? "array notation is not allowed"
                                                                : path.status().message()));
    } else if (text.starts_with(".metadata.")) {
      AddInvalid(errors, here, text, "must not point to fields in metadata");
    } else if (const std::string_view type = path->schema->type_name();
               type != "string" && type != "boolean" && type != "integer") {
      AddInvalid(errors, here, text,
                 "must point to a field of type string, boolean or integer. Enum string fields and "
                 "strings with formats are allowed.");
    } else if (!seen.insert(text).second) {
      AddDuplicate(errors, here, text);
    }
  }
  if (seen.size() > kMaxSelectableFields) AddTooMany(errors, at, seen.size(), kMaxSelectableFields);
}

// With paths from the version's schema on, and with the withheld ones.
std::set<std::string> ErrorsOfStoredSchemas(const Json& versions) {
  std::set<std::string> texts;
  cel::CompileBudget budget;
  for (const Json& version : versions) {
    FieldErrors errors;
    ValidateStructuralSchema(SchemaOfVersion(version), VersionHasStatus(version),
                             ".openAPIV3Schema", budget, errors, &errors);
    for (const FieldError& error : errors) texts.insert(error.field + error.message);
  }
  return texts;
}

// The path of a schema changes with the other versions, so stored errors are excused here.
void ValidateSchemas(const Json& versions, const Json& old_versions, FieldErrors& errors) {
  const bool any_status = std::ranges::any_of(versions, VersionHasStatus);
  std::optional<std::set<std::string>> excused;
  cel::CompileBudget budget;
  ForEachVersionWith(versions, "schema", [&](const Json& version, const std::string& at) {
    const bool is_shared = at == "spec.schema",
               has_status = is_shared ? any_status : VersionHasStatus(version);
    // Compiling is slow.
    if (const auto index = static_cast<size_t>(&version - &versions[0]);
        index < old_versions.size() && VersionHasStatus(old_versions[index]) == has_status &&
        SchemaOfVersion(old_versions[index]) == SchemaOfVersion(version))
      return;
    FieldErrors found, withheld;
    ValidateStructuralSchema(SchemaOfVersion(version), has_status, ".openAPIV3Schema", budget,
                             found, &withheld);
    if (found.empty()) return;
    if (!excused) excused = ErrorsOfStoredSchemas(old_versions);
    if (!excused->empty()) found.Append(withheld);
    for (const FieldError& error : found) {
      if (found.full() || !excused->contains(error.field + error.message))
        errors.Add({error.type, (is_shared ? "spec.validation" : at) + error.field, error.message});
    }
  });
}

void ValidateDeprecation(const Json& version, const std::string& at, FieldErrors& errors) {
  const Json& warning = At(version, {"deprecationWarning"});
  if (!warning.is_string()) return;
  static const RE2& printable = *new RE2(R"([\pL\pM\pN\pP\pS ]*)");
  const auto& text = warning.get_ref<const std::string&>();
  const char* problem =
      At(version, {"deprecated"}) != true ? "can only be set for deprecated versions"
      : text.size() > 256                 ? "must be <= 256 characters long"
      : text.empty()                      ? "must not be an empty string"
      : !RE2::FullMatch(text, printable)  ? "must only contain printable UTF-8 characters"
                                          : nullptr;
  if (problem != nullptr) AddInvalid(errors, at + ".deprecationWarning", warning, problem);
}

void ValidatePrinterColumn(const Json& column, const std::string& at, FieldErrors& errors) {
  const auto check = [&](const char* field, std::string_view allowed) {
    const std::string value = StringAt(column, {field});
    if (!value.empty() && std::ranges::count(Split(allowed, ','), value) == 0)
      AddInvalid(errors, at + "." + field, value, StrCat("must be one of ", allowed));
  };
  for (const char* field : {"name", "type"}) {
    if (StringAt(column, {field}).empty()) AddRequired(errors, at + "." + field);
  }
  check("type", "boolean,date,integer,number,string");
  check("format", "byte,date,date-time,double,float,int32,int64,password");
  const std::string path = StringAt(column, {"jsonPath"});
  if (path.empty()) return AddRequired(errors, at + ".JSONPath");
  if (path[0] != '.')
    AddInvalid(errors, at + ".JSONPath", path, "must be a simple json path starting with .");
}

void ValidateScalePaths(const Json& scale, const std::string& at, FieldErrors& errors) {
  if (scale.is_null()) return;
  const std::string selector = StringAt(scale, {"labelSelectorPath"});
  if (!selector.empty() && !selector.starts_with(".spec.") && !selector.starts_with(".status."))
    AddInvalid(errors, at + ".labelSelectorPath", selector,
               "should be a json path under either .spec or .status");
  for (const char* part : {"spec", "status"}) {
    const std::string field = StrCat(part, "ReplicasPath"), path = StringAt(scale, {field});
    if (path.empty()) {
      AddRequired(errors, StrCat(at, ".", field));
    } else if (!path.starts_with(StrCat(".", part, "."))) {
      AddInvalid(errors, StrCat(at, ".", field), path,
                 StrCat("should be a json path under .", part));
    }
  }
}

void ValidateVersionList(const Json& versions, FieldErrors& errors) {
  int stored = 0;
  Json names = Json::array();
  for (size_t i = 0; i < versions.size(); ++i) {
    const std::string at = Indexed("spec.versions", i), name = StringAt(versions[i], {"name"});
    if (i == 0 && !name.empty())
      AddComplaints(errors, "spec.version", name, CheckDns1035Label(name));
    if (SchemaOfVersion(versions[i]).is_null()) AddRequired(errors, at + ".schema.openAPIV3Schema");
    ValidateDeprecation(versions[i], at, errors);
    if (At(versions[i], {"storage"}) == true) ++stored;
    names.push_back(name);
  }
  if (ValuesOf(versions, "name").size() != versions.size())
    AddInvalid(errors, "spec.versions", names, "must contain unique version names");
  if (stored != 1)
    AddInvalid(errors, "spec.versions", names,
               "must have exactly one version marked as storage version");
}

std::set<std::string> UnknownFormatsOf(const Json& crd) {
  std::set<std::string> formats;
  for (const Json& version : At(crd, {"spec", "versions"}))
    FindUnknownFormats(SchemaOfVersion(version), formats);
  return formats;
}

}  // namespace

void ValidateCustomVersions(const Json& crd, const Json* old, FieldErrors& errors) {
  const Json none, &versions = At(crd, {"spec", "versions"});
  ValidateVersionList(versions, errors);
  ValidateSchemas(versions, old == nullptr ? none : At(*old, {"spec", "versions"}), errors);
  ForEachVersionWith(versions, "subresources", [&](const Json& version, const std::string& at) {
    ValidateScalePaths(At(version, {"subresources", "scale"}), at + ".scale", errors);
  });
  constexpr const char* kColumns = "additionalPrinterColumns";
  ForEachVersionWith(versions, kColumns, [&](const Json& version, const std::string& at) {
    for (size_t i = 0; i < version[kColumns].size(); ++i)
      ValidatePrinterColumn(version[kColumns][i], Indexed(at, i), errors);
  });
  const bool shares_schema = AllVersionsShare(versions, "schema");
  cel::CompileBudget budget;
  ForEachVersionWith(versions, "selectableFields", [&](const Json& version, const std::string& at) {
    // Upstream looks for the schema only beside the fields, in the layout of v1beta1.
    if (SchemaOfVersion(version).is_null() || shares_schema != (at == "spec.selectableFields"))
      return AddInvalid(errors, at, "",
                        "may only be set with a schema; all versions must share both or neither");
    ValidateSelectableFields(version["selectableFields"],
                             *ParseStructuralSchema(SchemaOfVersion(version), budget), at, errors);
  });
}

void WarnOfUnknownFormats(const Json& crd, const Json* old, Warnings& warnings) {
  const std::set<std::string> formats = UnknownFormatsOf(crd);
  const auto known =
      old == nullptr || formats.empty() ? std::set<std::string>() : UnknownFormatsOf(*old);
  for (const std::string& format : formats) {
    if (!known.contains(format)) AddWarning(warnings, "", "unrecognized format " + Quoted(format));
  }
}

}  // namespace pintle::model
