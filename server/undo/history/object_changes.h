// The changes that `pintle history` shows, each with what it did and what seems to have caused it.
// Blocks. It keeps one value for each changed key, and no changes: the visitor copies what it
// needs.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/undo/history/change_selection.h"
#include "server/undo/history/object_decoder.h"
#include "server/undo/history/past.h"

namespace pintle::server::undo {

enum class ChangeKind : uint8_t {
  kCreated,
  kEdited,
  kDeleted,  // a deletion begins: the write sets deletionTimestamp, or removes the key at once
  kRemoved,  // the key goes, after a kDeleted that may precede the window
};

struct ChangeHeader {
  int64_t id = 0;  // increases within one read; a revision may have several changes
  int64_t revision = 0;
  absl::Time time;
  bool is_time_known = false;  // otherwise it happened before `time`
  ChangeKind kind = ChangeKind::kEdited;
  std::string key;  // as stored; ObjectKeys::Parse tells whether it is an object's
  ChangeAuthor author;
};

struct ObjectChange : ChangeHeader {
  // As stored, for ObjectDecoder. For kDeleted, `before` is the last version before the deletion.
  std::optional<std::string> before;  // nullopt: created, or the past does not have it
  std::optional<std::string> after;   // nullopt: the key is gone
  std::string uid;                    // empty: a plain key, or not decoded
  absl::Status problem;  // a version cannot be decoded, so `kind` follows from the key alone
  bool is_noise = false;
  bool is_routine = false;        // of a dependent, with no cause and by no known person
  bool is_terminating = false;    // `after` has a deletionTimestamp
  bool is_bulk_deletion = false;  // its request has deleted other keys too
  // Of the record of a Helm release. Empty: that version is absent or unreadable.
  std::string helm_status_before;
  std::string helm_status;
  std::string helm_release;     // as ObjectFacts has it
  int64_t create_revision = 0;  // 0: the key is gone

  // The first change of the chain that led to this one. Null: it is no consequence.
  std::shared_ptr<const ChangeHeader> cause;

  // Its key or an earlier one in the chain matches the selection.
  bool is_in_scope = false;
  // Also, its author or that of its cause matches.
  bool is_selected = false;
};

struct ChangeReading {
  // Heartbeats, Events and writes of status alone. Naming Leases or Events as a kind has them too.
  bool includes_noise = false;
  // False: only the selection's own keys are read, and no change has a cause.
  bool finds_causes = true;
  // False saves looking up `before` and decoding: objects count as plain keys.
  bool needs_before = true;
};

struct ChangesRead {
  bool has_gap = false;            // changes of the window may be missing
  std::vector<std::string> notes;  // sentences: gaps, and where the past ends
  // Each --etcd-prefix with objects that were seen, other than the selection's.
  std::set<std::string> other_prefixes;
};

// Visits in the order of revisions, also changes that are not selected. With a namespace in the
// selection, those in other namespaces may be left out, except for Helm's records.
using VisitObjectChange = std::function<absl::Status(const ObjectChange&)>;
absl::StatusOr<ChangesRead> ReadObjectChanges(const Past& past, const ChangeSelection& selection,
                                              const ObjectDecoder& decoder,
                                              const ChangeReading& reading,
                                              const VisitObjectChange& visit);

// The selection's own keys and window. It refers to `selection`.
absl::StatusOr<archive::ChangeQuery> QueryOf(const Past& past, const ChangeSelection& selection);
// The same, from the first to the last write of the selection's command.
absl::StatusOr<archive::ChangeQuery> FindCommand(const Past& past,
                                                 const ChangeSelection& selection);
std::vector<std::string> NotesOnMissingChanges(const archive::Extent& extent);
// The keys of the newest state and some deleted ones, in any order and repeatedly.
absl::Status VisitRecentKeys(const Past& past, const std::function<void(std::string_view)>& visit);

// For a search that found nothing: a sentence that names the prefixes of the other clusters in the
// store, or empty.
std::string OtherPrefixesAdvice(const Past& past, const ObjectKeys& keys);
std::string OtherPrefixesAdvice(const std::set<std::string>& prefixes);

}  // namespace pintle::server::undo
