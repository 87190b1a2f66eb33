#include "server/cli/past/tenant_store.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "kv/record/memory_backend.h"
#include "kv/record/record.h"
#include "server/activity/printable.h"
#include "server/archive/reader/fold.h"
#include "server/cli/core/terminal.h"
#include "server/undo/history/object_changes.h"

namespace pintle::server::cli {
namespace {

// Until `visit` returns false.
absl::Status VisitStoredChanges(const kv::BackendReader& backend,
                                const std::function<bool(const archive::Change&)>& visit) {
  return backend.Scan(kv::FirstRecordKey(0), kv::kFirstStateKey,
                      [&visit](std::string_view key, std::string_view value) {
                        const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
                        archive::Change change{.id = id.value_or(kv::RecordId())};
                        return !id || !kv::ParseKeyValue(value, change.pair) || visit(change);
                      });
}

}  // namespace

absl::StatusOr<TenantStore> CopyTenant(const kv::BackendReader& whole, int64_t revision,
                                       const undo::ObjectKeys& keys,
                                       const undo::ObjectDecoder& decoder) {
  TenantStore tenant{.backend = std::make_unique<kv::MemoryBackend>()};
  archive::Fold fold(*tenant.backend);
  absl::Status added;
  const auto copy = [&](const archive::Change& change) {
    if (!keys.Parse(change.pair.key)) return true;
    kv::KeyValue pair = archive::CopyOf(change.pair);
    pair.value = decoder.Plaintext(pair.key, pair.value).value_or(pair.value);
    pair.key = keys.UnderDefaultPrefix(pair.key);
    const std::string encoded = kv::EncodeKeyValue(pair);
    added = fold.Add(
        {.id = change.id, .pair = {.key = pair.key, .lease = pair.lease}, .encoded = encoded});
    return added.ok();
  };
  PINTLE_RETURN_IF_ERROR(VisitStoredChanges(whole, copy));
  PINTLE_RETURN_IF_ERROR(added);
  PINTLE_RETURN_IF_ERROR(fold.Finish(revision, {}));
  PINTLE_ASSIGN_OR_RETURN(tenant.store, kv::Store::Open(*tenant.backend, {}));
  return tenant;
}

absl::Status CheckEtcdPrefix(const kv::BackendReader& whole, const undo::ObjectKeys& keys) {
  std::set<std::string> others;
  bool has_objects = false;
  const auto look = [&](const archive::Change& change) {
    has_objects = keys.Parse(change.pair.key).has_value();
    others.emplace(undo::EtcdPrefixOf(change.pair.key, change.pair.value));
    return !has_objects;
  };
  PINTLE_RETURN_IF_ERROR(VisitStoredChanges(whole, look));
  if (has_objects) return absl::OkStatus();
  others.erase("");
  const std::string text = "found no objects under " + activity::Printable(keys.prefix());
  if (!keys.is_default())
    return base::WithAdvice(absl::NotFoundError(text), undo::OtherPrefixesAdvice(others));
  if (!others.empty()) Warn(text + ". " + undo::OtherPrefixesAdvice(others));
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
