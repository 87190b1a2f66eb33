#include "server/archive/reader/archived_users.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "kv/auth/auth_record.h"
#include "kv/record/record.h"
#include "server/archive/format/envelope.h"
#include "server/archive/reader/time_search.h"

namespace pintle::server::archive {
namespace {

bool IsKeyOfLease(std::string_view key) {
  return key >= kv::kFirstStateKey && key < kv::EndOfLeaseKeys();
}

bool IsKeyOfUserOrRole(std::string_view key) {
  return key.starts_with(kv::auth::RoleKey("")) || key.starts_with(kv::auth::UserKey(""));
}

// Whether a step of the clock between a change and its file's date may have put the change on the
// wrong side of `time`. The search for a time does not see the changes.
bool MayBeMisdated(const replica::TimeMark& at, const FileName& file, absl::Time time) {
  if (file.is_late || at.epoch_number != file.epoch_number) return false;
  const absl::Time corrected = file.time - (file.elapsed - at.elapsed);
  return absl::AbsDuration(corrected - at.time) > kHarmlessStep &&
         (corrected > time) != (at.time > time);
}

}  // namespace

uint64_t AuthRevisionOf(const std::string& auth) {
  return kv::auth::ParseSwitch(auth).value_or(kv::auth::AuthSwitch()).revision;
}

bool ArchivedUsers::Precedes(const FileName& name) const {
  if (name.last != moment_.revision) return name.last < moment_.revision;
  // Format 1 does not say what was changed before a write, and what after it.
  return name.time <= moment_.until || (name.is_format1() && moment_.until == absl::InfinitePast());
}

void ArchivedUsers::TakeBase(const FileName& name, const Contents& contents) {
  if (name.is_base()) base_index_ = contents.index;
  if (contents.auth.empty()) return;
  if (contents.index >= newest_.index) {
    newest_ = {name, contents.index, contents.auth};
    level_ = contents.origin.level;
  }
  if (contents.has_users && contents.index >= of_entries_.index) TakeEntries(name, contents);
}

void ArchivedUsers::Take(const FileName& name, const absl::StatusOr<Contents>& contents) {
  if (!contents.ok()) {
    const bool may_count = Precedes(name) || (!name.is_format1() && !has_passed_);
    if (!may_count || IsForeignFile(contents.status()) || EndsBefore(name, missed_)) return;
    missed_ = name;
    fault_ = contents.status();
    return;
  }
  // A missing segment without records leaves no hole in the revisions. Only the next one names it.
  const std::string& path = contents->previous_path;
  const std::optional<FileName> previous = ParseFileName(path.substr(path.rfind('/') + 1));
  if (previous && !previous->is_format1() && !previous->is_base() && !previous->has_records() &&
      AuthRevisionOf(contents->auth) != AuthRevisionOf(newest_.auth) &&
      !std::ranges::binary_search(moment_.series->segments, *previous, EndsBefore))
    Take(*previous, CorruptFile(path, "is missing"));
  for (const replica::StateChange& change : contents->changes) {
    has_doubtful_change_ |=
        change.at.revision == moment_.revision && MayBeMisdated(change.at, name, moment_.until);
    TakeChange(change);
  }
  const bool is_nearest_copy = !contents->has_all_changes && name.has_records() &&
                               name.last == moment_.revision &&
                               moment_.until == absl::InfinitePast();
  if (Precedes(name) || is_nearest_copy) return TakeBase(name, *contents);
  has_passed_ |= contents->has_all_changes;
  // The files that replace an unreadable one's writes have its changes too.
  if (has_passed_ && missed_.has_records()) fault_ = absl::OkStatus();
}

void ArchivedUsers::TakeEntries(const FileName& name, const Contents& contents) {
  of_entries_ = {name, contents.index, contents.auth};
  entries_.clear();
  ForEachEntry(contents.entries, [&](std::string_view key, std::string_view value) {
    if (IsKeyOfUserOrRole(key)) entries_.emplace(key, value);
    return true;
  });
}

void ArchivedUsers::TakeChange(const replica::StateChange& change) {
  const replica::TimeMark& at = change.at;
  if (at.revision > moment_.revision) return;
  if (at.revision == moment_.revision) {
    has_doubtful_change_ |=
        moment_.is_time_doubtful || absl::AbsDuration(at.time - moment_.until) < at.error;
    if (at.time > moment_.until) return;
  }
  replica::StateChange& last = changes_[change.key];
  if (change.index >= last.index) last = change;
}

void ArchivedUsers::TakeLeases(const FileName& name, const Contents& contents) {
  ForEachEntry(contents.entries, [&](std::string_view key, std::string_view value) {
    if (!IsKeyOfLease(key)) return true;
    // A segment has a lease as it was at its end, and the ID may have been used again by then.
    std::string& known = leases_[std::string(key)];
    if (known.empty() || name.is_format1()) known = value;
    // After a base of format 1, nothing shows when a lease has ended.
    if (const auto lease = kv::ParseLease(value); lease && name.is_base() && !name.is_format1())
      leases_of_base_.insert(lease->id);
    return true;
  });
}

// A base may have what a lost segment had, even if its pieces are corrupt.
absl::Status ArchivedUsers::FindLostCopy(const ArchiveFiles& files) {
  const Series& series = *moment_.series;
  const uint64_t wanted = AuthRevisionOf(newest_.auth);
  for (const FileName& name : series.bases) {
    if (AuthRevisionOf(of_entries_.auth) == wanted || name.last < of_entries_.name.last) continue;
    const absl::StatusOr<Contents> base = files.Read(series.Path(name));
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(base.status()));
    if (base.ok() && base->has_users && AuthRevisionOf(base->auth) == wanted)
      TakeEntries(name, *base);
  }
  if (AuthRevisionOf(of_entries_.auth) == wanted) return absl::OkStatus();
  return CorruptFile(series.Path(newest_.name),
                     "follows a missing file, which changed users or roles");
}

void ArchivedUsers::ApplyChanges(Replayed& replayed) const {
  const std::string switch_key = kv::ServerKey(kv::auth::kAuthMetaName);
  replayed.auth = entries_;
  if (!newest_.auth.empty()) replayed.auth[switch_key] = newest_.auth;
  for (const auto& [key, value] : leases_) replayed.leases[key] = value;
  replayed.live_leases = leases_of_base_;
  for (const auto& [key, change] : changes_) {
    if (IsKeyOfLease(key) && change.index > base_index_) {
      const auto known = leases_.find(key);
      const bool has_ended = change.value.empty();
      if (has_ended && known == leases_.end()) continue;
      const auto lease = kv::ParseLease(has_ended ? known->second : change.value);
      if (lease) replayed.live_leases.erase(lease->id);
      if (!lease || has_ended) continue;
      replayed.live_leases.insert(lease->id);
      replayed.leases[key] = change.value;
    } else if ((IsKeyOfUserOrRole(key) || key == switch_key) && change.index > newest_.index) {
      replayed.auth[key] = change.value;
      if (change.value.empty()) replayed.auth.erase(key);
    }
  }
}

absl::Status ArchivedUsers::Finish(const ArchiveFiles& files, Replayed& replayed) {
  if (has_doubtful_change_) {
    return base::WithAdvice(
        absl::FailedPreconditionError(absl::StrCat(
            TimeText(moment_.until), " is ambiguous, because a member's clock was wrong when ",
            "users, roles or leases were changed after revision ", moment_.revision)),
        absl::StrCat("Use ", FlagsFor(*moment_.series, moment_.revision), "."));
  }
  PINTLE_RETURN_IF_ERROR(FindLostCopy(files));
  replayed.auth_may_be_outdated = !fault_.ok() && EndsBefore(newest_.name, missed_);
  if (replayed.auth_may_be_outdated) {
    if (IsKeyError(fault_) && !missed_.has_records()) return fault_;
    files.Warn(absl::StrCat("changes of etcd's users and roles after ", TimeText(newest_.name.time),
                            " may be missing"));
  }
  replayed.origin.level = level_;
  ApplyChanges(replayed);
  return absl::OkStatus();
}

}  // namespace pintle::server::archive
