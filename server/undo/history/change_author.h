// ChangeAuthor: the recorded author of a change, and what follows from it. A plain value.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "server/replica/author.h"

namespace pintle::server::undo {

// The agent of `pintle undo`, and so its field manager.
inline constexpr char kUndoManager[] = "pintle-undo";

// kComponent: one of Kubernetes' own users. kProgram: an operator or a pipeline.
enum class AuthorRole : uint8_t { kUnknown, kPerson, kProgram, kComponent };

class ChangeAuthor : public replica::Author {
 public:
  ChangeAuthor() = default;
  explicit ChangeAuthor(std::string_view encoded);

  // For an object in kube-apiserver's encoding, or under another --etcd-prefix. The etcd client is
  // then an API server, whose own users are unknown. That does not hold for a request that deletes
  // several keys, which no API server sends.
  void NoteForeignObject(bool has_other_prefix);

  // The user, or else the certificate. Empty: unknown.
  std::string_view name() const;
  bool IsNamed(std::string_view wanted) const {
    return !wanted.empty() && (wanted == name() || wanted == impersonator);
  }
  AuthorRole role() const;
  // Without sessions, it cannot tell two commands of one user apart.
  bool SharesCommandWith(const ChangeAuthor& other) const {
    return name() == other.name() && impersonator == other.impersonator && session == other.session;
  }
  // For a terminal: "alice", or "bob as admin". Empty: unknown.
  std::string Text() const;

 private:
  std::shared_ptr<const std::string> encoded_;  // the fields refer to it
  bool is_api_server_ = false;
};

}  // namespace pintle::server::undo
