#include "server/replica/peers/peer_processes.h"

#include <algorithm>

#include "absl/strings/str_format.h"

namespace pintle::server::replica {
namespace {

constexpr size_t kMaxProcessClaims = 64;
constexpr int kSuspiciousTakeovers = 6;

std::string CloneText(raft::MemberId member, const std::string& url, const std::string& source) {
  return absl::StrFormat(
      "%s is the peer URL of member %x, and another process responds there. The process that "
      "connects from %s is a clone with the same member ID, and must not run; its data is kept. To "
      "move the member, stop it, copy its data directory again, and run `etcdctl member update`",
      url, member.value(), source);
}

// The rejecting member may have missed the update, and need the moved member to learn of it.
std::string KnownCloneText(raft::MemberId member) {
  return absl::StrFormat(
      "the connecting process ran while another responded at the peer URL of member %x, and may "
      "lack acknowledged writes. If `etcdctl member update` has moved the member to it, disable "
      "the other process and restart this one; otherwise disable this one",
      member.value());
}

}  // namespace

std::optional<HelloRefused> PeerProcesses::Review(const Hello& hello, const std::string& source,
                                                  const std::optional<Incumbent>& incumbent,
                                                  absl::Time now) {
  Claim& claim = RecordClaim(hello, now);
  claim.sources = {source};
  if (!incumbent || incumbent->process != hello.process) {
    if (std::optional<HelloRefused> refused = Decide(claim, incumbent)) return refused;
  } else if (!incumbent->source.empty() && incumbent->source != source) {
    // Copies of a machine's memory differ only in their source.
    claim.sources.push_back(incumbent->source);
    ++claim.takeovers;
    return std::nullopt;
  }
  claims_.erase(claims_.begin() + (&claim - claims_.data()));
  return std::nullopt;
}

PeerProcesses::Claim& PeerProcesses::RecordClaim(const Hello& hello, absl::Time now) {
  std::erase_if(claims_,
                [now](const Claim& each) { return now - each.last_hello >= kForgetAfter; });
  for (Claim& claim : claims_) {
    if (claim.peer != hello.from || claim.process != hello.process) continue;
    claim.last_hello = now;
    return claim;
  }
  if (claims_.size() >= kMaxProcessClaims) claims_.erase(claims_.begin());
  return claims_.emplace_back(Claim{.peer = hello.from,
                                    .process = hello.process,
                                    .first_hello = now,
                                    .last_hello = now,
                                    .incumbent_heard = now});
}

std::optional<HelloRefused> PeerProcesses::Decide(Claim& claim,
                                                  const std::optional<Incumbent>& incumbent) {
  if (claim.responder) {
    if (claim.responder->process == claim.process) return std::nullopt;
    // It ran both before and after the other one responded, so neither is a restart of the other.
    claim.is_clone = true;
    return HelloRefused{.reason = Refusal::kClone,
                        .text = CloneText(claim.peer, claim.responder->url, claim.sources.front()),
                        .listed_url = claim.responder->url};
  }
  // A known clone lacks what the member has acknowledged since, and must not stand in for it.
  if (claim.is_clone) return HelloRefused{.text = KnownCloneText(claim.peer)};
  if (!incumbent) return std::nullopt;
  if (incumbent->received != claim.incumbent_received) claim.incumbent_heard = claim.last_hello;
  claim.incumbent_received = incumbent->received;
  if (claim.is_checked && claim.last_hello - claim.incumbent_heard >= kMaxSilence)
    return std::nullopt;
  return HelloRefused{
      .text = absl::StrFormat(
          "another process has connected as member %x; checking which one responds at its peer URL",
          claim.peer.value())};
}

void PeerProcesses::CheckStarted(raft::MemberId peer) {
  for (Claim& claim : claims_) {
    if (claim.peer == peer) claim.precedes_check = true;
  }
}

void PeerProcesses::CheckEnded(raft::MemberId peer, const std::optional<Responder>& responder) {
  for (Claim& claim : claims_) {
    if (claim.peer != peer || !claim.precedes_check) continue;
    claim.is_checked = true;
    claim.responder = responder;
  }
}

void PeerProcesses::Forget(raft::MemberId peer) {
  std::erase_if(claims_, [peer](const Claim& claim) { return claim.peer == peer; });
}

bool PeerProcesses::IsClone(raft::MemberId peer, ProcessId process) const {
  return std::ranges::any_of(claims_, [&](const Claim& claim) {
    return claim.peer == peer && claim.process == process && claim.is_clone;
  });
}

std::map<uint64_t, std::vector<std::string>> PeerProcesses::CloneSources(absl::Time now) const {
  std::map<uint64_t, std::vector<std::string>> by_peer;
  for (const Claim& claim : claims_) {
    const bool both_run = claim.is_clone || claim.takeovers >= kSuspiciousTakeovers ||
                          claim.incumbent_heard - claim.first_hello >= kMaxSilence;
    if (!both_run || now - claim.last_hello >= kForgetAfter) continue;
    std::vector<std::string>& sources = by_peer[claim.peer.value()];
    for (const std::string& source : claim.sources) {
      if (std::ranges::count(sources, source) == 0) sources.push_back(source);
    }
  }
  return by_peer;
}

bool IsBinding(const HelloRefused& refused, raft::MemberId self, const PeerSet& known) {
  if (refused.reason != Refusal::kClone) return refused.reason != Refusal::kOther;
  const auto listed = std::ranges::find(known.peers, self, &Peer::id);
  return listed != known.peers.end() && std::ranges::count(listed->urls, refused.listed_url) > 0;
}

}  // namespace pintle::server::replica
