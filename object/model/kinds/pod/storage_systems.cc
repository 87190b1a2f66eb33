#include "object/model/kinds/pod/storage_systems.h"

#include <re2/re2.h>

#include "absl/strings/ascii.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

constexpr int64_t kMostUnits = 255;

// How targets and initiators of iSCSI are called.
void ValidateIscsiName(const std::string& name, const std::string& field, FieldErrors& errors) {
  static const re2::RE2 kNames(R"((iqn.*)?iqn\.\d{4}-\d{2}\.[[:alnum:].-]+:[^,;*&$|\s]+)"
                               R"(|eui.[[:alnum:]]{16}|naa.[[:alnum:]]{32})");
  if (!name.starts_with("iqn") && !name.starts_with("eui") && !name.starts_with("naa")) {
    AddInvalid(errors, field, name, "must be valid format starting with iqn, eui, or naa");
  } else if (!re2::RE2::FullMatch(name, kNames)) {
    AddInvalid(errors, field, name, "must be valid format");
  }
}

}  // namespace

void ValidateGceDisk(const Json& source, const std::string& field, FieldErrors& errors) {
  if (StringAt(source, {"pdName"}).empty()) AddRequired(errors, field + ".pdName");
  const int64_t partition = IntAt(source, {"partition"});  // 0 is none
  if (partition != 0) ValidateRange(partition, 1, kMostUnits, field + ".partition", errors);
}

void ValidateIscsi(const Json& source, const std::string& field, FieldErrors& errors) {
  const std::string target = StringAt(source, {"iqn"});
  if (!target.empty()) ValidateIscsiName(target, field + ".iqn", errors);
  const bool authenticates = At(source, {"chapAuthDiscovery"}) == true ||  //
                             At(source, {"chapAuthSession"}) == true;
  if (authenticates && At(source, {"secretRef"}).is_null()) {
    AddRequired(errors, field + ".secretRef");
  }
  const Json& initiator = At(source, {"initiatorName"});
  if (initiator.is_string()) ValidateIscsiName(initiator, field + ".initiatorname", errors);
}

void ValidateFibreChannel(const Json& source, const std::string& field, FieldErrors& errors) {
  const std::string at = field + ".targetWWNs";
  const Json& targets = At(source, {"targetWWNs"});
  const Json& disks = At(source, {"wwids"});
  if (targets.empty() && disks.empty()) {
    AddRequired(errors, at, "must specify either targetWWNs or wwids, but not both");
  }
  if (targets.empty()) return;
  if (!disks.empty()) {
    AddInvalid(errors, at, targets, "targetWWNs and wwids can not be specified simultaneously");
  }
  if (At(source, {"lun"}).is_null()) {
    return AddRequired(errors, field + ".lun", "lun is required if targetWWNs is specified");
  }
  ValidateRange(IntAt(source, {"lun"}), 0, kMostUnits, field + ".lun", errors);
}

void ValidateFlocker(const Json& source, const std::string& field, FieldErrors& errors) {
  const std::string name = StringAt(source, {"datasetName"});
  const std::string uuid = StringAt(source, {"datasetUUID"});
  if (name.empty() && uuid.empty()) {
    AddRequired(errors, field, "one of datasetName and datasetUUID is required");
  }
  if (!name.empty() && !uuid.empty()) {
    AddInvalid(errors, field, "resource",
               "datasetName and datasetUUID can not be specified simultaneously");
  }
  if (name.find('/') != std::string::npos) {
    AddInvalid(errors, field + ".datasetName", name, "must not contain '/'");
  }
}

void ValidateFlexVolume(const Json& source, const std::string& field, FieldErrors& errors) {
  const Json& options = At(source, {"options"});
  if (!options.is_object()) return;
  for (const auto& [name, value] : options.items()) {
    const std::string owner = "." + absl::AsciiStrToLower(name.substr(0, name.find('/')));
    if (owner.ends_with(".kubernetes.io") || owner.ends_with(".k8s.io")) {
      AddInvalid(errors, Keyed(field + ".options", name), name,
                 "kubernetes.io and k8s.io namespaces are reserved");
    }
  }
}

void ValidateAzureDisk(const Json& source, const std::string& field, FieldErrors& errors) {
  const std::string disk = StringAt(source, {"diskURI"});
  const bool managed = StringAt(source, {"kind"}) == "Managed";
  if (disk.empty() || disk.starts_with(managed ? "/subscriptions/" : "https://")) return;
  AddNotSupported(
      errors, field + ".diskURI", disk,
      {managed ? "/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/"
                 "disks/{disk-id}"
               : "https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd"});
}

}  // namespace pintle::model
