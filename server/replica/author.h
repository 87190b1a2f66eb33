// Author: who asked for a write, and with which program (docs/formats/journal.md#authors). A member
// with an archive puts it in front of the request, apply copies it into the journal, and
// `pintle history` reads it from the archive. Plain values; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace pintle::server::replica {

// Views. What is unknown is empty. A client chooses `agent`, `session` and `command` freely.
struct Author {
  enum class Source : uint8_t { kKubernetesApi, kEtcdApi, kLeaseRevocation, kLeaseExpiry };

  std::string_view user{};          // the Kubernetes or etcd user whose permissions were checked
  std::string_view impersonator{};  // who acted as that user
  std::string_view certificate{};   // on the etcd port: the client certificate's common name
  std::string_view agent{};         // User-Agent
  std::string_view session{};       // Kubectl-Session, which is new for each command
  std::string_view command{};       // Kubectl-Command
  Source source = Source::kKubernetesApi;
};

inline constexpr size_t kMaxNameBytes = 256;

// The request headers that name a command. `pintle undo` sends them too, also to the etcd port.
inline constexpr char kSessionHeader[] = "kubectl-session";
inline constexpr char kCommandHeader[] = "kubectl-command";
// On the etcd port, the person who runs a command with root's credentials.
inline constexpr char kOperatorHeader[] = "pintle-operator";

// It cuts each field to a limit. A user alone is encoded as its name.
std::string EncodeAuthor(const Author& author);
// The result refers to `encoded`.
Author DecodeAuthor(std::string_view encoded);

// Eight hexadecimal digits, or empty without a session. They also depend on the user, so nobody
// joins another's command by sending its session.
std::string CommandIdOf(const Author& author);

// `request` behind the field RequestNotes.author, which etcd and apply's parsers skip.
std::string WithAuthorNote(std::string_view encoded_author, std::string_view request);
// Removes that field from the front of `request`. Empty: there is none.
std::string_view TakeAuthorNote(std::string_view& request);

}  // namespace pintle::server::replica
