#include "object/model/kinds/pod/pod_warnings.h"

#include <algorithm>
#include <cstring>
#include <map>
#include <set>
#include <vector>

#include "object/model/kinds/pod/pod_annotations.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/rule_walker.h"
#include "object/names.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// These bound the comparisons of pairs. No response has space for more.
constexpr size_t kMaxPairWarnings = 100, kMaxEqualPorts = 16, kMaxShownPathBytes = 4096;

std::string_view TextOfMember(const Json& object, std::string_view name) {
  const Json& value = At(object, {name});
  return value.is_string() ? std::string_view(value.get_ref<const std::string&>()) : "";
}

void WarnOfNullSelector(const Json& term, const std::string& field, Warnings& warnings) {
  if (!term.contains("labelSelector"))
    AddWarning(warnings, field + ".labelSelector",
               "a null labelSelector results in matching no pod");
}

void WarnOfPreference(const Json& expressions, const std::string& field, Warnings& warnings) {
  for (size_t i = 0; i < expressions.size(); ++i) {
    const Json& values = At(expressions[i], {"values"});
    for (size_t j = 0; j < values.size(); ++j) {
      const std::string value = StringAt(values[j], {});
      for (const std::string& complaint : CheckLabelValue(value))
        AddWarning(warnings, StrCat(field, ".preference.matchExpressions[", i, "].values[", j, "]"),
                   StrCat(value, " is invalid, ", complaint));
    }
  }
}

void WarnOfPlacement(const Json& spec, const std::string& field, Warnings& warnings) {
  const Json& spread = At(spec, {"topologySpreadConstraints"});
  for (size_t i = 0; i < spread.size(); ++i)
    WarnOfNullSelector(spread[i], Indexed(field + ".topologySpreadConstraints", i), warnings);
  for (const auto& [kind, affinity] : At(spec, {"affinity"}).items()) {
    for (const auto& [list, terms] : affinity.items()) {
      for (size_t i = 0; terms.is_array() && i < terms.size(); ++i) {
        const std::string at = StrCat(field, ".affinity.", kind, ".", list, "[", i, "]");
        if (kind == "nodeAffinity") {
          WarnOfPreference(At(terms[i], {"preference", "matchExpressions"}), at, warnings);
        } else if (list.starts_with("preferred")) {
          WarnOfNullSelector(At(terms[i], {"podAffinityTerm"}), at + ".podAffinityTerm", warnings);
        } else {
          WarnOfNullSelector(terms[i], at, warnings);
        }
      }
    }
  }
}

constexpr struct VolumeFileKind {
  std::string_view source, title, member;
} kVolumeFileKinds[] = {
    {"configMap", "ConfigMap", "items"},
    {"secret", "Secret", "items"},
    {"downwardAPI", "DownwardAPI", "items"},
    {"serviceAccountToken", "ServiceAccountToken", "path"},
    {"clusterTrustBundle", "ClusterTrustBundle", "path"},
    {"podCertificate", "PodCertificate chain", "certificateChainPath"},
    {"podCertificate", "PodCertificate key", "keyPath"},
    {"podCertificate", "PodCertificate credential bundle", "credentialBundlePath"}};

struct VolumeFile {
  std::string path;  // ends with one slash, so the paths below it sort right after it
  size_t order = 0;
  const VolumeFileKind* kind = nullptr;
  const Json* source = nullptr;

  std::string Origin() const {
    for (const char* member : {"name", "secretName", "signerName"}) {
      if (source->contains(member) && kind->source != "podCertificate")
        return StrCat(" (", kind->title, " ",
                      Quoted(TextOfMember(*source, member).substr(0, kMaxShownPathBytes)), ")");
    }
    return StrCat(" (", kind->title, ")");
  }
  std::string Shown(bool with_origin) const {
    return Quoted(path.substr(0, std::min(path.size() - 1, kMaxShownPathBytes))) +
           (with_origin ? Origin() : "");
  }
};

// `holder`: a volume, or a source of a projected one.
void CollectVolumeFiles(const Json& holder, std::vector<VolumeFile>& files) {
  for (const VolumeFileKind& kind : kVolumeFileKinds) {
    const Json& source = At(holder, {kind.source});
    if (source.is_null()) continue;
    const auto add = [&](std::string_view path) {
      path = path.substr(0, path.find_last_not_of('/') + 1);
      if (!path.empty()) files.push_back({StrCat(path, "/"), files.size(), &kind, &source});
    };
    add(TextOfMember(source, kind.member));
    for (const Json& item : At(source, {"items"})) add(TextOfMember(item, "path"));
  }
}

void WarnOfOverlappingFiles(const Json& volume, Warnings& warnings) {
  const auto warn = [&](const auto&... text) {
    AddWarning(warnings, "", StrCat("volume ", Quoted(TextOfMember(volume, "name")), text...));
  };
  const bool is_projected = volume.contains("projected");
  std::vector<VolumeFile> files;
  if (!is_projected) CollectVolumeFiles(volume, files);
  for (const Json& source : At(volume, {"projected", "sources"})) {
    if (source.empty()) warn(" (Projected) has no sources provided");
    CollectVolumeFiles(source, files);
  }
  std::ranges::sort(files, {}, &VolumeFile::path);
  for (size_t i = 0; i < files.size(); ++i) {
    for (size_t j = i + 1; j < files.size() && files[j].path.starts_with(files[i].path); ++j) {
      if (warnings.size() >= kMaxPairWarnings) return;
      const auto [earlier, later] = std::ranges::minmax(files[i], files[j], {}, &VolumeFile::order);
      warn(is_projected ? " (Projected)" : later.Origin(),
           ": overlapping paths: ", later.Shown(is_projected), " with ",
           earlier.Shown(is_projected));
    }
  }
}

void WarnOfRepeatedKeys(const Json& spec, const std::string& field, const char* list,
                        const char* key, Warnings& warnings) {
  const Json& items = At(spec, {list});
  std::set<std::string_view> seen;
  for (size_t i = 0; i < items.size(); ++i) {
    const std::string_view value = TextOfMember(items[i], key);
    const auto warn = [&](const char* what) {
      AddWarning(warnings, StrCat(field, ".", list, "[", i, "].", key),
                 StrCat(what, key, " ", Quoted(value)));
    };
    if (!seen.insert(value).second) warn("duplicate ");
    if (value.empty()) warn("invalid empty ");
  }
}

void WarnOfHiddenVariables(const Json& env, const std::string& field, Warnings& warnings) {
  if (env.size() < 2) return;
  std::set<std::string_view> seen;
  for (size_t i = 0; i < env.size(); ++i) {
    const std::string_view name = TextOfMember(env[i], "name");
    if (seen.insert(name).second) continue;
    // PATH=$(PATH):/bin extends the earlier value.
    const std::string_view value = TextOfMember(env[i], "value");
    const std::string reference = StrCat("$(", name, ")");
    if (value.size() <= reference.size() ||
        memmem(value.data(), value.size(), reference.data(), reference.size()) == nullptr)
      AddWarning(warnings, Indexed(field + ".env", i),
                 StrCat("hides previous definition of ", Quoted(name),
                        ", which may be dropped when using apply"));
  }
}

// Compares each port of a pod with the earlier ones.
class PodPorts {
 public:
  void Add(const Json& port, const std::string& field, Warnings& warnings) {
    const std::string_view name = TextOfMember(port, "name"),
                           protocol = TextOfMember(port, "protocol");
    const int64_t number = IntAt(port, {"containerPort"});
    Host host{field, TextOfMember(port, "hostIP"), IntAt(port, {"hostPort"})};
    if (!host.ip.empty() && host.port == 0)
      AddWarning(warnings, field,
                 StrCat("hostIP set without hostPort: {Name:", name, " HostPort:0 ContainerPort:",
                        number, " Protocol:", protocol, " HostIP:", host.ip, "}"));
    std::vector<Host>& others = by_number_[{number, protocol}];
    for (const Host& other : others) {
      if (const char* conflict = Conflict(host, other))
        AddWarning(warnings, field, StrCat(conflict, " port definition with ", other.field));
    }
    if (others.size() < kMaxEqualPorts) others.push_back(std::move(host));
    if (name.empty()) return;
    if (const auto [first, is_new] = by_name_.emplace(name, field); !is_new)
      AddWarning(
          warnings, field,
          StrCat("duplicate port name ", Quoted(name), " with ", first->second,
                 ", services and probes that select ports by name will use ", first->second));
  }

 private:
  struct Host {
    std::string field;
    std::string_view ip;
    int64_t port = 0;
  };

  static const char* Conflict(const Host& a, const Host& b) {
    if (a.port == b.port && a.ip == b.ip) return "duplicate";
    if (a.port == 0 || b.port == 0) return "overlapping";
    return a.port == b.port && a.ip.empty() != b.ip.empty() ? "dangerously ambiguous" : nullptr;
  }

  std::map<std::pair<int64_t, std::string_view>, std::vector<Host>> by_number_;
  std::map<std::string_view, std::string> by_name_;
};

}  // namespace

void WarnOfPod(const Json& pod, const std::string& prefix, Warnings& warnings) {
  const Json& spec = At(pod, {"spec"});
  const std::string field = prefix + "spec";
  AddFieldWarnings("io.k8s.api.core.v1.PodSpec", spec, field, warnings);
  WarnOfPlacement(spec, field, warnings);
  WarnOfIgnoredAnnotations(pod, prefix, warnings);
  if (!prefix.empty()) WarnOfAppArmorAnnotations(pod, prefix, warnings);
  const Json& volumes = At(spec, {"volumes"});
  for (size_t i = 0; i < volumes.size(); ++i) {
    if (volumes[i].contains("storageos"))  // under another path than the field's
      AddWarning(warnings, Indexed(field + ".volumes", i) + ".storageOS",
                 "deprecated in v1.22, non-functional in v1.25+");
    WarnOfOverlappingFiles(volumes[i], warnings);
  }
  WarnOfRepeatedKeys(spec, field, "hostAliases", "ip", warnings);
  WarnOfRepeatedKeys(spec, field, "imagePullSecrets", "name", warnings);
  PodPorts all_ports;
  ForEachContainer(spec, field, [&](const Json& container, const std::string& at) {
    WarnOfHiddenVariables(At(container, {"env"}), at, warnings);
    const Json& ports = At(container, {"ports"});
    for (size_t i = 0; i < ports.size() && warnings.size() < kMaxPairWarnings; ++i)
      all_ports.Add(ports[i], StrCat(at, ".ports[", i, "]"), warnings);
  });
  if (IntAt(spec, {"terminationGracePeriodSeconds"}) < 0)
    AddWarning(warnings, field + ".terminationGracePeriodSeconds",
               "must be >= 0; negative values are invalid and will be treated as 1");
}

void WarnOfHostName(const Json& object, Warnings& warnings, std::string_view used_in) {
  const Complaints complaints = CheckDns1123Label(TextOfMember(At(object, {"metadata"}), "name"));
  if (!complaints.empty())
    AddWarning(warnings, "metadata.name",
               StrCat("this is used in ", used_in,
                      ", which can result in surprising behavior; a DNS label is recommended: [",
                      Join(complaints, " "), "]"));
}

bool IsNewGeneration(const Json& object, const Json* old) {
  return old == nullptr ||
         At(object, {"metadata", "generation"}) != At(*old, {"metadata", "generation"});
}

}  // namespace pintle::model
