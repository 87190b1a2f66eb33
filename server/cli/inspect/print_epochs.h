// Prints an epoch chain for `pintle inspect`, one line for each epoch.
#pragma once

#include <ostream>

#include "absl/strings/str_format.h"
#include "server/replica/membership/timeline.h"

namespace pintle::server::cli::inspect {

inline void PrintEpochs(const replica::EpochChain& chain, std::ostream& out) {
  constexpr const char* kReasons[] = {"election", "recovery", "restore"};
  for (const replica::Epoch& epoch : chain.epochs) {
    const replica::Position end = chain.EndOf(epoch);
    out << absl::StrFormat(
        "epoch %d: ID %016x, %s at %s, term %d, entries %d to %d, revisions %d to %d\n",
        epoch.number, epoch.id, kReasons[static_cast<size_t>(epoch.reason)],
        replica::UtcText(epoch.began), epoch.term, epoch.start.index, end.index,
        epoch.start.revision, end.revision);
  }
}

}  // namespace pintle::server::cli::inspect
