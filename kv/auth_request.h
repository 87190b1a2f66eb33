// What changes users and roles: one struct for each of etcd's requests that does. Passwords are
// hashed by the member that takes the request: no log ever holds one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "kv/auth_types.h"

namespace pintle::kv::auth {

struct Enable {};
struct Disable {};

// The password has been found right. Changes nothing; that it goes through the log makes the token
// good on every member at the same place.
struct Authenticate {
  std::string name;
  // Simple tokens: what comes before the index. Empty: the token is not the members' matter.
  std::string token_prefix;
};

struct UserAdd {
  std::string name;
  std::string password_hash;
  bool no_password = false;
};
struct UserDelete {
  std::string name;
};
struct UserChangePassword {
  std::string name;
  std::string password_hash;
  bool keeps_revision = false;  // another hash of the same password: tokens stay valid
};
struct UserGrantRole {
  std::string user;
  std::string role;
};
struct UserRevokeRole {
  std::string user;
  std::string role;
};

struct RoleAdd {
  std::string name;
};
struct RoleDelete {
  std::string name;
};
struct RoleGrantPermission {
  std::string role;
  std::optional<Permission> permission;  // none: refused, as etcd does at apply
  bool accepts_any_range = false;        // Caller::kPermissionRange

  // As etcd's isValidPermissionRange.
  bool has_valid_range() const {
    if (!permission || permission->range.key.empty()) return false;
    const KeyRange& range = permission->range;
    return range.single() || range.to_the_end() || range.key < range.end;
  }
};
struct RoleRevokePermission {
  std::string role;
  KeyRange range;
};

using Request = std::variant<Enable, Disable, Authenticate, UserAdd, UserDelete, UserChangePassword,
                             UserGrantRole, UserRevokeRole, RoleAdd, RoleDelete,
                             RoleGrantPermission, RoleRevokePermission>;

}  // namespace pintle::kv::auth
