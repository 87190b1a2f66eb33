// BackupPlace: where a command puts or finds a backup: a file, the standard output or an S3 object.
// It decrypts what it reads. Blocks.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "server/archive/bucket/s3_bucket.h"
#include "server/archive/format/keys.h"
#include "server/cli/past/past_options.h"
#include "server/cli/past/scratch.h"

namespace pintle::server::cli {

struct BackupPlace {
  // A path or a prefix that ends in '/' gets a name with the current time. `past` has the flags for
  // the credentials and the keys, and this machine's member supplies the rest.
  static absl::StatusOr<BackupPlace> Of(const std::string& text, PastOptions past);
  // For a source that is complete.
  static absl::StatusOr<BackupPlace> At(const PastSource& source);
  // Whether `Of` has made up such a name, also in an earlier release.
  static bool IsStampedName(const std::string& name);

  bool is_output() const { return text == "-" || text == "/dev/stdout"; }
  // The plaintext of a backup in `directory`. It must not outlive this. NOT_FOUND: there is none.
  absl::StatusOr<archive::ByteSource> Open(const std::string& other) const;
  // The path of a file with the plaintext, which is in `scratch` unless it is the backup itself.
  absl::StatusOr<std::string> Fetch(std::unique_ptr<Scratch>& scratch) const;
  // A file or an object appears only if `produce` succeeds. Without keys, it is not encrypted.
  absl::Status Write(const archive::Keys& keys, archive::ProduceBytes produce) const;
  // Only S3 defers a signal, so that an upload can remove its parts.
  absl::Status CheckNotInterrupted() const;

  std::string text;       // the whole path or URL
  std::string directory;  // with a final slash, or empty
  std::string name;
  bool is_stamped = false;
  // For reading. The file is read once, when an encrypted backup is opened.
  std::string key_file{};
  mutable std::optional<archive::Keys> known_keys{};
  std::shared_ptr<archive::ObjectBucket> s3{};  // at `directory`
};

absl::Status CopyBytes(const archive::ByteSource& from, archive::WriteBytes write);

// Whether BackupPlace::Write is under way, in any process, for the file with the suffix ".part".
bool IsBeingWritten(const std::string& part);

}  // namespace pintle::server::cli
