#include "server/replica/apply/simple_tokens.h"

#include <iterator>
#include <utility>

namespace pintle::server::replica {

void SimpleTokens::Issue(std::string token, std::string user, absl::Time now) {
  table_.Write([&](Table& table) {
    table.DropOld(absl::ToUnixNanos(now));
    const auto known = table.by_text.find(token);
    if (known != table.by_text.end()) table.Drop(known->second);
    if (table.tokens.size() == kMostTokens) table.Drop(table.tokens.begin());
    const Token& added = table.tokens.emplace_back(std::move(token), std::move(user),
                                                   absl::ToUnixNanos(now + time_to_live_));
    table.by_text.emplace(added.text, std::prev(table.tokens.end()));
  });
}

std::optional<std::string> SimpleTokens::Use(std::string_view token, absl::Time now) {
  return table_.Read([&](const Table& table) -> std::optional<std::string> {
    const auto found = table.by_text.find(token);
    if (found == table.by_text.end() || found->second->until_ns <= absl::ToUnixNanos(now))
      return std::nullopt;
    found->second->until_ns = absl::ToUnixNanos(now + time_to_live_);
    return found->second->user;
  });
}

void SimpleTokens::DropUser(std::string_view user) {
  table_.Write([user](Table& table) {
    for (auto it = table.tokens.begin(); it != table.tokens.end();) {
      const auto token = it++;
      if (token->user == user) table.Drop(token);
    }
  });
}

void SimpleTokens::DropAll() {
  table_.Write([](Table& table) { table = {}; });
}

size_t SimpleTokens::size() const {
  return table_.Read([](const Table& table) { return table.tokens.size(); });
}

// A token that was used since it went to the end goes there again.
void SimpleTokens::Table::DropOld(int64_t now_ns) {
  while (!tokens.empty()) {
    Token& first = tokens.front();
    if (first.until_ns <= now_ns) {
      Drop(tokens.begin());
    } else if (std::exchange(first.listed_ns, first.until_ns) != first.until_ns) {
      tokens.splice(tokens.end(), tokens, tokens.begin());
    } else {
      return;
    }
  }
}

void SimpleTokens::Table::Drop(std::list<Token>::iterator token) {
  by_text.erase(token->text);
  tokens.erase(token);
}

}  // namespace pintle::server::replica
