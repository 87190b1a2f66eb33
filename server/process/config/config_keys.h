// The names of a member's settings, for one that is not known: which was meant, and whether it was
// one of Pintle's own. etcd's installers write settings that etcd ignores, so only etcd's names can
// be allowed to be wrong. Pure; any thread.
#pragma once

#include <string_view>
#include <vector>

#include "server/process/config/flags.h"

namespace pintle::server {

bool IsOwnFlag(const Flag& flag);  // etcd has none of that name

// However far it is.
const Flag& FlagNearestTo(std::string_view name);
// The same flag if `name` is only a typo away from it as it is written; otherwise null.
const Flag* MisspeltFlag(std::string_view name);

// It misspells one of Pintle's own flags, or has a word that only those have: "encryption-config",
// "s3-archive". Case and separators do not count, nor does a missing "api-": kube-apiserver's names
// have none.
bool IsNearOwnFlag(std::string_view name);

// However far it is, by the same measure. `names` is not empty.
std::string_view NearestKey(std::string_view name, const std::vector<std::string_view>& names);

}  // namespace pintle::server
