// AuthorRoles: tells controllers and API servers from people.
//
// Controllers may run under any user, even an administrator's. So if the name does not tell, this
// reads who renewed Leases around the change in question. Blocks.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "server/cli/past/object_changes.h"

namespace pintle::server::cli {

enum class AuthorRole : uint8_t {
  kPerson,
  kEither,  // the author is unknown, or a user that a controller runs as and a person may share
  kController,
};

// One of the users of Kubernetes' own components.
bool IsComponentUser(std::string_view author);
bool IsServiceAccountUser(std::string_view author);

class AuthorRoles {
 public:
  AuthorRoles(const Past& past, const ObjectKeys& keys) : past_(past), keys_(keys) {}

  AuthorRole RoleOf(const ChangeHeader& change);
  // The author is the etcd user of a kube-apiserver. Only for an object in that server's encoding.
  bool IsApiServer(const ChangeHeader& change);
  // Controllers without leader election are known by this.
  void NoteStatusWrite(const std::string& author, const ObjectKey& object);

 private:
  void ReadLeasesAround(const ChangeHeader& change);
  bool RenewsLease(const archive::Change& write);

  const Past& past_;
  const ObjectKeys& keys_;
  std::set<std::string> controllers_;
  std::set<std::string> api_servers_;
  std::map<std::string, std::string> renew_times_;  // by key
  int64_t read_through_ = 0;
};

}  // namespace pintle::server::cli
