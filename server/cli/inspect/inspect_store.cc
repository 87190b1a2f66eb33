#include <algorithm>
#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/status_macros.h"
#include "kv/record/gap.h"
#include "kv/record/record.h"
#include "kv/store.h"
#include "server/activity/printable.h"
#include "server/cli/client/live_keys.h"
#include "server/cli/inspect/inspect.h"
#include "server/cli/inspect/print_epochs.h"
#include "server/convert/conversion/leveldb_store.h"
#include "server/replica/cluster/cluster.h"
#include "server/storage/data_dir.h"
#include "server/storage/layout.h"
#include "server/storage/overlay_file_system.h"
#include "server/storage/store/manifest.h"

namespace pintle::server::cli::inspect {
namespace {

using activity::Printable;

absl::StatusOr<std::string> FindStore(storage::FileSystem& files, const std::string& path,
                                      std::ostream& out, bool& intact) {
  const std::string own = storage::Locate(files, {path, ""}).own.data_dir;
  const std::string member = own + storage::kMemberPath;
  if (!files.Exists(member)) return path;
  if (const auto text = files.ReadWhole(member + "/identity"); text.ok()) {
    const auto identity = storage::ParseIdentity(*text);
    intact = intact && identity.ok();
    out << "identity: " << (identity.ok() ? "intact" : identity.status().ToString()) << "\n";
  }
  PINTLE_ASSIGN_OR_RETURN(const storage::Stores stores, storage::StoresIn(files, own));
  PINTLE_RETURN_IF_ERROR(stores.pointer);
  return stores.active;
}

// All records as they lie there, by the first byte of their keys (docs/formats/kv-records.md).
bool PrintRecords(const kv::Backend& backend, std::ostream& out) {
  struct Sum {
    uint64_t count = 0;
    uint64_t bytes = 0;
  };
  std::map<char, Sum> sums;
  const auto count = [&](std::string_view key, std::string_view value) {
    Sum& sum = sums[key.empty() ? '\0' : key[0]];
    ++sum.count;
    sum.bytes += key.size() + value.size();
    if (key.starts_with('m')) {
      out << "meta " << Printable(key.substr(1)) << ": " << value.size() << " bytes "
          << absl::BytesToHexString({value.data(), std::min<size_t>(value.size(), 64)}) << "\n";
    }
    return true;
  };
  bool has_gaps = false;
  const auto print_gap = [&](const kv::Gap& gap, const absl::Status& error) {
    has_gaps = true;
    if (gap.record) {
      out << "CORRUPT: key " << Printable(gap.record->key) << " at revision "
          << gap.span.first.main;
    } else {
      out << "CORRUPT: unknown keys at revisions " << gap.span.first.main << " to "
          << gap.span.last.main;
    }
    out << ": " << error.message() << "\n";
    return true;
  };
  absl::Status scanned = kv::ScanAroundGaps(backend, {{}, kv::kLastRevision}, count, print_gap);
  scanned.Update(backend.Scan(kv::kFirstStateKey, std::string(8, '\xff'), count));
  for (const auto& [letter, sum] : sums) {
    out << "records '" << Printable(std::string_view(&letter, 1)) << "': " << sum.count << ", "
        << sum.bytes << " bytes\n";
  }
  if (!scanned.ok()) out << "CORRUPT: " << scanned.ToString() << "\n";
  return scanned.ok() && !has_gaps;
}

bool PrintKeys(const kv::ReadView& view, const InspectOptions& options, std::ostream& out) {
  kv::RangeRequest request;
  request.range = PrefixRange(options.prefix);
  request.limit = options.limit;
  const absl::StatusOr<kv::RangeResult> range = view.Range(request);
  if (!range.ok()) {
    out << "CORRUPT: " << range.status().ToString() << "\n";
    return false;
  }
  out << "keys: " << range->count << ", shown: " << range->kvs.size() << "\n";
  bool intact = true;
  for (const auto& encoded : range->kvs) {
    kv::KeyValueView pair;
    if (encoded == nullptr || !kv::ParseKeyValue(*encoded, pair)) {
      out << "CORRUPT: unreadable key-value pair\n";
      intact = false;
      continue;
    }
    out << "key " << Printable(pair.key) << ": created at revision " << pair.create_revision
        << ", modified at " << pair.mod_revision << ", version " << pair.version << ", "
        << pair.value.size() << " bytes";
    if (pair.lease.value() != 0) out << ", lease " << pair.lease.value();
    out << "\n";
  }
  return intact;
}

}  // namespace

absl::StatusOr<bool> InspectStore(storage::FileSystem& files, const std::string& path,
                                  const InspectOptions& options, std::ostream& out) {
  bool intact = true;
  PINTLE_ASSIGN_OR_RETURN(const std::string folder, FindStore(files, path, out, intact));
  PINTLE_RETURN_IF_ERROR(files.List(folder).status());
  if (!files.Exists(folder + "/" + storage::Manifest::kFileName) &&
      !conversion::LeveldbStore::IsIn(files, folder)) {
    out << "store " << folder << ": not a store, or CORRUPT: no manifest\n";
    return false;
  }
  storage::OverlayFileSystem overlay(files);
  auto backend = conversion::OpenAnyStore(overlay, folder);
  if (!backend.ok()) {
    out << "store " << folder << ": CORRUPT: " << backend.status().ToString() << "\n";
    return false;
  }
  out << "store " << folder << "\n";
  intact = PrintRecords(**backend, out) && intact;
  const absl::StatusOr<replica::EpochChain> epochs = replica::ReadEpochChain(**backend);
  if (!epochs.ok()) out << "CORRUPT: " << epochs.status().message() << "\n";
  PrintEpochs(epochs.value_or(replica::EpochChain()), out);
  auto store = kv::Store::Open(**backend, {.value_cache_bytes = size_t{1} << 20});
  if (!store.ok()) {
    out << "CORRUPT: " << store.status().ToString(absl::StatusToStringMode::kWithNoExtraData)
        << "\n";
    return false;
  }
  const std::shared_ptr<const kv::ReadView> view = (*store)->view();
  out << "applied up to raft index " << (*store)->sequence().value() << ", term "
      << (*store)->term() << ", hash chain " << absl::StrFormat("%016x", (*store)->hash())
      << ", revision " << view->revision() << ", compacted at " << view->compact_revision() << ", "
      << (*store)->size_bytes() << " bytes, " << view->Leases().size() << " leases\n";
  return PrintKeys(*view, options, out) && intact && epochs.ok();
}

}  // namespace pintle::server::cli::inspect
