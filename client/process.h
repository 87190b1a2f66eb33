// The life of a controller process: one Loop on a thread of its own, from the start to SIGTERM or
// SIGINT. Shared by `pintle controllers` and RunControllers.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "client/connection.h"
#include "client/loop.h"

namespace pintle::client {

// Created, started, stopped and destroyed on the Loop's thread.
class Runnable {
 public:
  virtual ~Runnable() = default;
  virtual void Start() = 0;
  virtual void Stop(std::function<void()> done) = 0;  // `done` once; waited for up to 5 s
  virtual bool IsReady() const = 0;                   // for /readyz
};

using MakeRunnable = std::function<std::unique_ptr<Runnable>(Loop&, Transport&, EndpointSet&)>;

// As StatusServer::Listen takes them. They may be equal.
struct StatusAddresses {
  std::string health_probe;
  std::string metrics;
};

// Call it before the process has other threads: they must inherit the blocked signals. It fails,
// before anything has run, if it cannot listen.
absl::Status RunUntilSignal(const Connection& connection, const StatusAddresses& addresses,
                            const MakeRunnable& make);

// For LeaderElectionOptions: "<host>_<pid>_<random>".
std::string UniqueIdentity(Loop& loop);

}  // namespace pintle::client
