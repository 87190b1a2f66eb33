// The values of `format` that kube-apiserver 1.34 checks strings against. Pure; any thread.
#pragma once

#include <string_view>

namespace pintle::model {

using FormatCheck = bool (*)(std::string_view text);

// Null for a format that is not checked. Dashes in `name` do not count.
FormatCheck FindStringFormat(std::string_view name);

}  // namespace pintle::model
