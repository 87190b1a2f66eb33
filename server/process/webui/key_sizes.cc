#include "server/process/webui/key_sizes.h"

#include <algorithm>
#include <deque>
#include <mutex>
#include <string>
#include <utility>

#include "base/monotonic_clock.h"

namespace pintle::server::webui {
namespace {

constexpr absl::Duration kLeastPause = absl::Milliseconds(1500), kOverdue = absl::Seconds(5);
constexpr int kPauseForWork = 50;  // times as long as it took

struct RevisionAt {
  int64_t revision = 0;
  absl::Time time;
};

}  // namespace

struct KeySizes::Count : std::enable_shared_from_this<Count> {
  explicit Count(replica::LocalMember& own_member) : member(own_member) {}

  void Begin();
  void Step();
  void Finish();

  replica::LocalMember& member;
  // Of the count under way; the background thread's.
  activity::KeyTally tally;
  std::string next;
  RevisionAt since;
  bool is_since_estimated = false;
  absl::Time begun;
  absl::Duration took;

  std::mutex mutex;  // guards the rest
  std::deque<RevisionAt> revisions;
  std::shared_ptr<const Sizes> newest;
  bool counting = false;
  absl::Time not_before = absl::InfinitePast();
};

// Writes are counted from the versions that are left, so a compaction shortens the window.
void KeySizes::Count::Begin() {
  const std::shared_ptr<const kv::ReadView> view = member.view();
  const int64_t compacted = view->compact_revision();
  begun = base::MonotonicNow();
  since = {view->revision(), begun};
  const std::lock_guard lock(mutex);
  const auto kept = std::ranges::lower_bound(revisions, compacted, {}, &RevisionAt::revision);
  is_since_estimated = kept == revisions.end() && !revisions.empty();
  if (kept != revisions.end()) since = *kept;
  if (!is_since_estimated) return;
  const RevisionAt& last = revisions.back();
  const double share = static_cast<double>(view->revision() - compacted) /
                       static_cast<double>(view->revision() - last.revision);
  since = {compacted, begun - (begun - last.time) * share};
}

void KeySizes::Count::Step() {
  const absl::Time start = base::MonotonicNow();
  int left = kKeysAtATime;
  bool more = false;
  if (member.store_usable()) {
    member.view()->VisitSizes(std::exchange(next, {}), since.revision,
                              [&](const kv::KeySize& size) {
                                more = left-- == 0;
                                if (more) {
                                  next = size.key;
                                } else {
                                  tally.Add(size);
                                }
                                return !more;
                              });
  }
  took += base::MonotonicNow() - start;
  if (!more) return Finish();
  member.RunInBackground([self = shared_from_this()] { self->Step(); });
}

void KeySizes::Count::Finish() {
  const absl::Time now = base::MonotonicNow();
  auto sizes =
      std::make_shared<Sizes>(Sizes{std::exchange(tally, activity::KeyTally()).Finish(), now});
  // Each key was counted at some moment between the two.
  sizes->window = begun + (now - begun) / 2 - since.time;
  sizes->is_window_estimated = is_since_estimated || now - begun > sizes->window / 10;
  next.clear();
  const std::lock_guard lock(mutex);
  newest = member.store_usable() ? std::move(sizes) : nullptr;
  counting = false;
  not_before = now + std::max(kLeastPause, kPauseForWork * std::exchange(took, {}));
}

KeySizes::KeySizes(replica::LocalMember& member,
                   std::function<std::vector<std::string>()> key_roots)
    : count_(std::make_shared<Count>(member)), key_roots_(std::move(key_roots)) {}

void KeySizes::NoteRevision() {
  const RevisionAt now{count_->member.view()->revision(), base::MonotonicNow()};
  // A member that catches up applies old writes.
  const bool is_current = count_->member.Serves(replica::Access::kKeys);
  const std::lock_guard lock(count_->mutex);
  std::deque<RevisionAt>& revisions = count_->revisions;
  if (!revisions.empty() && (!is_current || now.revision < revisions.back().revision))
    revisions.clear();
  if (is_current) revisions.push_back(now);
  while (revisions.size() > 2 && now.time - revisions.front().time > kWritesWindow)
    revisions.pop_front();
}

std::shared_ptr<const KeySizes::Sizes> KeySizes::Read() {
  const std::lock_guard lock(count_->mutex);
  if (!count_->counting && base::MonotonicNow() >= count_->not_before) {
    // The last count is from before the last browser left.
    if (base::MonotonicNow() - count_->not_before > kOverdue) count_->newest = nullptr;
    count_->counting = true;
    count_->member.RunInBackground([count = count_, roots = key_roots_()] {
      count->tally = activity::KeyTally(roots);
      count->Begin();
      count->Step();
    });
  }
  return count_->newest;
}

bool KeySizes::is_counting() const {
  const std::lock_guard lock(count_->mutex);
  return count_->counting;
}

}  // namespace pintle::server::webui
