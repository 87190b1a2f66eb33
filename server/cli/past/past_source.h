// PastSource: where a command finds the past: in an archive, a backup file or a store. Blocks.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/archive/bucket/location.h"
#include "server/undo/history/object_decoder.h"
#include "server/undo/history/past.h"

namespace pintle::server::cli {

using undo::DescribeState;
using undo::ParseWhen;
using undo::Past;

class Client;

struct PastSource {
  std::string from{};               // an archive's URL, or a backup file
  std::shared_ptr<Client> store{};  // instead: the history that a running member has not compacted
  std::string series{};
  std::string key_file{};
  std::string backup_key_file{};  // without key_file: for a backup that turns out to be encrypted
  std::string credentials_file{};
  bool allows_unencrypted = false;
  std::vector<std::string> environment{};
  uint32_t settings_owner = 0;  // as in archive::Location
  bool accepts_loss = false;    // a state may lack writes from before its time
};

archive::Location LocationOf(const PastSource& source);
// A URL or a directory.
bool IsArchive(const std::string& from);
absl::StatusOr<std::unique_ptr<archive::ArchiveFiles>> OpenArchiveFiles(const PastSource& source);

absl::StatusOr<std::unique_ptr<Past>> OpenPast(const PastSource& source);
// NOT_FOUND: there is no archive, though the URL may be a backup's.
absl::StatusOr<std::unique_ptr<Past>> OpenArchivePast(const PastSource& source);
std::unique_ptr<Past> PastOfArchive(std::unique_ptr<archive::ArchiveFiles> files,
                                    archive::Catalog catalog, bool accepts_loss);

// `encryption_file`: an EncryptionConfiguration; may be empty.
absl::StatusOr<undo::ObjectDecoder> OpenDecoder(const std::string& encryption_file,
                                                const undo::ObjectKeys& keys);

}  // namespace pintle::server::cli
