// The settings and files that this release accepts, but reads differently from an earlier one.
// Every such change gets a row in differences.cc, and an upgrade step in the release notes. Blocks.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/cli/host/installation.h"

namespace pintle::server::cli {

using ReleaseNumber = std::array<int, 3>;
// "1.3.0", also within a Debian version such as "1:1.3.0+bookworm".
std::optional<ReleaseNumber> ParseReleaseNumber(const std::string& text);

struct ReadingChange {
  absl::Status what;  // with advice that both releases can follow
  bool is_harmless;   // nothing that works today stops working, so the check still passes
};

// Those that came after the release `from`, and after 1.3.0, whose own check has the earlier ones.
std::vector<ReadingChange> ReadingChangesOf(const Installation& member, ReleaseNumber from);

}  // namespace pintle::server::cli
