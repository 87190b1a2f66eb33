#include <set>
#include <string>
#include <string_view>

#include "absl/strings/str_replace.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/file_paths.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/pod/storage_systems.h"
#include "object/model/kinds/rule_walker.h"
#include "object/model/kinds/signers.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/quantity.h"
#include "object/text.h"

namespace pintle::model {
namespace {

void ValidateDownwardFiles(const Json& source, const std::string& field, FieldErrors& errors) {
  const Json& items = At(source, {"items"});
  for (size_t i = 0; i < items.size(); ++i) {
    const std::string at = field;
    ValidateFilePath(StringAt(items[i], {"path"}), at + ".path", errors);
    const Json& of_pod = At(items[i], {"fieldRef"});
    const Json& of_container = At(items[i], {"resourceFieldRef"});
    if (!of_pod.is_null()) {
      ValidateFieldRef(of_pod,
                       {"metadata.annotations", "metadata.labels", "metadata.name",
                        "metadata.namespace", "metadata.uid"},
                       at + ".fieldRef", errors);
      if (!of_container.is_null()) {
        AddInvalid(errors, at, "resource",
                   "fieldRef and resourceFieldRef can not be specified simultaneously");
      }
    } else if (!of_container.is_null()) {
      ValidateResourceRef(of_container, /*names_container=*/true, at + ".resourceFieldRef", errors);
    } else {
      AddRequired(errors, at, "one of fieldRef and resourceFieldRef is required");
    }
    ValidateFileMode(At(items[i], {"mode"}), at + ".mode", errors);
  }
}

void ValidateTrustBundleSource(const Json& source, const std::string& field, FieldErrors& errors) {
  const bool has_name = source.contains("name"), has_signer = source.contains("signerName");
  const Json& selector = At(source, {"labelSelector"});
  if (has_name && has_signer)
    return AddInvalid(errors, field, source, "only one of name and signerName may be used");
  if (has_signer) {
    ValidateSignerName(StringAt(source, {"signerName"}), field + ".signerName", errors);
    return ValidateLabelSelector(selector, field + ".labelSelector", errors);
  }
  if (!has_name) return AddRequired(errors, field, "either name or signerName must be specified");
  const std::string name = StringAt(source, {"name"});
  const size_t colon = name.rfind(':');
  const std::string signer =
      colon == std::string::npos ? "" : absl::StrReplaceAll(name.substr(0, colon), {{":", "/"}});
  for (const std::string& complaint : CheckTrustBundleName(name, signer))
    AddInvalid(errors, field + ".name", name, "not a valid clustertrustbundlename: " + complaint);
  if (!selector.is_null())
    AddInvalid(errors, field + ".labelSelector", selector,
               "labelSelector must be unset if name is specified");
}

constexpr const char* kCertificateFiles[] = {"credentialBundlePath", "keyPath",
                                             "certificateChainPath"};

void ValidateCertificateSource(const Json& source, const std::string& field, FieldErrors& errors) {
  const int64_t most = MaxPodCertificateSeconds(StringAt(source, {"signerName"}));
  if (const int64_t seconds = IntAt(source, {"maxExpirationSeconds"}); seconds > most)
    AddInvalid(errors, field + ".maxExpirationSeconds", seconds,
               "if provided, maxExpirationSeconds must be <= " + std::to_string(most));
  bool has_file = false;
  for (const char* name : kCertificateFiles) {
    const std::string path = StringAt(source, {name});
    if (!path.empty()) ValidateFilePath(path, field + "." + name, errors);
    has_file = has_file || !path.empty();
  }
  if (!has_file)
    AddRequired(errors, field,
                "specify at least one of credentialBundlePath, keyPath, and certificateChainPath");
}

void ValidateProjection(const Json& source, const std::string& field, FieldErrors& errors) {
  int kinds = 0;
  for (const std::string_view kind : {"secret", "configMap", "downwardAPI", "serviceAccountToken",
                                      "clusterTrustBundle", "podCertificate"}) {
    const Json& projection = At(source, {kind});
    if (projection.is_null()) continue;
    const std::string at = field + "." + std::string(kind);
    if (++kinds == 2)
      AddForbidden(errors, field, "may not specify more than 1 volume type per source");
    if (kind == "downwardAPI") ValidateDownwardFiles(projection, at, errors);
    if (kind == "clusterTrustBundle") ValidateTrustBundleSource(projection, at, errors);
    if (kind == "podCertificate") ValidateCertificateSource(projection, at, errors);
  }
}

void ValidateProjected(const Json& projected, const std::string& field, FieldErrors& errors) {
  const Json& sources = At(projected, {"sources"});
  std::set<std::string> paths;
  for (size_t i = 0; i < sources.size(); ++i) {
    ValidateProjection(sources[i], Indexed(field + ".sources", i), errors);
    for (const auto& [kind, projection] : sources[i].items()) {
      const auto take = [&, name = StringAt(projection, {"name"})](const Json& file,
                                                                   const char* member) {
        const std::string path = StringAt(file, {member});
        if (path.empty() || paths.insert(path).second) return;
        AddInvalid(errors, field, name.empty() ? path : name, "conflicting duplicate paths");
      };
      if (kind == "serviceAccountToken")
        ValidateFilePath(StringAt(projection, {"path"}), field + ".path", errors);
      if (kind == "clusterTrustBundle") take(projection, "path");
      for (const Json& item : At(projection, {"items"})) take(item, "path");
      if (kind != "podCertificate") continue;
      for (const char* member : kCertificateFiles) take(projection, member);
    }
  }
}

void ValidateEmptyDir(const Json& source, const std::string& field, FieldErrors& errors) {
  const absl::StatusOr<Quantity> size = Quantity::Parse(StringAt(source, {"sizeLimit"}));
  if (size.ok() && size->is_negative()) {
    AddForbidden(errors, field + ".sizeLimit", "SizeLimit field must be a valid resource quantity");
  }
}

void ValidateEphemeral(const Json& source, const std::string& field, FieldErrors& errors) {
  const Json& claim = At(source, {"volumeClaimTemplate"});
  if (claim.is_null()) return;
  for (const auto& [name, value] : At(claim, {"metadata"}).items()) {
    const std::string at =
        StrCat(field, ".volumeClaimTemplate.metadata.", name == "uid" ? "uID" : name);
    if (name == "labels") {
      ValidateLabels(value, at, errors);
    } else if (name == "annotations") {
      ValidateAnnotations(value, at, errors);
    } else if (!SemanticEqual(value, Json())) {
      AddForbidden(errors, at, "cannot be set");
    }
  }
  ValidateClaimSpec(At(claim, {"spec"}), field + ".volumeClaimTemplate.spec", errors);
}

void ValidateInlineCsi(const Json& source, const std::string& field, FieldErrors& errors) {
  if (const std::string name = StringAt(source, {"nodePublishSecretRef", "name"}); !name.empty())
    AddComplaints(errors, field + ".name", name, CheckDns1123Subdomain(name));
}

// Rules that involve the volume's name, or the pod.
void ValidateVolumeInPod(const Json& volume, const std::string& name, const std::string& field,
                         const PodContext& pod, FieldErrors& errors) {
  if (At(volume, {"iscsi"}).contains("initiatorName") &&
      name.size() + StringAt(volume, {"iscsi", "targetPortal"}).size() >= 64)
    AddInvalid(errors, field + ".name", name,
               "Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if "
               "iscsi.initiatorName is specified.");
  if (!volume.contains("ephemeral") || pod.name.empty() || name.empty() || errors.full()) return;
  const std::string claim = pod.name + "-" + name;
  for (const std::string& complaint : CheckDns1123Subdomain(claim))
    AddInvalid(errors, field + ".name", name, StrCat("PVC name ", Quoted(claim), ": ", complaint));
}

void ValidateVolumeReferences(const Json& volumes, const std::string& field, const PodContext& pod,
                              FieldErrors& errors) {
  const std::string prefix = pod.name + "-";
  for (size_t i = 0; i < volumes.size(); ++i) {
    const std::string claim = StringAt(volumes[i], {"persistentVolumeClaim", "claimName"});
    const auto other = claim.starts_with(prefix) ? pod.volumes.find(claim.substr(prefix.size()))
                                                 : pod.volumes.end();
    if (other != pod.volumes.end() && other->second == "ephemeral")
      AddInvalid(errors, Indexed(field, i) + ".persistentVolumeClaim.claimName", claim,
                 "must not reference a PVC that gets created for an ephemeral volume");
    const Json& sources = At(volumes[i], {"projected", "sources"});
    for (size_t j = 0; pod.lacks_service_account && j < sources.size(); ++j) {
      if (sources[j].contains("serviceAccountToken"))
        AddForbidden(errors,
                     StrCat(Indexed(field, i), ".projected.sources[", j, "].serviceAccountToken"),
                     "must not be specified when serviceAccountName is not set");
    }
  }
}

// In the order in which upstream looks.
constexpr VolumeSource kVolumeSources[] = {
    {"emptyDir", ValidateEmptyDir},
    {"hostPath"},
    {"gitRepo"},
    {"gcePersistentDisk", ValidateGceDisk, "persistentDisk"},
    {"awsElasticBlockStore"},
    {"secret"},
    {"nfs"},
    {"iscsi", ValidateIscsi},
    {"glusterfs"},
    {"flocker", ValidateFlocker},
    {"persistentVolumeClaim"},
    {"rbd"},
    {"cinder"},
    {"cephfs"},
    {"quobyte"},
    {"downwardAPI", ValidateDownwardFiles},
    {"fc", ValidateFibreChannel},
    {"flexVolume", ValidateFlexVolume},
    {"configMap"},
    {"azureFile"},
    {"vsphereVolume"},
    {"photonPersistentDisk"},
    {"portworxVolume"},
    {"azureDisk", ValidateAzureDisk},
    {"storageos"},
    {"projected", ValidateProjected},
    {"scaleIO"},
    {"csi", ValidateInlineCsi},
    {"ephemeral", ValidateEphemeral},
    {"image"},
};

}  // namespace

std::string ValidateVolumeSource(const Json& volume, std::span<const VolumeSource> kinds,
                                 const std::string& field, FieldErrors& errors) {
  std::string found;
  for (const VolumeSource& kind : kinds) {
    const Json& source = At(volume, {kind.name});
    if (source.is_null()) continue;
    if (!found.empty()) {
      std::string_view name = kind.name;  // as upstream spells it in this error
      if (name == "cephfs") name = "cephFS";
      if (name == "downwardAPI") name = "downwarAPI";
      AddForbidden(errors, StrCat(field, ".", name), "may not specify more than 1 volume type");
      continue;
    }
    found = kind.name;
    if (kind.validate != nullptr)
      kind.validate(source, field + "." + (kind.path != nullptr ? kind.path : kind.name), errors);
  }
  if (found.empty()) AddRequired(errors, field, "must specify a volume type");
  return found;
}

void ValidateVolumes(const Json& spec, const std::string& field, PodContext& pod,
                     FieldErrors& errors) {
  const Json& volumes = At(spec, {"volumes"});
  for (size_t i = 0; i < volumes.size(); ++i) {
    const std::string at = Indexed(field + ".volumes", i);
    const std::string name = StringAt(volumes[i], {"name"});
    const size_t before = errors.size();
    const std::string source = ValidateVolumeSource(volumes[i], kVolumeSources, at, errors);
    // The schema's rules count for whether it can be mounted, and apply only to the first source.
    Json first;
    if (volumes[i].size() > 2) first = {{"name", name}, {source, At(volumes[i], {source})}};
    ValidateFields("io.k8s.api.core.v1.Volume", first.is_null() ? volumes[i] : first, at, errors);
    ValidateVolumeInPod(volumes[i], name, at, pod, errors);
    if (errors.size() == before) pod.volumes.emplace(name, source);
  }
  if (!pod.is_template) ValidateVolumeReferences(volumes, field + ".volumes", pod, errors);
}

}  // namespace pintle::model
