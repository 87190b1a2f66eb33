// An etcd's log after anything has happened to it: any bytes, good files that something has
// damaged, or a good one with any entry (the first byte says which). It is read or refused with a
// reason; what it gives back has no gaps, and can be taken over or is refused with a reason, too.
#include "server/convert/takeover/etcd_wal.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "server/convert/takeover/etcd_entry.h"
#include "tests/fuzz/edits.h"
#include "tests/unit/server/convert/takeover/etcd_log.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::takeover {
namespace {

const std::string kFolder = "/wal";

void Write(storage::FileSystem& files, const std::string& name, std::string_view bytes) {
  const auto file = *files.OpenForWrite(kFolder + "/" + name);
  PINTLE_CHECK(file->WriteAt(0, std::span(&bytes, 1)).ok(), "memory is a disk that works");
}

std::string Put(std::string_view key) {
  std::string put;
  base::AppendBytesField(put, 1, key);
  std::string request;
  base::AppendVarintField(request, 1, 77);
  base::AppendMessageField(request, 4, put);
  return request;
}

enum class Input { kFile, kEntry, kEdits };

void Read(Input kind, std::string_view input) {
  storage::MemoryFileSystem files;
  PINTLE_CHECK(files.MakeFolder(kFolder).ok(), "memory is a disk that works");
  EtcdLog log;
  for (uint64_t i = 1; i <= 9; ++i) log.Entry(1, i, Put("key"));
  if (kind == Input::kEntry) log.Entry(1, 10, input);
  if (kind == Input::kEdits) {
    Write(files, log.name(), fuzz::Edited(log.bytes(), input.substr(0, input.size() / 2)));
    log.Cut();
    log.Entry(2, 9, Put("other"));
    log.State(2, 1, 8);
    input.remove_prefix(input.size() / 2);
  }
  Write(files, log.name(),
        kind == Input::kFile    ? std::string(input)
        : kind == Input::kEntry ? log.bytes()
                                : fuzz::Edited(log.bytes(), input));
  const auto wal = EtcdWal::Read(files, kFolder,
                                 [](const char*, uint64_t, uint64_t) { return absl::OkStatus(); });
  if (!wal.ok()) {
    PINTLE_CHECK(!wal.status().message().empty(), "refused without a reason");
    return;
  }
  for (raft::Index i = (*wal)->first(); i <= (*wal)->last(); ++i) {
    const EtcdWal::Entry& entry = (*wal)->At(i);
    const auto data = (*wal)->DataOf(i);
    PINTLE_CHECK(data.ok(), "memory is a disk that works");
    const auto translated = Translated({raft::Term(entry.term), i}, entry.type, *data);
    PINTLE_CHECK(translated.ok() || !translated.status().message().empty(),
                 "refused without a reason");
  }
}

}  // namespace
}  // namespace pintle::server::takeover

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using pintle::server::takeover::Input;
  if (size < 1) return 0;
  const std::string_view rest(reinterpret_cast<const char*>(data) + 1, size - 1);
  const Input kind = data[0] % 4 == 0   ? Input::kFile
                     : data[0] % 4 == 1 ? Input::kEntry
                                        : Input::kEdits;
  pintle::server::takeover::Read(kind, rest);
  return 0;
}
