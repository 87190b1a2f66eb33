#include "server/kube/admission/static_manifests.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "base/line_ends.h"
#include "base/log.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "object/text.h"
#include "re2/re2.h"
#include "server/kube/admission/admission_request.h"
#include "server/kube/document/path.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/openapi/decode.h"
#include "server/kube/request/media.h"
#include "server/kube/request/yaml_text.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

absl::StatusOr<std::set<std::string>> ManifestFilesIn(const std::string& directory) {
  std::set<std::string> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string extension = Lower(entry->path().extension().string());
    std::error_code ignored;  // reading it fails then
    if ((extension == ".yaml" || extension == ".yml" || extension == ".json") &&
        !entry->is_directory(ignored))
      paths.insert(entry->path());
  }
  if (error) return absl::InvalidArgumentError(StrCat(directory, ": ", error.message()));
  return paths;
}

// Without those that have only comments.
std::vector<std::string> SplitYamlDocuments(std::string_view text) {
  std::vector<std::string> documents(1);
  for (const std::string_view line : Split(text, '\n')) {
    const std::string_view content = Trim(line.starts_with("---") ? line.substr(3) : line);
    const bool is_blank = content.empty() || content.starts_with('#');
    if (line.starts_with("---") && is_blank) {
      documents.emplace_back();
    } else if (!is_blank || !documents.back().empty()) {
      StrAppend(&documents.back(), line, "\n");
    }
  }
  std::erase(documents, "");
  return documents;
}

// What needs the API cannot guard it from the start.
absl::Status CheckSelfContained(const Json& object) {
  for (const char* field : {"paramKind", "paramRef"}) {
    if (!At(object, {"spec", field}).is_null())
      return absl::InvalidArgumentError(
          StrCat("spec.", field, " is not supported for static manifests"));
  }
  for (const Json& webhook : At(object, {"webhooks"})) {
    if (!At(webhook, {"clientConfig", "service"}).is_null())
      return absl::InvalidArgumentError(
          "clientConfig.service is not supported for static manifests; use clientConfig.url "
          "instead");
  }
  return absl::OkStatus();
}

// Release 1.1 lacked these rules, and a file that it loaded must not stop the start.
bool IsOfNewerRule(const FieldError& error) {
  static const re2::RE2 kFields(R"(.*Selector\.matchExpressions\[\d+\]\.values\[\d+\]|)"
                                R"(metadata\.(generation|finalizers|ownerReferences\.apiVersion))");
  return re2::RE2::FullMatch(error.field, kFields);
}

void LogExcusedErrors(const Resource& row, Json object) {
  const std::string name = Name(object);
  object["metadata"]["name"] = "a";  // a static name is exempt from further rules (HasStaticName)
  FieldErrors errors;
  ValidateObjectMeta(object, row, errors);
  row.validate(object, nullptr, errors);
  if (!errors.empty())
    base::LogWarning("a static manifest is loaded, but should be corrected: {}",
                     Invalid(row, name, errors).message);
}

absl::Status PrepareManifest(const Resource& row, Json& object) {
  StrictProblems problems;
  PINTLE_RETURN_IF_ERROR(DecodeObject(*BuiltInSchema().Find(row.definition), object, &problems));
  if (!problems.empty()) return absl::InvalidArgumentError(problems.StrictError());
  row.set_defaults(object);
  FieldErrors errors;
  ValidateObjectMeta(object, row, errors);
  row.validate(object, nullptr, errors);
  if (errors.omitted() > 0 || !std::ranges::all_of(errors, IsOfNewerRule))
    return absl::InvalidArgumentError(Invalid(row, Name(object), errors).message);
  if (!Name(object).ends_with(kStaticSuffix))
    return absl::InvalidArgumentError(
        StrCat(Quoted(Name(object)), " must have a name ending with ", Quoted(kStaticSuffix)));
  LogExcusedErrors(row, object);
  return CheckSelfContained(object);
}

class ManifestReader {
 public:
  explicit ManifestReader(std::string_view kind) : kind_(kind) {}

  absl::Status AddFile(const std::string& path) {
    PINTLE_ASSIGN_OR_RETURN(const std::string content, base::ReadSmallFile(path));
    const Result<std::string> text = YamlAsUtf8(content);
    if (!text.ok()) return absl::InvalidArgumentError(text.error().message);
    for (const std::string& each : SplitYamlDocuments(base::NormalizeLineEnds(*text))) {
      StrictProblems problems;
      Result<Json> document = ParseYaml(each, &problems);
      if (!document.ok()) return absl::InvalidArgumentError(document.error().message);
      if (!problems.empty()) return absl::InvalidArgumentError(problems.StrictError());
      PINTLE_RETURN_IF_ERROR(Add(*std::move(document)));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<StaticManifests> Finish() {
    StaticManifests manifests;
    for (auto& [name, binding] : bindings_) {
      const std::string policy = StringAt(binding, {"spec", "policyName"});
      if (!objects_.contains(policy))
        return absl::InvalidArgumentError(
            StrCat("binding ", Quoted(name), " references policy ", Quoted(policy),
                   " which does not exist in the manifest directory"));
      manifests.bindings.push_back(std::move(binding));
    }
    for (auto& [name, object] : objects_) manifests.objects.push_back(std::move(object));
    return manifests;
  }

 private:
  absl::Status Add(Json object) {
    const std::string kind = StringAt(object, {"kind"});
    if (kind.ends_with("List")) return AddItems(kind.substr(0, kind.size() - 4), object);
    const bool is_binding = kind == StrCat(kind_, "Binding");
    const Resource* row = FindResourceByKind(kAdmissionGroup, "v1", kind);
    if (row == nullptr || (kind != kind_ && !is_binding) ||
        StringAt(object, {"apiVersion"}) != row->group_version())
      return absl::InvalidArgumentError(StrCat("unsupported resource type ", Quoted(kind),
                                               ", expected ", kAdmissionGroup, "/v1 ", kind_));
    PINTLE_RETURN_IF_ERROR(PrepareManifest(*row, object));
    const std::string name = Name(object);
    if ((is_binding ? bindings_ : objects_).emplace(name, std::move(object)).second)
      return absl::OkStatus();
    return absl::InvalidArgumentError("duplicate name " + Quoted(name));
  }

  // `kind` is empty for a v1 List, whose items name their own.
  absl::Status AddItems(const std::string& kind, const Json& list) {
    if (!At(list, {"items"}).is_array())
      return absl::InvalidArgumentError("a list must have items");
    for (Json item : list["items"]) {
      if (!kind.empty() && item.is_object()) {
        SetDefault(item, "kind", kind);
        SetDefault(item, "apiVersion", StringAt(list, {"apiVersion"}));
      }
      PINTLE_RETURN_IF_ERROR(Add(std::move(item)));
    }
    return absl::OkStatus();
  }

  const std::string_view kind_;
  std::map<std::string, Json> objects_, bindings_;
};

}  // namespace

std::string_view StaticKindOf(std::string_view plugin) {
  if (plugin == "MutatingAdmissionWebhook") return "MutatingWebhookConfiguration";
  if (plugin == "ValidatingAdmissionWebhook") return "ValidatingWebhookConfiguration";
  if (plugin == "MutatingAdmissionPolicy") return "MutatingAdmissionPolicy";
  return plugin == "ValidatingAdmissionPolicy" ? "ValidatingAdmissionPolicy" : "";
}

absl::StatusOr<StaticManifests> StaticManifests::Read(std::string_view plugin,
                                                      const std::string& directory) {
  PINTLE_ASSIGN_OR_RETURN(const std::set<std::string> paths, ManifestFilesIn(directory));
  ManifestReader reader(StaticKindOf(plugin));
  for (const std::string& path : paths) {
    if (const absl::Status added = reader.AddFile(path); !added.ok())
      return absl::InvalidArgumentError(
          StrCat("error loading ", path, ": ", std::string(added.message())));
  }
  return reader.Finish();
}

}  // namespace pintle::server::kube
