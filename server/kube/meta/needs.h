// Needs: the one way in which code that cannot wait says "not yet".
//
// Such code runs as a step, inside Collect. Whatever lacks a key, a conversion or a review notes
// that itself, so the code in between cannot drop or negate it. The result of a step with unmet
// needs is discarded: handlers/settle.h awaits them and repeats the step. Outside a step, nothing
// is noted. Thread: the step's. Reasons: docs/decisions/0029-kms.md.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

struct Conversion;     // apiextensions/conversions.h
struct WebhookReview;  // authorization/webhook_authorizer.h

// Why a cache lacks an object; null: it is complete. The cache notes it on every use.
using Gap = std::shared_ptr<const StatusError>;

class Needs {
 public:
  // `step` returns a Result. It must not wait, respond or write.
  template <typename Step>
  auto Collect(Step&& step) {
    unreadable.clear();
    conversions.clear();
    review.reset();
    const absl::Cleanup leave = [outer = std::exchange(Slot(), this)] { Slot() = outer; };
    auto result = step();
    if (!result.ok() && result.error().lacks_key) Note(result.error());
    return result;
  }
  bool are_met() const { return unreadable.empty() && conversions.empty() && review == nullptr; }

  // Of the step that is running; null: none is.
  static Needs* Current() { return Slot(); }
  // A value that cannot be read. Unless it awaits a key, the step fails with this error.
  static void Note(const StatusError& error) {
    constexpr size_t kMaxUnreadable = 64;  // a repetition finds the others
    if (Slot() == nullptr) return;
    std::vector<StatusError>& all = Slot()->unreadable;
    const auto is_same = [&](const StatusError& each) { return each.message == error.message; };
    if (all.size() < kMaxUnreadable && std::ranges::none_of(all, is_same)) all.push_back(error);
  }
  static void Note(const Gap& gap) {
    if (gap != nullptr) Note(*gap);
  }

  // Unmet in the last run. Only the first call of a webhook is noted: later ones may follow from
  // its missing response.
  std::vector<StatusError> unreadable;
  std::vector<std::shared_ptr<Conversion>> conversions;
  std::shared_ptr<WebhookReview> review;

  // Of all runs.
  std::map<std::pair<const void*, std::string>, std::shared_ptr<WebhookReview>> reviews;
  std::vector<uint64_t> awaited_seeds;
  int waits = 0;

 private:
  static Needs*& Slot() {
    thread_local Needs* current = nullptr;
    return current;
  }
};

// For a result that no unreadable value could change, such as a permission that a role grants.
class NeedsMark {
 public:
  // Drops the unreadable values that have been noted since this was made.
  void Waive() const {
    if (needs_ != nullptr) needs_->unreadable.resize(size_);
  }

 private:
  Needs* const needs_ = Needs::Current();
  const size_t size_ = needs_ == nullptr ? 0 : needs_->unreadable.size();
};

// A step inside an asynchronous operation, which passes its need on as its error (SettleAsync).
template <typename Step>
auto ResultOrNeed(Step step) {
  Needs needs;
  auto result = needs.Collect(step);
  if (!needs.unreadable.empty()) result = std::move(needs.unreadable.front());
  return result;
}

}  // namespace pintle::server::kube
