#include "net/io/poller.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <utility>

#include "base/check.h"

namespace pintle::net {
namespace {

constexpr uint32_t kReadEvents = EPOLLIN | EPOLLPRI | EPOLLRDHUP | EPOLLET;
constexpr uint32_t kFailureEvents = EPOLLHUP | EPOLLERR;
constexpr int kMaxEvents = 128;

bool ControlEpoll(int epoll, int operation, int socket, uint32_t events) {
  epoll_event event{.events = events, .data = {.fd = socket}};
  return epoll_ctl(epoll, operation, socket, &event) == 0;
}

}  // namespace

Poller::Poller() : epoll_(epoll_create1(EPOLL_CLOEXEC)) {
  PINTLE_CHECK(epoll_ >= 0, "cannot create an epoll instance");
}

Poller::~Poller() { close(epoll_); }

bool Poller::Add(int socket, std::shared_ptr<Pollable> target) {
  if (!ControlEpoll(epoll_, EPOLL_CTL_ADD, socket, kReadEvents)) return false;
  const auto index = static_cast<size_t>(socket);
  if (index >= slots_.size()) slots_.resize(index + 1);
  slots_[index].target = std::move(target);
  return true;
}

void Poller::Remove(int socket) {
  ControlEpoll(epoll_, EPOLL_CTL_DEL, socket, 0);
  if (static_cast<size_t>(socket) >= slots_.size()) return;  // Add has failed
  Slot& slot = slots_[static_cast<size_t>(socket)];
  slot.events = 0;
  slot.target.reset();
}

void Poller::Clear() {
  for (Slot& slot : slots_) slot.target.reset();
}

bool Poller::WatchWrites(int socket) const {
  return ControlEpoll(epoll_, EPOLL_CTL_MOD, socket, kReadEvents | EPOLLOUT);
}

void Poller::Again(int socket) {
  if (!std::exchange(slots_[static_cast<size_t>(socket)].queued, true)) queue_.push_back(socket);
}

void Poller::Dispatch(std::chrono::nanoseconds limit) {
  std::array<epoll_event, kMaxEvents> events;  // NOLINT(*-member-init): written before it is read
  const int count = epoll_wait(epoll_, events.data(), kMaxEvents, 0);
  left_events_ = count == kMaxEvents;
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[static_cast<size_t>(i)];
    slots_[static_cast<size_t>(event.data.fd)].events |= event.events;
    Again(event.data.fd);
  }
  const auto until = std::chrono::steady_clock::now() + limit;
  for (size_t turns = queue_.size(); turns > 0; --turns) {
    Slot& slot = slots_[static_cast<size_t>(queue_.front())];
    queue_.pop_front();
    slot.queued = false;
    const uint32_t ready = std::exchange(slot.events, 0);
    // A copy: the target may remove itself.
    if (const std::shared_ptr<Pollable> target = slot.target) {
      target->OnReady({.readable = (ready & (EPOLLIN | EPOLLRDHUP | kFailureEvents)) != 0,
                       .writable = (ready & (EPOLLOUT | kFailureEvents)) != 0,
                       .short_reads = (ready & (EPOLLPRI | EPOLLRDHUP | kFailureEvents)) != 0,
                       .failed = (ready & EPOLLERR) != 0});
    }
    if (turns % 4 == 0 && std::chrono::steady_clock::now() > until) return;
  }
}

}  // namespace pintle::net
