// Proposer: how the member's own background tasks write to the log. LogProposer implements it.
#pragma once

#include <string>

#include "server/replica/local_member.h"

namespace pintle::server::replica {

class Proposer {
 public:
  virtual ~Proposer() = default;

  // Without the checks for clients, so that it also works on a full disk. Any thread.
  virtual void ProposeInternal(RequestKind kind, const std::string& body,
                               LocalMember::ProposeDone done) = 0;
};

}  // namespace pintle::server::replica
