// EtcdLog: writes a write-ahead log as etcd does, for tests: records in files, with their running
// checksum. What each message holds is said in server/convert/takeover/etcd_wal.h.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/str_format.h"
#include "base/byte_codec.h"
#include "base/crc32c.h"

namespace pintle::server::takeover {

class EtcdLog {
 public:
  static constexpr uint64_t kMember = 0xa1;
  static constexpr uint64_t kCluster = 0xc1;

  EtcdLog() {
    Begin();
    Snapshot(0, 0);
  }

  // Of the file that is being written, and what is in it.
  std::string name() const { return absl::StrFormat("%016x-%016x.wal", sequence_, first_); }
  const std::string& bytes() const { return bytes_; }

  // The next file; who calls has kept the last one.
  void Cut() {
    ++sequence_;
    first_ = last_ + 1;
    Begin();
  }

  void Entry(uint64_t term, uint64_t index, std::string_view data, uint64_t type = 0) {
    std::string entry;
    Number(entry, 1, type);
    Number(entry, 2, term);
    Number(entry, 3, index);
    if (!data.empty()) base::AppendMessageField(entry, 4, data);
    Record(2, entry);
    last_ = index;
  }
  void State(uint64_t term, uint64_t vote, uint64_t commit) {
    std::string state;
    Number(state, 1, term);
    Number(state, 2, vote);
    Number(state, 3, commit);
    Record(3, state);
  }
  void Snapshot(uint64_t term, uint64_t index) {
    std::string snapshot;
    Number(snapshot, 1, index);
    Number(snapshot, 2, term);
    Record(5, snapshot);
  }

  // etcd's Protobuf 2 writes zeros, too.
  static void Number(std::string& out, uint32_t field, uint64_t value) {
    base::AppendVarint(out, uint64_t{field} << 3);
    base::AppendVarint(out, value);
  }

 private:
  void Begin() {
    bytes_.clear();
    Record(4, "");
    std::string metadata;
    Number(metadata, 1, kMember);
    Number(metadata, 2, kCluster);
    Record(1, metadata);
  }

  void Record(uint64_t type, std::string_view data) {
    if (type != 4) checksum_ = base::ExtendCrc32c(checksum_, data);
    std::string record;
    Number(record, 1, type);
    Number(record, 2, checksum_);
    if (!data.empty()) base::AppendMessageField(record, 3, data);
    const uint64_t padding = (8 - record.size() % 8) % 8;
    uint64_t length = record.size();
    if (padding != 0) length |= (0x80 | padding) << 56;
    base::AppendFixed64(bytes_, length);
    bytes_ += record + std::string(padding, '\0');
  }

  uint64_t sequence_ = 0;
  uint64_t first_ = 0;
  uint64_t last_ = 0;
  uint32_t checksum_ = 0;
  std::string bytes_;
};

}  // namespace pintle::server::takeover
