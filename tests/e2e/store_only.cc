// A member without the Kubernetes API, the object model, the controllers and the commands. Its link
// shows that the store needs none of them, and the tests in etcd/ run on it as they do on `pintle`.
#include <iostream>

#include "base/subprocess.h"
#include "server/cli/command/serve.h"

int main(int argc, char** argv) {
  namespace server = pintle::server;
  server::OpenEarlyLog();
  const absl::StatusOr<server::Invocation> invocation =
      server::ParseCommandLine({argv + 1, argv + argc}, pintle::base::ProcessEnvironment());
  if (!invocation.ok())
    return server::cli::LogFailure("failed to verify flags", invocation.status());
  if (invocation->kind == server::Invocation::Kind::kServe)
    return server::cli::Serve(invocation->config, /*api=*/nullptr, {});
  std::cerr << "This program only serves. For --help and --version, run pintle.\n";
  return 2;
}
