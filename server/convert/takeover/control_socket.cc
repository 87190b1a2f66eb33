#include "server/convert/takeover/control_socket.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "base/bounded_json.h"
#include "server/convert/takeover/live_files.h"

namespace pintle::server::takeover {
namespace {

constexpr size_t kMaxMessageBytes = size_t{64} << 10;
constexpr size_t kMaxSockets = 64;

struct ControlAddress {
  explicit ControlAddress(const std::string& data_dir)
      : directory(open((data_dir + kDirectory).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)) {
    address.sun_family = AF_UNIX;
    (directory.path() + "/socket").copy(address.sun_path, sizeof address.sun_path - 1);
  }
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&address); }

  storage::Descriptor directory;  // its path fits into sun_path
  sockaddr_un address{};
};

struct Rights {
  alignas(cmsghdr) std::array<char, CMSG_SPACE(kMaxSockets * sizeof(int))> bytes{};
};

bool SendMessage(int connection, const nlohmann::json& body,
                 const std::vector<storage::Descriptor>& sockets) {
  std::string text = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  iovec data{text.data(), text.size()};
  msghdr message{};
  message.msg_iov = &data;
  message.msg_iovlen = 1;
  Rights rights;
  if (sockets.size() > kMaxSockets) return false;
  if (!sockets.empty()) {
    message.msg_control = rights.bytes.data();
    message.msg_controllen = CMSG_SPACE(sockets.size() * sizeof(int));
    auto* header = reinterpret_cast<cmsghdr*>(rights.bytes.data());
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    header->cmsg_len = CMSG_LEN(sockets.size() * sizeof(int));
    for (size_t i = 0; i < sockets.size(); ++i) {
      const int number = sockets[i].get();
      std::memcpy(&rights.bytes[CMSG_LEN(i * sizeof number)], &number, sizeof number);
    }
  }
  return sendmsg(connection, &message, MSG_NOSIGNAL) >= 0;
}

// Not an object if nothing usable came.
nlohmann::json ReceiveMessage(int connection, absl::Duration timeout,
                              std::vector<storage::Descriptor>& sockets) {
  const timeval limit = absl::ToTimeval(timeout);
  setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  std::string text(kMaxMessageBytes, '\0');
  iovec data{text.data(), text.size()};
  Rights rights;
  msghdr message{};
  message.msg_iov = &data;
  message.msg_iovlen = 1;
  message.msg_control = rights.bytes.data();
  message.msg_controllen = rights.bytes.size();
  // With a timeout, a signal interrupts the call in spite of SA_RESTART.
  ssize_t size = 0;
  do {
    size = recvmsg(connection, &message, MSG_CMSG_CLOEXEC);
  } while (size < 0 && errno == EINTR);
  if (size <= 0) return nullptr;
  const cmsghdr* header = CMSG_FIRSTHDR(&message);
  if (header != nullptr && header->cmsg_type == SCM_RIGHTS) {
    for (size_t at = CMSG_LEN(0); at < header->cmsg_len; at += sizeof(int)) {
      int number = -1;
      std::memcpy(&number, &rights.bytes[at], sizeof number);
      sockets.emplace_back(number);
    }
  }
  text.resize(static_cast<size_t>(size));
  return base::ParseJson(text);
}

}  // namespace

void ControlRequest::Respond(const nlohmann::json& response) const {
  SendMessage(connection.get(), response, {});
}

absl::StatusOr<ControlListener> ControlListener::Open(const std::string& data_dir) {
  const ControlAddress address(data_dir);
  unlink(address.address.sun_path);
  ControlListener listener;
  listener.socket_ =
      storage::Descriptor(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (bind(listener.socket_.get(), address.get(), sizeof address.address) != 0 ||
      listen(listener.socket_.get(), SOMAXCONN) != 0)
    return absl::ErrnoToStatus(errno, "cannot listen in " + data_dir + kDirectory);
  return listener;
}

std::optional<ControlRequest> ControlListener::Take() const {
  ControlRequest request;
  request.connection = storage::Descriptor(accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  if (!request.connection.valid()) return std::nullopt;
  request.body = ReceiveMessage(request.connection.get(), absl::Seconds(1), request.sockets);
  if (!request.body.is_object() || !request.body["do"].is_string()) return std::nullopt;
  return request;
}

absl::StatusOr<nlohmann::json> AskStandby(const std::string& data_dir,
                                          const nlohmann::json& request, absl::Duration timeout,
                                          const std::vector<storage::Descriptor>& sockets) {
  const ControlAddress address(data_dir);
  const storage::Descriptor connection(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  nlohmann::json response;
  if (connect(connection.get(), address.get(), sizeof address.address) == 0 &&
      SendMessage(connection.get(), request, sockets)) {
    std::vector<storage::Descriptor> unused;
    response = ReceiveMessage(connection.get(), timeout, unused);
  }
  if (!response.is_object()) return absl::UnavailableError("Pintle does not respond");
  if (response.contains("error")) return absl::AbortedError(response.value("error", ""));
  return response;
}

}  // namespace pintle::server::takeover
