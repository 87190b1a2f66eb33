// The checks that an etcd release makes when it applies an entry. Patch releases have
// added some, so the same entry is a write under one and an error under another.
//
// Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "kv/backend.h"
#include "raft/entry.h"
#include "server/convert/takeover/etcd_wal.h"

namespace pintle::server::takeover {

// "3.5.30" as {3, 5, 30}; what is not there is 0.
struct EtcdVersion {
  static EtcdVersion Parse(const std::string& text);

  int major = 0;
  int minor = 0;
  int patch = 0;
  friend auto operator<=>(const EtcdVersion&, const EtcdVersion&) = default;
};

// For kv::auth::Caller::unchecked.
uint8_t ChecksMissingIn(EtcdVersion version);

// A translated entry with a part that some releases do not check.
bool MayDependOnRelease(const raft::Entry& entry);

// For a stopped etcd, whose files do not name its release. FAILED_PRECONDITION: an entry after
// `position`, which is where `store` is, succeeds under some releases only.
absl::Status CheckReleaseDoesNotMatter(kv::Backend& store, const EtcdWal& wal,
                                       raft::Index position);

}  // namespace pintle::server::takeover
