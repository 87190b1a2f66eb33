#include <re2/re2.h>

#include <algorithm>
#include <initializer_list>
#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/file_paths.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// seccompProfile and appArmorProfile: `what` is how their texts call them.
void ValidateProfile(const Json& context, const std::string& name, const std::string& what,
                     const std::string& field, FieldErrors& errors) {
  const Json& profile = At(context, {name});
  if (profile.is_null()) return;
  const std::string at = field + "." + name;
  const std::string type = StringAt(profile, {"type"});
  const Json& file = At(profile, {"localhostProfile"});
  if (type == "Localhost") {
    if (file.is_null() || (file == "" && name != "seccompProfile")) {
      AddRequired(errors, at + ".localhostProfile",
                  "must be set when " + what + " type is Localhost");
    } else if (name == "seccompProfile") {
      ValidateDescendingPath(StringAt(profile, {"localhostProfile"}), at + ".localhostProfile",
                             errors);
    } else if (const std::string text = StringAt(file, {}); Trim(text) != text) {
      AddInvalid(errors, at + ".localhostProfile", file, "must not be padded with whitespace");
    }
  } else if (!file.is_null()) {
    AddInvalid(errors, at + ".localhostProfile", file,
               "can only be set when " + what + " type is Localhost");
  }
}

// Those that the host's own namespaces hold are the host's.
std::string SysctlConflict(const Json& spec, const std::string& name) {
  static const re2::RE2 kIpc(
      R"(kernel[./](sem|shm(all|max|mni|_rmid_forced)?|msg(max|mnb|mni)?)|fs(\.mqueue\.|/mqueue/).*)");
  const bool is_ipc = re2::RE2::FullMatch(name, kIpc);
  if (At(spec, {"hostNetwork"}) == true && (name.starts_with("net.") || name.starts_with("net/")))
    return "may not be specified when 'hostNetwork' is true";
  if (At(spec, {"hostIPC"}) == true && is_ipc) return "may not be specified when 'hostIPC' is true";
  return "";
}

void ValidateSysctls(const Json& spec, const std::string& field, FieldErrors& errors) {
  const Json& sysctls = At(spec, {"securityContext", "sysctls"});
  std::set<std::string> names;
  for (size_t i = 0; i < sysctls.size(); ++i) {
    const std::string at = Indexed(field + ".sysctls", i) + ".name";
    const std::string name = StringAt(sysctls[i], {"name"});
    if (name.empty()) continue;
    static const re2::RE2 kName(
        "^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$");
    if (name.size() > 253 || !re2::RE2::FullMatch(name, kName)) {
      AddInvalid(errors, at, name,
                 "must have at most 253 characters and match regex " + kName.pattern());
    } else if (!names.insert(name).second) {
      AddDuplicate(errors, at, name);
    }
    const std::string conflict = SysctlConflict(spec, name);
    if (!conflict.empty()) AddInvalid(errors, at, name, conflict);
  }
}

void ValidateHostUsers(const Json& spec, const std::string& field, FieldErrors& errors) {
  if (At(spec, {"hostUsers"}) != false) return;
  for (const auto& [name, spelled] :
       {std::pair("hostNetwork", "hostNetwork"), {"hostPID", "HostPID"}, {"hostIPC", "HostIPC"}}) {
    if (At(spec, {name}) != true) continue;
    AddForbidden(errors, field + "." + spelled, "when `hostUsers` is false");
  }
}

// Members of `part` that the pod's operating system does not have.
void ForbidMembers(const Json& part, std::initializer_list<const char*> names,
                   const std::string& field, FieldErrors& errors) {
  for (const char* name : names) {
    if (!At(part, {name}).is_null()) {
      AddForbidden(errors, field + "." + name, "cannot be set for a windows pod");
    }
  }
}

template <typename Visit>
void VisitSecurityContexts(const Json& spec, const std::string& field, Visit visit) {
  ForEachContainer(spec, field, [&](const Json& container, const std::string& at) {
    visit(At(container, {"securityContext"}), at + ".securityContext");
  });
}

}  // namespace

void ValidatePodSecurity(const Json& spec, const std::string& field, FieldErrors& errors) {
  const Json& context = At(spec, {"securityContext"});
  const std::string at = field + ".securityContext";
  if (At(spec, {"shareProcessNamespace"}) == true && At(spec, {"hostPID"}) == true) {
    AddInvalid(errors, at + ".shareProcessNamespace", true,
               "ShareProcessNamespace and HostPID cannot both be enabled");
  }
  ValidateSysctls(spec, at, errors);
  ValidateProfile(context, "seccompProfile", "seccomp", at, errors);
  ValidateProfile(context, "appArmorProfile", "AppArmor", at, errors);
  ValidateWindowsOptions(context, at, errors);
  ValidateHostUsers(spec, field, errors);
  ValidateHostProcess(spec, field, errors);
}

void ValidateContainerSecurity(const Json& container, const std::string& field,
                               const PodContext& pod, FieldErrors& errors) {
  const Json& context = At(container, {"securityContext"});
  if (context.is_null()) return;
  const std::string at = field + ".securityContext";
  if (StringAt(context, {"procMount"}) == "Unmasked" && pod.host_users) {
    AddInvalid(errors, at + ".procMount", "Unmasked",
               "`hostUsers` must be false to use `Unmasked`");
  }
  ValidateProfile(context, "seccompProfile", "seccomp", at, errors);
  ValidateProfile(context, "appArmorProfile", "AppArmor", at, errors);
  ValidateWindowsOptions(context, at, errors);
  if (At(context, {"allowPrivilegeEscalation"}) != false) return;
  if (At(context, {"privileged"}) == true) {
    AddInvalid(errors, at, context,
               "cannot set `allowPrivilegeEscalation` to false and `privileged` to true");
  }
  for (const Json& capability : At(context, {"capabilities", "add"})) {
    if (capability != "CAP_SYS_ADMIN") continue;
    AddInvalid(errors, at, context,
               "cannot set `allowPrivilegeEscalation` to false and `capabilities.Add` "
               "CAP_SYS_ADMIN");
  }
}

void ValidateOperatingSystem(const Json& spec, const std::string& field, FieldErrors& errors) {
  const Json& os = At(spec, {"os"});
  if (os.is_null()) return;
  const std::string name = StringAt(os, {"name"});
  const Json& context = At(spec, {"securityContext"});
  const std::string at = field + ".securityContext";
  if (name == "linux") {
    const auto forbid = [&](const Json& part, const std::string& where) {
      if (At(part, {"windowsOptions"}).is_null()) return;
      AddForbidden(errors, where + ".windowsOptions",
                   "windows options cannot be set for a linux pod");
    };
    forbid(context, at);
    VisitSecurityContexts(spec, field, forbid);
  } else if (name == "windows") {
    ForbidMembers(context,
                  {"appArmorProfile", "seLinuxOptions", "seccompProfile", "fsGroup",
                   "fsGroupChangePolicy", "sysctls", "runAsUser", "runAsGroup",
                   "supplementalGroups", "supplementalGroupsPolicy", "seLinuxChangePolicy"},
                  at, errors);
    ForbidMembers(spec, {"hostUsers", "hostPID", "hostIPC", "shareProcessNamespace"}, field,
                  errors);
    VisitSecurityContexts(spec, field, [&](const Json& part, const std::string& where) {
      ForbidMembers(part,
                    {"appArmorProfile", "seLinuxOptions", "seccompProfile", "capabilities",
                     "readOnlyRootFilesystem", "privileged", "allowPrivilegeEscalation",
                     "procMount", "runAsUser", "runAsGroup"},
                    where, errors);
    });
  } else if (name.empty()) {
    AddRequired(errors, field + ".os.name");
  } else {
    AddNotSupported(errors, field + ".os", name, {"linux", "windows"});
  }
}

}  // namespace pintle::model
