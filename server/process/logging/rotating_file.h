// RotatingFile: a file of lines that begins anew when it is large. The full one is renamed to
// <name>-<time><extension> beside it; of these, as many and as old ones are kept as is asked for.
// As in lumberjack, only files with exactly such a name count, and the name gives their age.
//
// One thread at a time. A file that cannot be renamed is written on. On a full disk a line is
// either in the file as a whole, or not at all.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

#include "server/process/config/log_rotation_options.h"

namespace pintle::server {

class RotatingFile {
 public:
  // Its folder is made. Null: it cannot be opened.
  static std::unique_ptr<RotatingFile> Open(const std::string& path, LogRotation rotation);
  ~RotatingFile();
  RotatingFile(const RotatingFile&) = delete;
  RotatingFile& operator=(const RotatingFile&) = delete;

  // With the line's end. False: it is not in the file.
  bool Append(std::string_view line);

 private:
  RotatingFile(std::filesystem::path path, LogRotation rotation)
      : path_(std::move(path)), rotation_(rotation) {}

  void Reopen();
  void Rotate();
  void DropOld() const;

  const std::filesystem::path path_;
  const LogRotation rotation_;
  int file_ = -1;
  int64_t bytes_ = 0;
};

}  // namespace pintle::server
