// Console: the operator, while an undo writes. Any thread.
#pragma once

#include <string>

namespace pintle::server::undo {

class Console {
 public:
  virtual ~Console() = default;

  virtual void Warn(const std::string& text) = 0;
  virtual void ShowProgress(const std::string& text) = 0;
  // The operator has asked for a clean end.
  virtual bool IsInterrupted() = 0;
};

}  // namespace pintle::server::undo
