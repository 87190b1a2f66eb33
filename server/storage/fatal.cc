#include "server/storage/fatal.h"

#include <cstdio>
#include <cstdlib>
#include <string>

#include "base/log.h"

namespace pintle::server::storage {
namespace {

constinit FatalListener the_listener = nullptr;

}  // namespace

void SetFatalListener(FatalListener listener) { the_listener = listener; }

void Fatal(std::string_view text) {
  if (the_listener != nullptr) return the_listener(text);
  base::LogFatal(text);
  std::fprintf(stderr, "pintle: %.*s\n", static_cast<int>(text.size()), text.data());
  std::_Exit(1);  // no destructors: nothing may be written any more
}

bool DieUnlessOk(const absl::Status& status, std::string_view action) {
  if (status.ok()) return true;
  Fatal(std::string(action) + " failed, stopping: " + std::string(status.message()));
  return false;
}

absl::Status DieUnlessOkOrFull(absl::Status status, std::string_view action) {
  if (!absl::IsResourceExhausted(status)) DieUnlessOk(status, action);
  return status;
}

}  // namespace pintle::server::storage
