// `pintle history`: the versions of one object or key, or the last change of each of several.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/cli/past/object_decoder.h"
#include "server/cli/past/past.h"
#include "server/cli/past/target.h"

namespace pintle::server::cli {

struct HistoryOptions {
  absl::Time since = absl::InfinitePast();
  size_t limit = 100;  // the newest versions, or rows
  bool shows_all = false;
};

// NOT_FOUND: nothing matches.
absl::StatusOr<std::string> HistoryText(const Past& past, const Target& target,
                                        const ObjectDecoder& decoder,
                                        const HistoryOptions& options);

}  // namespace pintle::server::cli
