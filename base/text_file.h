// The reader of text that people write, as any editor saves it: UTF-8, or UTF-16 with a byte order
// mark as from PowerShell, and with LF, CRLF or CR. The result has no mark, and its lines end in LF
// and keep their numbers. Any thread. Errors: INVALID_ARGUMENT.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/small_file.h"

namespace pintle::base {

absl::StatusOr<std::string> DecodeText(std::string_view bytes);

// Blocks. Errors name the file.
absl::StatusOr<std::string> ReadTextFile(const std::string& path,
                                         size_t max_bytes = kMaxSmallFileBytes);

}  // namespace pintle::base
