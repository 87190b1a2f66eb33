#include "tests/lib/checker/term_history.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace pintle::history {
namespace {

absl::Status OutOfOrder(Header later, Header earlier) {
  return absl::InternalError(absl::StrCat("a header has term ", later.term, " with revision ",
                                          later.revision, ", but term ", earlier.term,
                                          " has reached revision ", earlier.revision));
}

}  // namespace

absl::Status TermHistory::Linearizable(uint64_t floor, Header header) {
  if (header.term < floor) {
    return absl::InternalError(absl::StrCat("a linearizable response has term ", header.term,
                                            ", but term ", floor, " was seen before its call"));
  }
  floor_ = std::max(floor_, header.term);
  return Add(header, /*is_exact=*/true);
}

absl::Status TermHistory::Serializable(Header header) { return Add(header, /*is_exact=*/true); }

absl::Status TermHistory::Watched(uint64_t& stream_term, Header header) {
  const uint64_t before = std::exchange(stream_term, header.term);
  if (header.term < before)
    return absl::InternalError(absl::StrCat("a watch got term ", header.term, " after ", before));
  return header.term == before ? absl::OkStatus() : Add(header, /*is_exact=*/false);
}

absl::Status TermHistory::Add(Header header, bool is_exact) {
  for (const auto& [term, seen] : terms_) {
    if (term < header.term && seen.highest > header.revision)
      return OutOfOrder(header, {term, seen.highest});
    if (is_exact && term > header.term && seen.lowest < header.revision)
      return OutOfOrder({term, seen.lowest}, header);
  }
  Revisions& seen = terms_[header.term];
  seen.lowest = std::min(seen.lowest, header.revision);
  if (is_exact) seen.highest = std::max(seen.highest, header.revision);
  return absl::OkStatus();
}

}  // namespace pintle::history
