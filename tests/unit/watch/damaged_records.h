// A backend in which chosen records are unreadable (ApplyLoop::MoveTo). One thread.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "kv/record/gap.h"
#include "kv/record/memory_backend.h"
#include "kv/record/record.h"

namespace pintle::watch::testing {

class DamagedRecords final : public kv::MemoryBackend {
 public:
  absl::StatusOr<std::string> Get(std::string_view key) const override {
    auto value = MemoryBackend::Get(key);
    if (absl::Status read = Check(key, value.value_or("")); !read.ok()) return read;
    return value;
  }
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    absl::Status read;
    const auto until_damage = [&](std::string_view key, std::string_view value) {
      read = Check(key, value);
      return read.ok() && visit(key, value);
    };
    MemoryBackend::Scan(first, last, until_damage).IgnoreError();
    return read;
  }

  std::set<kv::Revision> unreadable;
  bool names_keys = true;

 private:
  absl::Status Check(std::string_view key, std::string_view value) const {
    const auto id = kv::ParseRecordKey(key);
    if (!id || !unreadable.contains(id->revision)) return absl::OkStatus();
    kv::Gap gap{.span = {id->revision, id->revision}};
    if (kv::KeyValueView pair; names_keys && kv::ParseKeyValue(value, pair))
      gap.record = {.key = std::string(pair.key), .version = pair.version};
    return kv::UnreadableError("bad block", gap);
  }
};

}  // namespace pintle::watch::testing
