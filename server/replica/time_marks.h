// When and by whom revisions were written, and what changed between them. Plain values.
#pragma once

#include <cstdint>
#include <string>

#include "absl/time/time.h"

namespace pintle::server::replica {

// The revisions after the previous mark, up to this one, were written at `time`.
struct TimeMark {
  int64_t revision = 0;
  absl::Time time;
  bool is_late = false;  // they were written earlier, at an unknown time
  // As in their Stamp. The number is 0 before feature level 6, and in a late mark.
  uint64_t epoch_number = 0;
  absl::Duration elapsed{};
  absl::Duration error{};

  friend bool operator==(const TimeMark&, const TimeMark&) = default;
};

struct Authorship {
  int64_t first_revision = 0;
  int64_t last_revision = 0;
  std::string user;  // as EncodeAuthor has it

  friend bool operator==(const Authorship&, const Authorship&) = default;
};

// A change of a lease, a user, a role or the authentication settings, which has no revision.
struct StateChange {
  uint64_t index = 0;  // of its log entry, which may have several
  // `at.revision` is the store's before that entry, so the change is part of every later revision.
  TimeMark at{};
  std::string key{};    // as in the store
  std::string value{};  // empty: it was deleted

  friend bool operator==(const StateChange&, const StateChange&) = default;
};

}  // namespace pintle::server::replica
