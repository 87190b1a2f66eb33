#include "server/convert/takeover/auth_listing.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace pintle::server::takeover {
namespace {

std::string InQuotes(const std::string& bytes) {
  return absl::StrCat("\"", absl::CHexEscape(bytes), "\"");
}

}  // namespace

AuthListing AuthListing::Of(const kv::auth::AuthState& state) {
  AuthListing listing;
  if (state.enabled()) listing.AddEnabled();
  for (const auto& [name, user] : state.users()) {
    listing.AddUser(name);
    for (const std::string& role : user->roles) listing.AddGrant(name, role);
  }
  for (const auto& [name, role] : state.roles()) {
    listing.AddRole(name);
    for (const kv::auth::Permission& each : role->permissions) listing.AddPermission(name, each);
  }
  return listing;
}

void AuthListing::AddEnabled() { lines.insert("authentication enabled"); }

void AuthListing::AddUser(const std::string& user) { lines.insert("user " + InQuotes(user)); }

void AuthListing::AddGrant(const std::string& user, const std::string& role) {
  lines.insert(absl::StrCat("user ", InQuotes(user), " with role ", InQuotes(role)));
}

void AuthListing::AddRole(const std::string& role) { lines.insert("role " + InQuotes(role)); }

void AuthListing::AddPermission(const std::string& role, const kv::auth::Permission& permission) {
  // Its permissions have no effect, and etcd's releases show different ones.
  if (role == kv::auth::kRoot) return;
  lines.insert(absl::StrCat("role ", InQuotes(role), " with a permission of type ", permission.type,
                            " from ", InQuotes(std::string(permission.range.key)), " to ",
                            InQuotes(std::string(permission.range.end))));
}

}  // namespace pintle::server::takeover
