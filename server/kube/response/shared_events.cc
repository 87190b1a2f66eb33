#include "server/kube/response/shared_events.h"

namespace pintle::server::kube {
namespace {

// What the frames of an event come to, as multiples of its stored text.
constexpr size_t kFormsOfText = 3;
constexpr size_t kBytesOfEvent = 512;

std::pair<int64_t, int64_t> SlotOfRevision(kv::Revision revision) {
  return {revision.main, revision.sub};
}

}  // namespace

std::shared_ptr<SharedEvent> SharedEvents::Find(kv::Revision revision, size_t text_bytes) {
  std::vector<std::shared_ptr<SharedEvent>> dropped;  // after the lock is given back
  return state_.With([&](State& state) {
    std::shared_ptr<SharedEvent>& found = state.events[SlotOfRevision(revision)];
    if (found != nullptr) return found;
    found = std::make_shared<SharedEvent>();
    const std::shared_ptr<SharedEvent> made = found;
    state.order.push_back({revision, kBytesOfEvent + kFormsOfText * text_bytes});
    state.bytes += state.order.back().bytes;
    while (state.bytes > kMostBytes && state.order.size() > 1) {
      const auto oldest = state.events.find(SlotOfRevision(state.order.front().revision));
      dropped.push_back(std::move(oldest->second));
      state.events.erase(oldest);
      state.bytes -= state.order.front().bytes;
      state.order.pop_front();
    }
    return made;
  });
}

}  // namespace pintle::server::kube
