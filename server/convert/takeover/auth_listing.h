// AuthListing: what etcd's API shows of users and roles, as lines that can be compared and printed.
// That leaves out passwords. One thread.
#pragma once

#include <set>
#include <string>

#include "kv/auth_state.h"

namespace pintle::server::takeover {

struct AuthListing {
  static AuthListing Of(const kv::auth::AuthState& state);

  void AddEnabled();
  void AddUser(const std::string& user);
  void AddGrant(const std::string& user, const std::string& role);
  void AddRole(const std::string& role);
  void AddPermission(const std::string& role, const kv::auth::Permission& permission);

  std::set<std::string> lines;
};

}  // namespace pintle::server::takeover
