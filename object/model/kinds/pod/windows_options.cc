// What a pod asks of Windows: as whom it runs there.
#include <re2/re2.h>

#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/names.h"

namespace pintle::model {
namespace {

constexpr size_t kMostDomainBytes = 255, kMostUserBytes = 104;
constexpr size_t kMostCredentialBytes = 64 * 1024;

std::string DomainComplaint(const std::string& domain) {
  static const re2::RE2 kNetBios(R"([^\\/:*?"<>|.][^\\/:*?"<>|]{0,14})");
  static const re2::RE2 kLabels(
      "([a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?\\.)*[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])"
      "?");
  if (domain.size() > kMostDomainBytes)
    return "runAsUserName's Domain length must be under 256 characters";
  if (re2::RE2::FullMatch(domain, kNetBios) || re2::RE2::FullMatch(domain, kLabels)) return "";
  return "runAsUserName's Domain doesn't match the NetBios nor the DNS format";
}

std::string UserComplaint(const std::string& user) {
  if (user.empty()) return "runAsUserName's User cannot be empty";
  if (user.size() > kMostUserBytes)
    return "runAsUserName's User length must not be longer than 104 characters";
  if (user.find_first_not_of(". ") == std::string::npos)
    return "runAsUserName's User cannot contain only periods or spaces";
  if (user.find_first_of("\"/\\:;|=,+*?<>@[]") != std::string::npos)
    return R"(runAsUserName's User cannot contain the following characters: "/\:;|=,+*?<>@[])";
  return "";
}

// "user" or "domain\user".
void ValidateRunAs(const std::string& name, const std::string& field, FieldErrors& errors) {
  if (name.empty()) {
    return AddInvalid(errors, field, name, "runAsUserName cannot be an empty string");
  }
  static const re2::RE2 kControl("[[:cntrl:]]");
  if (re2::RE2::PartialMatch(name, kControl)) {
    return AddInvalid(errors, field, name, "runAsUserName cannot contain control characters");
  }
  const size_t slash = name.find('\\');
  if (slash != name.rfind('\\')) {
    return AddInvalid(errors, field, name, "runAsUserName cannot contain more than one backslash");
  }
  const bool has_domain = slash != std::string::npos;
  const std::string domain = has_domain ? DomainComplaint(name.substr(0, slash)) : "";
  if (!domain.empty()) AddInvalid(errors, field, name, domain);
  const std::string user = UserComplaint(has_domain ? name.substr(slash + 1) : name);
  if (!user.empty()) AddInvalid(errors, field, name, user);
}

}  // namespace

// A pod's containers run as processes of the host all together, or not at all.
void ValidateHostProcess(const Json& spec, const std::string& field, FieldErrors& errors) {
  const auto setting = [](const Json& holder) -> const Json& {
    return At(holder, {"securityContext", "windowsOptions", "hostProcess"});
  };
  const Json& of_pod = setting(spec);
  size_t all = 0, on_host = 0;
  for (const char* list : {"initContainers", "containers", "ephemeralContainers"}) {
    const Json& containers = At(spec, {list});
    for (size_t i = 0; i < containers.size(); ++i, ++all) {
      const Json& own = setting(containers[i]);
      if ((own.is_null() ? of_pod : own) == true) ++on_host;
      if (own.is_null() || of_pod.is_null() || own == of_pod) continue;
      AddInvalid(
          errors, Indexed(field + "." + list, i) + ".securityContext.windowsOptions.hostProcess",
          own,
          "pod hostProcess value must be identical if both are specified, was " + Dump(of_pod));
    }
  }
  if (on_host == 0) return;
  if (on_host != all)
    AddInvalid(errors, field, "",
               "If pod contains any hostProcess containers then all containers must be HostProcess "
               "containers");
  if (At(spec, {"hostNetwork"}) != true)
    AddInvalid(errors, field + ".hostNetwork", false,
               "hostNetwork must be true if pod contains any hostProcess containers");
}

void ValidateWindowsOptions(const Json& context, const std::string& field, FieldErrors& errors) {
  const Json& options = At(context, {"windowsOptions"});
  if (options.is_null()) return;
  const std::string at = field + ".windowsOptions";
  const Json& credential = At(options, {"gmsaCredentialSpec"});
  if (credential == "") {
    AddInvalid(errors, at + ".gmsaCredentialSpec", credential,
               "gmsaCredentialSpec cannot be an empty string");
  } else if (StringAt(options, {"gmsaCredentialSpec"}).size() > kMostCredentialBytes) {
    AddInvalid(errors, at + ".gmsaCredentialSpec", credential,
               "gmsaCredentialSpec size must be under 64 KiB");
  }
  const Json& user = At(options, {"runAsUserName"});
  if (user.is_string()) ValidateRunAs(user, at + ".runAsUserName", errors);
}

}  // namespace pintle::model
