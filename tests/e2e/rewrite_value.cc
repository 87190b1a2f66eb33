// e2e_rewrite_value STORE [KEY VALUE]: changes the newest stored value of a key in the files of a
// stopped member, as a disk that lies would, but with checksums that are right: nothing but a
// comparison with the other members can find it. STORE: <data-dir>/member/store-<n>.
// Without KEY and VALUE, it changes the hash chain, as if the member had another history.
#include <filesystem>
#include <iostream>
#include <string>
#include <string_view>

#include "base/status_macros.h"
#include "kv/record/record.h"
#include "kv/types.h"
#include "server/storage/store/segment_store.h"

namespace {

using pintle::kv::KeyValueView;
using pintle::server::storage::SegmentStore;

// Segments are immutable, so the whole store is written again.
absl::Status Rewrite(const std::string& directory, std::string_view key, std::string_view value) {
  PINTLE_ASSIGN_OR_RETURN(auto store, SegmentStore::Open({.directory = directory}));
  pintle::kv::BackendBatch all{.sequence = store->durable_sequence()};
  size_t newest = SIZE_MAX;
  PINTLE_RETURN_IF_ERROR(store->Scan("", "~", [&](std::string_view at, std::string_view bytes) {
    KeyValueView pair;
    if (pintle::kv::ParseRecordKey(at) && pintle::kv::ParseKeyValue(bytes, pair) && pair.key == key)
      newest = all.ops.size();
    all.Put(std::string(at), std::string(bytes));
    return true;
  }));
  if (newest == SIZE_MAX) return absl::NotFoundError("no such key");
  KeyValueView pair;
  pintle::kv::ParseKeyValue(*all.ops[newest].value, pair);
  pair.value = value;
  all.ops[newest].value = pintle::base::SharedBytes(pintle::kv::EncodeKeyValue(pair));
  store.reset();
  std::filesystem::remove_all(directory);
  PINTLE_ASSIGN_OR_RETURN(store, SegmentStore::Open({.directory = directory}));
  PINTLE_RETURN_IF_ERROR(store->Apply(all));
  return store->Flush();
}

absl::Status ChangeChain(const std::string& directory) {
  PINTLE_ASSIGN_OR_RETURN(const auto store, SegmentStore::Open({.directory = directory}));
  PINTLE_ASSIGN_OR_RETURN(const std::string stored, store->Get(pintle::kv::StateKey()));
  pintle::kv::StoredState state = pintle::kv::ParseState(stored).value();
  state.hash ^= 1;
  pintle::kv::BackendBatch batch;
  batch.Put(pintle::kv::StateKey(), pintle::kv::EncodeState(state));
  PINTLE_RETURN_IF_ERROR(store->Apply(batch));
  return store->Flush();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2 && argc != 4) {
    std::cerr << "usage: e2e_rewrite_value STORE [KEY VALUE]\n";
    return 2;
  }
  const absl::Status status = argc == 2 ? ChangeChain(argv[1]) : Rewrite(argv[1], argv[2], argv[3]);
  if (status.ok()) return 0;
  std::cerr << status << "\n";
  return 1;
}
