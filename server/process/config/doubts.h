// Values that can be read, but that a person hardly meant as they read: `None` as a path, or a list
// that is separated by spaces. A setter applies such a value and returns the doubt. SetFlag makes
// it an error for Pintle's own settings, and a warning for those of etcd and kube-apiserver, which
// keep their meaning. docs/reference/settings.md has the rules. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace pintle::server {

absl::Status Doubt(const std::string& why);
bool IsDoubt(const absl::Status& status);

// "none", "off", "false" and the like, in any case.
bool MeansNoArchive(std::string_view value);

// Each returns OK or a doubt.
absl::Status DoubtOfText(std::string_view value);
absl::Status DoubtOfPath(std::string_view value);
// For an item of a list whose items have no spaces.
absl::Status DoubtOfItem(std::string_view item);
absl::Status DoubtOfSeparator();

}  // namespace pintle::server
