#include "server/cli/envtest/handover.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "server/cli/envtest/files.h"

namespace pintle::server::cli::envtest {
namespace {

constexpr size_t kMaxMessageBytes = size_t{64} << 10;
constexpr timeval kHandoverTimeout = {.tv_sec = 30, .tv_usec = 0};

// A message is a sequence of NUL-terminated fields, each with one of these as its first byte.
constexpr char kArgumentField = 'a';
constexpr char kVariableField = 'v';
constexpr char kDataDirField = 'd';
constexpr char kWalDirField = 'w';
constexpr char kRejectionField = 'r';

std::string Field(char kind, const std::string& value) { return kind + value + '\0'; }

struct SocketName {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  socklen_t size = 0;

  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&address); }
};

SocketName SocketNameOf(const Url& url) {
  const std::string text = absl::StrCat("pintle-envtest/", geteuid(), "/", url.port, "/",
                                        url.host == "localhost" ? "127.0.0.1" : url.host);
  SocketName name;
  // The leading NUL makes the name abstract: it disappears with the process.
  const size_t length = text.copy(name.address.sun_path + 1, sizeof name.address.sun_path - 1);
  name.size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + length);
  return name;
}

Descriptor NewSocket() { return Descriptor(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0)); }

// Abstract sockets have no file permissions.
bool IsSameUser(const Descriptor& connection) {
  ucred peer{};
  socklen_t size = sizeof peer;
  return getsockopt(connection.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
         peer.uid == geteuid();
}

// On failure the peer reads end of file and reports it.
void SendMessage(const Descriptor& connection, const std::string& message) {
  if (send(connection.get(), message.data(), message.size(), MSG_NOSIGNAL | MSG_DONTWAIT) < 0) {
    shutdown(connection.get(), SHUT_RDWR);
  }
}

absl::StatusOr<MemberSettings> ReceiveSettings(const Descriptor& connection) {
  setsockopt(connection.get(), SOL_SOCKET, SO_RCVTIMEO, &kHandoverTimeout, sizeof kHandoverTimeout);
  std::string message(kMaxMessageBytes + 1, '\0');
  const ssize_t size = recv(connection.get(), message.data(), message.size(), 0);
  if (size < 0) return ErrnoError("no response from etcd");
  if (size == 0) return absl::FailedPreconditionError("etcd closed the connection");
  if (static_cast<size_t>(size) > kMaxMessageBytes) {
    return absl::FailedPreconditionError("etcd's command line is longer than 64 KiB");
  }
  message.resize(static_cast<size_t>(size));
  MemberSettings settings;
  for (const auto field : absl::StrSplit(message, absl::ByChar('\0'), absl::SkipEmpty())) {
    const std::string value(field.substr(1));
    if (field[0] == kRejectionField) return absl::FailedPreconditionError(value);
    if (field[0] == kArgumentField) settings.arguments.push_back(value);
    if (field[0] == kVariableField) settings.environment.push_back(value);
    if (field[0] == kDataDirField) settings.data_dir = value;
    if (field[0] == kWalDirField) settings.wal_dir = value;
  }
  return settings;
}

}  // namespace

absl::StatusOr<Descriptor> ListenForApiServer(const Url& client_url) {
  constexpr int kBacklog = 4;
  Descriptor listener = NewSocket();
  const SocketName name = SocketNameOf(client_url);
  if (bind(listener.get(), name.get(), name.size) != 0 || listen(listener.get(), kBacklog) != 0) {
    return ErrnoError("cannot listen for the kube-apiserver of " + client_url.text);
  }
  return listener;
}

Descriptor AcceptApiServer(const Descriptor& listener) {
  Descriptor connection(accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
  return IsSameUser(connection) ? std::move(connection) : Descriptor();
}

void SendSettings(const Descriptor& connection, const MemberSettings& settings) {
  std::string message =
      Field(kDataDirField, settings.data_dir) + Field(kWalDirField, settings.wal_dir);
  for (const std::string& argument : settings.arguments) message += Field(kArgumentField, argument);
  for (const std::string& entry : settings.environment) message += Field(kVariableField, entry);
  SendMessage(connection, message);
}

void SendRejection(const Descriptor& connection, const std::string& reason) {
  SendMessage(connection, Field(kRejectionField, reason));
}

absl::StatusOr<Handover> RequestHandover(const Url& client_url) {
  const std::string flag = "--etcd-servers=" + client_url.text;
  Descriptor connection = NewSocket();
  const SocketName name = SocketNameOf(client_url);
  if (connect(connection.get(), name.get(), name.size) != 0 || !IsSameUser(connection)) {
    return absl::FailedPreconditionError(
        flag + ": not served by the etcd of `pintle envtest`; no other etcd is supported");
  }
  absl::StatusOr<MemberSettings> settings = ReceiveSettings(connection);
  if (!settings.ok()) {
    return absl::FailedPreconditionError(absl::StrCat(flag, ": ", settings.status().message()));
  }
  return Handover{std::move(connection), *std::move(settings)};
}

}  // namespace pintle::server::cli::envtest
