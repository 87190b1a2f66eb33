#include "server/replica/author.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_format.h"
#include "base/byte_codec.h"
#include "base/hash64.h"

namespace pintle::server::replica {
namespace {

constexpr uint32_t kAuthorNoteField = 1001;
constexpr std::string_view kAuthorNoteTag = "\xca\x3e";

struct AuthorField {
  std::string_view Author::*text;
  size_t max_bytes;
};
// The agent is first, because the journal stores only what follows a common prefix.
constexpr std::array<AuthorField, 6> kAuthorFields = {{{&Author::agent, 128},
                                                       {&Author::user, kMaxNameBytes},
                                                       {&Author::impersonator, kMaxNameBytes},
                                                       {&Author::certificate, 64},
                                                       {&Author::session, 64},
                                                       {&Author::command, 64}}};

void AppendAuthorField(std::string& out, const Author& author, const AuthorField& field) {
  const auto begin = std::ssize(out);
  out += (author.*field.text).substr(0, field.max_bytes);
  // A zero byte would let one field pose as the next.
  std::replace(out.begin() + begin, out.end(), '\0', '\x7f');
}

}  // namespace

std::string EncodeAuthor(const Author& author) {
  std::string out;
  const bool has_details = std::ranges::any_of(kAuthorFields, [&](const AuthorField& each) {
    return each.text != &Author::user && !(author.*each.text).empty();
  });
  if (!has_details && author.source == Author::Source::kKubernetesApi) {
    AppendAuthorField(out, author, kAuthorFields[1]);
    return out;
  }
  for (const AuthorField& field : kAuthorFields) {
    AppendAuthorField(out, author, field);
    out += '\0';
  }
  out += static_cast<char>(author.source);
  return out;
}

Author DecodeAuthor(std::string_view encoded) {
  Author author;
  std::string_view rest = encoded;
  for (const AuthorField& field : kAuthorFields) {
    const size_t end = rest.find('\0');
    if (end == std::string_view::npos) return {.user = encoded};
    author.*field.text = rest.substr(0, end);
    rest.remove_prefix(end + 1);
  }
  if (!rest.empty()) author.source = static_cast<Author::Source>(rest.front());
  return author;
}

std::string CommandIdOf(const Author& author) {
  if (author.session.empty()) return "";
  uint64_t hash = 0;
  for (const std::string_view each :
       {author.user, author.impersonator, author.certificate, author.session})
    hash = base::Hash64(each, hash);
  return absl::StrFormat("%08x", hash >> 32);
}

std::string WithAuthorNote(std::string_view encoded_author, std::string_view request) {
  constexpr size_t kHeadBytes = 4;
  std::string out;
  out.reserve(kHeadBytes + encoded_author.size() + request.size());
  out += kAuthorNoteTag;
  base::AppendVarint(out, encoded_author.size());
  out += encoded_author;
  out += request;
  return out;
}

std::string_view TakeAuthorNote(std::string_view& request) {
  if (!request.starts_with(kAuthorNoteTag)) return {};
  base::ByteReader reader(request);
  base::WireField field;
  if (!base::NextField(reader, field) || field.number != kAuthorNoteField) return {};
  request = reader.rest();
  return field.bytes;
}

}  // namespace pintle::server::replica
