// The level "baseline": no known ways from a container to its node.
#include <algorithm>
#include <set>

#include "object/model/document/path.h"
#include "object/model/kinds/status_error.h"
#include "object/text.h"
#include "server/kube/admission/pod_standards.h"

namespace pintle::server::kube {
namespace {

using Names = std::vector<std::string>;

Names Sorted(const std::set<std::string>& values) { return {values.begin(), values.end()}; }

// Who sets securityContext[field] to a type that confines nothing; `types` gains those types.
std::string SettersOfLaxProfile(const PodToCheck& pod, const char* field,
                                std::set<std::string>& types) {
  const auto is_bad = [&](const Json& owner) {
    const Json& profile = At(owner, {"securityContext", field});
    const std::string type = StringAt(profile, {"type"});
    if (profile.is_null() || type == "RuntimeDefault" || type == "Localhost") return false;
    types.insert(type);
    return true;
  };
  return SettersText(is_bad(pod.spec), ContainersThat(pod, is_bad));
}

RuleResult CheckAppArmor(const PodToCheck& pod) {
  std::set<std::string> values;
  std::string setters = SettersOfLaxProfile(pod, "appArmorProfile", values);
  Names all = Sorted(values);
  size_t notes = 0;
  for (const auto& [key, value] : At(pod.metadata, {"annotations"}).items()) {
    if (!key.starts_with("container.apparmor.security.beta.kubernetes.io/")) continue;
    const std::string profile = value.is_string() ? value.get<std::string>() : "";
    if (profile.empty() || profile == "runtime/default" || profile.starts_with("localhost/"))
      continue;
    all.push_back(StrCat(key, "=", Quoted(profile)));
    ++notes;
  }
  if (notes > 0)
    StrAppend(&setters, setters.empty() ? "" : " and ", Plural(notes, "annotation", "annotations"));
  if (setters.empty()) return std::nullopt;
  return Violation{
      std::string(Plural(all.size(), "forbidden AppArmor profile", "forbidden AppArmor profiles")),
      StrCat(setters, " must not set AppArmor profile type to ", QuotedList(all))};
}

RuleResult CheckAddedCapabilities(const PodToCheck& pod) {
  static const std::set<std::string> kUsual = {
      "AUDIT_WRITE",      "CHOWN",   "DAC_OVERRIDE", "FOWNER",  "FSETID", "KILL",      "MKNOD",
      "NET_BIND_SERVICE", "SETFCAP", "SETGID",       "SETPCAP", "SETUID", "SYS_CHROOT"};
  std::set<std::string> unusual;
  const Names bad = ContainersThat(pod, [&](const Json& container) {
    bool is_bad = false;
    for (const Json& each : At(container, {"securityContext", "capabilities", "add"})) {
      const std::string capability = each.get<std::string>();
      if (kUsual.contains(capability)) continue;
      unusual.insert(capability);
      is_bad = true;
    }
    return is_bad;
  });
  if (bad.empty()) return std::nullopt;
  return Violation{"non-default capabilities",
                   StrCat(ContainersText(bad), " must not include ", QuotedList(Sorted(unusual)),
                          " in securityContext.capabilities.add")};
}

RuleResult CheckHostNamespaces(const PodToCheck& pod) {
  std::string shared;
  for (const char* name : {"hostNetwork", "hostPID", "hostIPC"}) {
    if (At(pod.spec, {name}) == true) StrAppend(&shared, shared.empty() ? "" : ", ", name, "=true");
  }
  if (shared.empty()) return std::nullopt;
  return Violation{"host namespaces", shared};
}

RuleResult CheckHostPaths(const PodToCheck& pod) {
  Names volumes;
  for (const Json& volume : At(pod.spec, {"volumes"})) {
    if (volume.contains("hostPath")) volumes.push_back(StringAt(volume, {"name"}));
  }
  if (volumes.empty()) return std::nullopt;
  return Violation{"hostPath volumes",
                   StrCat(Plural(volumes.size(), "volume ", "volumes "), QuotedList(volumes))};
}

RuleResult CheckHostPorts(const PodToCheck& pod) {
  std::set<std::string> ports;
  const Names bad = ContainersThat(pod, [&](const Json& container) {
    bool is_bad = false;
    for (const Json& port : At(container, {"ports"})) {
      const int64_t number = IntAt(port, {"hostPort"});
      if (number == 0) continue;
      ports.insert(StrCat(number));
      is_bad = true;
    }
    return is_bad;
  });
  if (bad.empty()) return std::nullopt;
  return Violation{"hostPort", StrCat(ContainersText(bad), Plural(bad.size(), " uses ", " use "),
                                      Plural(ports.size(), "hostPort ", "hostPorts "),
                                      Join(Sorted(ports), ", "))};
}

// The kubelet would send a request to any host that a probe or a lifecycle handler names.
RuleResult CheckProbeHosts(const PodToCheck& pod) {
  std::set<std::string> hosts;
  const Names bad = ContainersThat(pod, [&](const Json& container) {
    bool is_bad = false;
    for (const Json* handler :
         {&At(container, {"livenessProbe"}), &At(container, {"readinessProbe"}),
          &At(container, {"startupProbe"}), &At(container, {"lifecycle", "postStart"}),
          &At(container, {"lifecycle", "preStop"})}) {
      for (const char* action : {"httpGet", "tcpSocket"}) {
        std::string host = StringAt(*handler, {action, "host"});
        if (host.empty()) continue;
        hosts.insert(std::move(host));
        is_bad = true;
      }
    }
    return is_bad;
  });
  if (bad.empty()) return std::nullopt;
  return Violation{
      "probe or lifecycle host",
      StrCat(ContainersText(bad), Plural(bad.size(), " uses ", " use "),
             Plural(hosts.size(), "probe or lifecycle host ", "probe or lifecycle hosts "),
             QuotedList(Sorted(hosts)))};
}

RuleResult CheckPrivileged(const PodToCheck& pod) {
  const Names bad = ContainersThat(pod, [](const Json& container) {
    return At(container, {"securityContext", "privileged"}) == true;
  });
  if (bad.empty()) return std::nullopt;
  return Violation{"privileged",
                   StrCat(ContainersText(bad), " must not set securityContext.privileged=true")};
}

RuleResult CheckSeLinux(const PodToCheck& pod) {
  std::set<std::string> types;
  bool has_user = false, has_role = false;
  const auto is_bad = [&](const Json& owner) {
    const Json& options = At(owner, {"securityContext", "seLinuxOptions"});
    const std::string type = StringAt(options, {"type"});
    const bool is_usual = type.empty() || type == "container_t" || type == "container_init_t" ||
                          type == "container_kvm_t" ||
                          (type == "container_engine_t" && pod.minor >= 31);
    if (!is_usual) types.insert(type);
    const bool sets_user = !StringAt(options, {"user"}).empty();
    const bool sets_role = !StringAt(options, {"role"}).empty();
    has_user |= sets_user;
    has_role |= sets_role;
    return !is_usual || sets_user || sets_role;
  };
  const bool by_pod = is_bad(pod.spec);
  const std::string setters = SettersText(by_pod, ContainersThat(pod, is_bad));
  if (setters.empty()) return std::nullopt;
  Names what;
  if (!types.empty())
    what.push_back(StrCat(Plural(types.size(), "type ", "types "), QuotedList(Sorted(types))));
  if (has_user) what.emplace_back("user may not be set");
  if (has_role) what.emplace_back("role may not be set");
  return Violation{
      "seLinuxOptions",
      StrCat(setters, " set forbidden securityContext.seLinuxOptions: ", Join(what, "; "))};
}

bool IsGoodSeccompNote(std::string_view value) {
  return value == "runtime/default" || value == "docker/default" || value.starts_with("localhost/");
}

// Before 1.19 it was said in annotations.
RuleResult CheckSeccompNotes(const PodToCheck& pod) {
  std::set<std::string> bad;
  const auto look = [&](const std::string& key) {
    const Json& value = At(pod.metadata, {"annotations", key});
    if (value.is_string() && !IsGoodSeccompNote(value.get_ref<const std::string&>()))
      bad.insert(StrCat(key, "=", Quoted(value.get_ref<const std::string&>())));
  };
  look("seccomp.security.alpha.kubernetes.io/pod");
  ForEachContainer(pod, [&](const Json& container) {
    look(StrCat("container.seccomp.security.alpha.kubernetes.io/", StringAt(container, {"name"})));
  });
  if (bad.empty()) return std::nullopt;
  return Violation{"seccompProfile",
                   StrCat("forbidden ", Plural(bad.size(), "annotation ", "annotations "),
                          Join(Sorted(bad), ", "))};
}

RuleResult CheckSysctls(const PodToCheck& pod) {
  struct SafeSysctl {
    std::string_view name;
    int since;
  };
  static constexpr SafeSysctl kSafe[] = {{"kernel.shm_rmid_forced", 0},
                                         {"net.ipv4.ip_local_port_range", 0},
                                         {"net.ipv4.tcp_syncookies", 0},
                                         {"net.ipv4.ping_group_range", 0},
                                         {"net.ipv4.ip_unprivileged_port_start", 0},
                                         {"net.ipv4.ip_local_reserved_ports", 27},
                                         {"net.ipv4.tcp_keepalive_time", 29},
                                         {"net.ipv4.tcp_fin_timeout", 29},
                                         {"net.ipv4.tcp_keepalive_intvl", 29},
                                         {"net.ipv4.tcp_keepalive_probes", 29},
                                         {"net.ipv4.tcp_rmem", 32},
                                         {"net.ipv4.tcp_wmem", 32},
                                         {"net.ipv4.tcp_slow_start_after_idle", 37},
                                         {"net.ipv4.tcp_notsent_lowat", 37}};
  Names bad;
  for (const Json& sysctl : At(pod.spec, {"securityContext", "sysctls"})) {
    const std::string name = StringAt(sysctl, {"name"});
    const bool is_safe = std::any_of(std::begin(kSafe), std::end(kSafe), [&](const auto& safe) {
      return safe.name == name && pod.minor >= safe.since;
    });
    if (!is_safe) bad.push_back(name);
  }
  if (bad.empty()) return std::nullopt;
  return Violation{"forbidden sysctls", Join(bad, ", ")};
}

RuleResult CheckHostProcess(const PodToCheck& pod) {
  const auto is_bad = [](const Json& owner) {
    return At(owner, {"securityContext", "windowsOptions", "hostProcess"}) == true;
  };
  const std::string setters = SettersText(is_bad(pod.spec), ContainersThat(pod, is_bad));
  if (setters.empty()) return std::nullopt;
  return Violation{
      "hostProcess",
      StrCat(setters, " must not set securityContext.windowsOptions.hostProcess=true")};
}

}  // namespace

RuleResult CheckSeccomp(const PodToCheck& pod) {
  if (pod.minor < 19) return CheckSeccompNotes(pod);
  std::set<std::string> types;
  const std::string setters = SettersOfLaxProfile(pod, "seccompProfile", types);
  if (setters.empty()) return std::nullopt;
  return Violation{"seccompProfile",
                   StrCat(setters, " must not set securityContext.seccompProfile.type to ",
                          QuotedList(Sorted(types)))};
}

RuleResult CheckProcMount(const PodToCheck& pod) {
  std::set<std::string> types;
  const Names bad = ContainersThat(pod, [&](const Json& container) {
    const std::string type = StringAt(container, {"securityContext", "procMount"});
    if (type.empty() || type == "Default") return false;
    types.insert(type);
    return true;
  });
  if (bad.empty()) return std::nullopt;
  return Violation{"procMount",
                   StrCat(ContainersText(bad), " must not set securityContext.procMount to ",
                          QuotedList(Sorted(types)))};
}

const std::vector<SecurityRule>& BaselineRules() {
  static const auto& rules = *new std::vector<SecurityRule>{
      {.check = CheckAppArmor},
      {.replaced_since = 22, .check = CheckAddedCapabilities},
      {.check = CheckHostNamespaces},
      {.replaced_since = 0, .check = CheckHostPaths},
      {.check = CheckHostPorts},
      {.since = 34, .check = CheckProbeHosts},
      {.check = CheckPrivileged},
      {.replaced_since = 35, .host_users_only_since = 35, .check = CheckProcMount},
      {.check = CheckSeLinux},
      {.replaced_since = 19, .check = CheckSeccomp},
      {.check = CheckSysctls},
      {.check = CheckHostProcess},
  };
  return rules;
}

}  // namespace pintle::server::kube
