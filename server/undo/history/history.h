// `pintle history`: the changes of a selection, as rows. Blocks.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "server/undo/history/command_groups.h"
#include "server/undo/history/differences.h"
#include "server/undo/history/object_changes.h"

namespace pintle::server::undo {

struct HistoryOptions {
  size_t limit = 100;  // in rows
  bool shows_values = false;
  bool includes_noise = false;
  bool unfolds = false;
  AdvisedFlags advised_flags{};
};

inline constexpr size_t kMaxListedInRow = 1000;  // folded changes; the others are only counted

struct HistoryRow {
  ChangeHeader change;
  std::shared_ptr<const ChangeGroup> group;  // null: a controller's, or a consequence
  bool is_terminating = false;
  std::shared_ptr<const ChangeHeader> cause;
  std::string field_manager;  // only if the author is unknown
  std::string problem;
  std::optional<std::string> value;  // of a plain key
  std::vector<FieldDifference> differences;
  // By kind of change and type. The list has only the first of them.
  std::map<std::pair<ChangeKind, std::string>, int64_t> consequence_counts;
  std::vector<ChangeHeader> consequences;
  // The other deletions of its request, or of a command that has deleted many objects of one type.
  // They are counted by type, which is empty for plain keys. The list has only the first of them.
  std::map<std::string, int64_t> companion_counts;
  std::vector<ChangeHeader> companions;
};

// What one run of the command shows.
struct HistoryListing {
  enum class Form : uint8_t {
    kVersions,     // of one object or key
    kLastChanges,  // of each key with a prefix, or of each object of a kind without a window
    kChanges,
  };
  Form form = Form::kChanges;
  std::vector<HistoryRow> rows;  // oldest first
  bool is_cut = false;
  bool has_gap = false;
  std::vector<std::string> notes;
};

// NOT_FOUND: the selection names what the past does not have. An uneventful window is no error.
absl::StatusOr<HistoryListing> ReadHistory(const Past& past, const ChangeSelection& selection,
                                           const ObjectDecoder& decoder,
                                           const HistoryOptions& options);

}  // namespace pintle::server::undo
