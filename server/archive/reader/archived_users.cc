#include "server/archive/reader/archived_users.h"

#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/auth/auth_record.h"
#include "kv/record/record.h"
#include "server/archive/format/envelope.h"

namespace pintle::server::archive {

uint64_t AuthRevisionOf(const std::string& auth) {
  return kv::auth::ParseSwitch(auth).value_or(kv::auth::AuthSwitch()).revision;
}

void ArchivedUsers::Take(const FileName& name, const Contents& contents) {
  if (contents.auth.empty()) return;
  if (contents.index >= newest_.index) {
    newest_ = {name, contents.index, contents.auth};
    level_ = contents.origin.level;
  }
  if (contents.has_users && contents.index >= of_entries_.index) TakeEntries(name, contents);
}

void ArchivedUsers::TakeEntries(const FileName& name, const Contents& contents) {
  of_entries_ = {name, contents.index, contents.auth};
  entries_.clear();
  ForEachEntry(contents.entries, [&](std::string_view key, std::string_view value) {
    if (key >= kv::auth::RoleKey("")) entries_.emplace(key, value);
    return true;
  });
}

void ArchivedUsers::Miss(const FileName& name, const absl::Status& fault) {
  if (IsForeignFile(fault) || EndsBefore(name, missed_)) return;
  missed_ = name;
  fault_ = fault;
}

absl::StatusOr<std::map<std::string, std::string>> ArchivedUsers::Finish(const ArchiveFiles& files,
                                                                         const Series& series) {
  const uint64_t wanted = AuthRevisionOf(newest_.auth);
  // A base may have what a lost segment had, even if its pieces are corrupt.
  for (const FileName& name : series.bases) {
    if (AuthRevisionOf(of_entries_.auth) == wanted || name.last < of_entries_.name.last) continue;
    const absl::StatusOr<Contents> base = files.Read(series.Path(name));
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(base.status()));
    if (base.ok() && base->has_users && AuthRevisionOf(base->auth) == wanted)
      TakeEntries(name, *base);
  }
  if (AuthRevisionOf(of_entries_.auth) != wanted) {
    return CorruptFile(series.Path(newest_.name),
                       "follows a missing file, which changed users or roles");
  }
  if (may_be_outdated()) {
    if (IsKeyError(fault_) && !missed_.has_records()) return fault_;
    files.Warn(absl::StrCat("changes of etcd's users and roles after ", TimeText(newest_.name.time),
                            " may be missing"));
  }
  if (!newest_.auth.empty()) entries_[kv::ServerKey(kv::auth::kAuthMetaName)] = newest_.auth;
  return std::move(entries_);
}

}  // namespace pintle::server::archive
