// Reading and writing what tokens and reviews say. Pure.
#pragma once

#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

// Kubernetes' UserInfo.
inline Json UserInfoOf(const User& user) {
  Json info = {{"username", user.name}};
  if (!user.uid.empty()) info["uid"] = user.uid;
  if (!user.groups.empty()) info["groups"] = user.groups;
  if (!user.extra.empty()) info["extra"] = user.extra;
  return info;
}

// Decoded; empty if the Secret lacks it.
inline std::string SecretValue(const Json& secret, std::string_view key) {
  return BytesAt(secret, {"data", key});
}

}  // namespace pintle::server::kube
