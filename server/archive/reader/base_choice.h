// The choice of a base from which intact files lead to a state. It checks them all beforehand,
// because a replay cannot take back what it has delivered. Blocks; errors are the bucket's.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/archive/reader/catalog.h"

namespace pintle::server::archive {

// The moment's own, an older one, or a later one whose history has the revision. If none will do,
// it is the moment's own, whose replay names the fault.
absl::StatusOr<FileName> ChooseBase(const ArchiveFiles& files, const Moment& moment,
                                    size_t threads);

absl::StatusOr<std::vector<std::string>> PiecesOf(const Series& series, const FileName& name,
                                                  const Contents& base);

}  // namespace pintle::server::archive
