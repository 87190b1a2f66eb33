#include "server/kube/admission/static_manifests.h"

#include <filesystem>
#include <map>
#include <set>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "object/model/codec/decode.h"
#include "object/model/document/path.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"
#include "server/kube/admission/admission_request.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/request/config_object.h"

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

absl::Status PrepareManifest(const Resource& row, Json& object) {
  StrictProblems problems;
  PINTLE_RETURN_IF_ERROR(DecodeObject(*BuiltInSchema().Find(row.definition), object, &problems));
  if (!problems.empty()) return absl::InvalidArgumentError(problems.StrictError());
  row.set_defaults(object);
  FieldErrors errors;
  ValidateObjectMeta(object, row, errors);
  row.validate(object, nullptr, errors);
  if (!errors.empty())
    return absl::InvalidArgumentError(Invalid(row, Name(object), errors).message);
  if (!Name(object).ends_with(kStaticSuffix))
    return absl::InvalidArgumentError(
        StrCat(Quoted(Name(object)), " must have a name ending with ", Quoted(kStaticSuffix)));
  return CheckSelfContained(object);
}

class ManifestReader {
 public:
  explicit ManifestReader(std::string_view kind) : kind_(kind) {}

  absl::Status AddFile(const std::string& path) {
    PINTLE_ASSIGN_OR_RETURN(const std::string text, base::ReadTextFile(path));
    PINTLE_ASSIGN_OR_RETURN(std::vector<Json> documents, ParseConfigDocuments(text));
    for (Json& document : documents) PINTLE_RETURN_IF_ERROR(Add(std::move(document)));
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
