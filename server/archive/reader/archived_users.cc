#include "server/archive/reader/archived_users.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "kv/auth/auth_record.h"
#include "kv/record/record.h"
#include "server/archive/format/envelope.h"
#include "server/archive/reader/format1.h"
#include "server/archive/reader/time_search.h"

namespace pintle::server::archive {
namespace {

bool IsKeyOfLease(std::string_view key) {
  return key >= kv::kFirstStateKey && key < kv::EndOfLeaseKeys();
}

bool IsKeyOfUserOrRole(std::string_view key) {
  return key.starts_with(kv::auth::RoleKey("")) || key.starts_with(kv::auth::UserKey(""));
}

std::string KeyOfAuthSwitch() { return kv::ServerKey(kv::auth::kAuthMetaName); }

std::map<std::string, std::string> UsersAndRolesOf(const Contents& contents) {
  std::map<std::string, std::string> found;
  ForEachEntry(contents.entries, [&](std::string_view key, std::string_view value) {
    if (IsKeyOfUserOrRole(key)) found.emplace(key, value);
    return true;
  });
  return found;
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
  return IsCopyWithin(name, moment_.until);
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
    const bool may_count = Precedes(name) || (RecordsChanges(name) && !has_passed_);
    if (!may_count || IsForeignFile(contents.status()) || EndsBefore(name, missed_)) return;
    missed_ = name;
    fault_ = contents.status();
    return;
  }
  // A missing segment without records leaves no hole in the revisions. Only the next one names it.
  const std::string& path = contents->previous_path;
  const std::optional<FileName> previous = ParseFileName(path.substr(path.rfind('/') + 1));
  if (previous && RecordsChanges(*previous) && !previous->is_base() && !previous->has_records() &&
      AuthRevisionOf(contents->auth) != AuthRevisionOf(newest_.auth) &&
      !std::ranges::binary_search(moment_.series->segments, *previous, EndsBefore))
    Take(*previous, CorruptFile(path, "is missing"));
  for (const replica::StateChange& change : contents->changes) {
    has_doubtful_change_ |=
        change.at.revision == moment_.revision && MayBeMisdated(change.at, name, moment_.until);
    TakeChange(change);
  }
  if (!contents->has_all_changes && !has_passed_ &&
      (!incomplete_ || EndsBefore(*incomplete_, name)))
    incomplete_ = name;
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
  entries_ = UsersAndRolesOf(contents);
}

void ArchivedUsers::TakeChange(const replica::StateChange& change) {
  const replica::TimeMark& at = change.at;
  if (at.revision == moment_.revision) {
    has_doubtful_change_ |=
        moment_.is_time_doubtful || absl::AbsDuration(at.time - moment_.until) < at.error;
  }
  if (std::tie(at.revision, at.time) > std::tie(moment_.revision, moment_.until)) {
    if (change.key == KeyOfAuthSwitch() && (!next_switch_ || change.index < next_switch_->index))
      next_switch_ = change;
    return;
  }
  replica::StateChange& last = changes_[change.key];
  if (change.index >= last.index) last = change;
}

void ArchivedUsers::TakeLeases(const FileName& name, const Contents& contents) {
  ForEachEntry(contents.entries, [&](std::string_view key, std::string_view value) {
    if (!IsKeyOfLease(key)) return true;
    // A segment has a lease as it was at its end, and the ID may have been used again by then.
    std::string& known = leases_[std::string(key)];
    if (known.empty() || !RecordsChanges(name)) known = value;
    // Without recorded changes, nothing shows when a lease has ended.
    if (const auto lease = kv::ParseLease(value); lease && name.is_base() && RecordsChanges(name))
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
  const std::string switch_key = KeyOfAuthSwitch();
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

absl::StatusOr<std::optional<std::pair<FileName, Contents>>> ArchivedUsers::ReadNextCopy(
    const ArchiveFiles& files) const {
  // Of a backlog, only the last part has the settings. After so many, a base is nearer.
  constexpr size_t kMaxSegments = 32;
  const Series& series = *moment_.series;
  const auto is_later = [&](const FileName& name) {
    return !Precedes(name) && EndsBefore(newest_.name, name);
  };
  std::vector<FileName> names;
  std::ranges::copy_if(series.segments, std::back_inserter(names), is_later);
  if (names.size() > kMaxSegments) names.resize(kMaxSegments);
  if (const auto base = std::ranges::find_if(series.bases, is_later); base != series.bases.end())
    names.insert(std::ranges::upper_bound(names, *base, EndsBefore), *base);
  for (const FileName& name : names) {
    absl::StatusOr<Contents> contents = files.Read(series.Path(name));
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(contents.status()));
    if (contents.ok() && !contents->auth.empty()) return std::pair(name, *std::move(contents));
  }
  return std::nullopt;
}

// Every such change raises the auth revision by one, and that small record is kept even where the
// change itself is too large.
bool ArchivedUsers::IsUnchangedSinceCopy() const {
  if (!next_switch_) return false;
  const auto copy = kv::auth::ParseSwitch(newest_.auth);
  const auto next = kv::auth::ParseSwitch(next_switch_->value);
  return copy && next && next->enabled == copy->enabled && next->revision == copy->revision + 1;
}

absl::StatusOr<bool> ArchivedUsers::MayLackRevocation(const ArchiveFiles& files,
                                                      Replayed& replayed) const {
  // If only copies are kept, a change from before the time may be in a file that has not been read.
  const bool has_only_copies = !RecordsChanges(newest_.name);
  const bool is_time =
      moment_.until != absl::InfinitePast() && moment_.until != absl::InfiniteFuture();
  const bool has_incomplete_file = incomplete_ && EndsBefore(newest_.name, *incomplete_);
  const bool may_have_lost =
      has_incomplete_file || (has_only_copies && is_time && !has_passed_ && Precedes(newest_.name));
  if (newest_.auth.empty() || !may_have_lost || IsUnchangedSinceCopy()) return false;
  PINTLE_ASSIGN_OR_RETURN(const auto next, ReadNextCopy(files));
  const std::string settings = replayed.auth[KeyOfAuthSwitch()];
  const bool is_enabled = kv::auth::ParseSwitch(settings).value_or(kv::auth::AuthSwitch()).enabled;
  if (!next) return has_incomplete_file && (is_enabled || settings != newest_.auth);
  const auto& [name, copy] = *next;
  if (copy.auth == newest_.auth) return false;
  if (!copy.has_users) return true;
  std::map<std::string, std::string> later = UsersAndRolesOf(copy);
  later[KeyOfAuthSwitch()] = settings;
  if (copy.auth == settings) {
    replayed.auth = std::move(later);
    return false;
  }
  // A copy dates no change, so every new user would be a doubt. It revokes nothing, though.
  const auto later_settings = kv::auth::ParseSwitch(copy.auth);
  return RecordsChanges(name) || !later_settings || later_settings->enabled != is_enabled ||
         !std::ranges::includes(later, replayed.auth);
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
  PINTLE_ASSIGN_OR_RETURN(replayed.may_lack_revocation, MayLackRevocation(files, replayed));
  return absl::OkStatus();
}

}  // namespace pintle::server::archive
