// ControllersProcess: `pintle controllers` as a child of envtest's kube-apiserver.
//
// It is an ordinary API client, with a certificate from a CA that is generated for this run. Main
// thread only: the child is killed when the thread that started it exits.
#pragma once

#include <sys/types.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "server/process/config/config.h"

namespace pintle::server::cli::envtest {

inline constexpr char kControllersVariable[] = "PINTLE_ENVTEST_CONTROLLERS";

// The controllers that a value of that variable asks for: a boolean, or a list as for
// `pintle controllers --controllers`. INVALID_ARGUMENT for an unknown name.
absl::StatusOr<std::vector<std::string>> ChooseControllers(const std::string& value);

class ControllersProcess {
 public:
  // Writes the credentials into the data directory and makes `config` trust them.
  static absl::StatusOr<ControllersProcess> Prepare(const std::vector<std::string>& controllers,
                                                    Config& config);

  void Start();
  void Stop();

 private:
  explicit ControllersProcess(std::vector<std::string> command) : command_(std::move(command)) {}

  std::vector<std::string> command_;
  pid_t child_ = 0;
};

}  // namespace pintle::server::cli::envtest
