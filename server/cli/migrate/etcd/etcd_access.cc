#include "server/cli/migrate/etcd/etcd_access.h"

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "proto/etcd/files.pb.h"
#include "proto/etcd/rpc.pb.h"

namespace pintle::server::cli {
namespace {

bool EtcdSays(const absl::Status& status, const char* text) {
  return absl::StrContains(status.message(), text);
}

bool LacksUser(const absl::Status& status) { return EtcdSays(status, "user name is empty"); }

// etcd 3.4 has no AuthStatus. The failed login comes last, because etcd logs it.
absl::StatusOr<bool> IsAuthEnabled(Client& etcd) {
  if (LacksUser(etcd.CallWithToken("Auth/UserList", "", ""))) return true;
  absl::Status login = etcd.CallWithToken("Auth/Authenticate", "", "");
  if (EtcdSays(login, "authentication is not enabled")) return false;
  if (login.ok() || EtcdSays(login, "authentication failed")) return true;
  return login;
}

// etcd accepts names that are not UTF-8, which the messages of rpc.proto reject.
etcdfilepb::NamedRequest RequestNaming(const std::string& name) {
  etcdfilepb::NamedRequest request;
  request.set_name(name);
  return request;
}

absl::Status ListEtcdUsers(Client& etcd, takeover::AuthListing& listing) {
  PINTLE_ASSIGN_OR_RETURN(
      const auto list,
      etcd.Call<etcdfilepb::NamesResponse>("Auth/UserList", etcdserverpb::AuthUserListRequest()));
  for (const std::string& name : list.names()) {
    const auto roles = etcd.Call<etcdfilepb::NamesResponse>("Auth/UserGet", RequestNaming(name));
    if (EtcdSays(roles.status(), "user name not found")) continue;  // just deleted
    PINTLE_RETURN_IF_ERROR(roles.status());
    listing.AddUser(name);
    for (const std::string& role : roles->names()) listing.AddGrant(name, role);
  }
  return absl::OkStatus();
}

absl::Status ListEtcdRoles(Client& etcd, takeover::AuthListing& listing) {
  PINTLE_ASSIGN_OR_RETURN(
      const auto list,
      etcd.Call<etcdfilepb::NamesResponse>("Auth/RoleList", etcdserverpb::AuthRoleListRequest()));
  for (const std::string& name : list.names()) {
    const auto role =
        etcd.Call<etcdserverpb::AuthRoleGetResponse>("Auth/RoleGet", RequestNaming(name));
    if (EtcdSays(role.status(), "role name not found")) continue;
    PINTLE_RETURN_IF_ERROR(role.status());
    listing.AddRole(name);
    for (const auto& each : role->perm())
      listing.AddPermission(name, {each.permtype(), {each.key(), each.range_end()}});
  }
  return absl::OkStatus();
}

struct LoginProbe {
  std::string service, method, request;
  bool is_proposed = false;
};

// None can have an effect: lease 0 never exists, and the TTL and the revision are out of range.
std::vector<LoginProbe> LoginProbes() {
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_ttl(std::numeric_limits<int64_t>::max());
  etcdserverpb::CompactionRequest compaction;
  compaction.set_revision(std::numeric_limits<int64_t>::max());
  return {{"Cluster", "MemberList", ""},
          {"Maintenance", "Status", ""},
          {"Maintenance", "Alarm", "", true},
          {"Lease", "LeaseGrant", grant.SerializeAsString(), true},
          {"Lease", "LeaseRevoke", "", true},
          {"Lease", "LeaseKeepAlive", ""},
          {"Lease", "LeaseTimeToLive", ""},
          {"Lease", "LeaseLeases", ""},
          {"KV", "Compact", compaction.SerializeAsString(), true}};
}

}  // namespace

absl::StatusOr<takeover::AuthListing> AuthOfEtcd(Client& etcd) {
  takeover::AuthListing listing;
  PINTLE_RETURN_IF_ERROR(ListEtcdUsers(etcd, listing));
  const bool has_users = !listing.lines.empty();  // authentication needs the user root
  PINTLE_RETURN_IF_ERROR(ListEtcdRoles(etcd, listing));
  if (!has_users) return listing;
  PINTLE_ASSIGN_OR_RETURN(const bool is_enabled, IsAuthEnabled(etcd));
  if (is_enabled) listing.AddEnabled();
  return listing;
}

std::optional<health::Finding> CheckCallsWithoutLogin(Client& etcd) {
  if (!IsAuthEnabled(etcd).value_or(true)) return std::nullopt;
  // This connection's certificate may count as a login. An invalid token overrides it, but every
  // release rejects such a token in a proposal.
  const bool is_user = !LacksUser(etcd.CallWithToken("Auth/UserList", "", ""));
  std::vector<std::string> served, untried;
  for (const LoginProbe& probe : LoginProbes()) {
    const absl::Status status = etcd.CallWithToken(absl::StrCat(probe.service, "/", probe.method),
                                                   probe.request, is_user ? "none" : "");
    const bool is_rejected = LacksUser(status) || EtcdSays(status, "invalid auth token");
    if (status.ok() || absl::IsNotFound(status) || absl::IsOutOfRange(status)) {
      served.push_back(probe.method);
    } else if (!is_rejected || (is_user && probe.is_proposed)) {
      untried.push_back(probe.method);
    }
  }
  std::string text = "etcd requires a login where Pintle does";
  if (!served.empty()) {
    text = absl::StrCat("this etcd serves ", absl::StrJoin(served, ", "),
                        " without a login, but Pintle does not: make sure that clients log in "
                        "first, as Patroni up to 4.1.0 does not");
  }
  if (!untried.empty()) absl::StrAppend(&text, "; not tried: ", absl::StrJoin(untried, ", "));
  return health::Finding{
      served.empty() ? health::Finding::Level::kOk : health::Finding::Level::kWarning,
      health::kinds::kLoginCheck, text};
}

}  // namespace pintle::server::cli
