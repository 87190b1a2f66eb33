// TerminalConsole: the Console of a command, which prints between the steps of its plan.
#pragma once

#include <string>

#include "base/mutex.h"
#include "server/cli/core/plan.h"
#include "server/cli/core/terminal.h"
#include "server/undo/apply/console.h"

namespace pintle::server::cli {

class TerminalConsole final : public undo::Console {
 public:
  static TerminalConsole& OfProcess() {
    static auto* const console = new TerminalConsole;
    return *console;
  }

  void Warn(const std::string& text) override {
    const base::MutexLock lock(mutex_);
    PrintWarning(text);
  }
  void ShowProgress(const std::string& text) override {
    const base::MutexLock lock(mutex_);
    PrintProgress(text);
  }
  bool IsInterrupted() override { return Interrupted(); }

 private:
  base::Mutex mutex_;  // it keeps the lines of different threads apart
};

}  // namespace pintle::server::cli
