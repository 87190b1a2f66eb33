#include "server/process/webui/name_search.h"

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "object/storage_key.h"
#include "server/process/webui/page_answers.h"

namespace pintle::server::webui {
namespace {

class NameSearch : public std::enable_shared_from_this<NameSearch> {
 public:
  NameSearch(const replica::LocalMember& member, std::string prefix, std::string text,
             std::shared_ptr<net::HttpExchange> exchange)
      : member_(member),
        prefix_(std::move(prefix)),
        text_(std::move(text)),
        exchange_(std::move(exchange)) {}

  void Start() {
    exchange_->OnClose([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->closed_ = true;
    });
    SearchFrom(prefix_);
  }

 private:
  void SearchFrom(const std::string& from) {
    if (closed_) return;
    if (!member_.store_usable()) {
      return AnswerText(*exchange_, 503, "This member is rebuilding its store.\n");
    }
    int budget = kSearchKeysPerSlice;
    std::string next;
    member_.view()->VisitSizes(from, /*since=*/0, [&](const kv::KeySize& size) {
      const std::string_view key = size.key;
      if (!key.starts_with(prefix_)) return false;
      if (budget-- == 0) {
        next = key;
        return false;
      }
      if (size.live) Match(key);
      return true;
    });
    if (next.empty()) return Respond();
    exchange_->executor().Post([self = shared_from_this(), next] { self->SearchFrom(next); });
  }

  void Match(std::string_view key) {
    const std::optional<StorageKey> object = ParseStorageKey(kDefaultKeyRoot, key);
    if (!object || object->name.find(text_) == key.npos || ++total_ > kMaxSearchResults) return;
    items_.push_back({{"namespace", object->name_space}, {"name", object->name}});
  }

  void Respond() {
    const nlohmann::json body = {{"total", total_}, {"items", std::move(items_)}};
    exchange_->Respond(200, PageHeaders("json"),
                       body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
  }

  const replica::LocalMember& member_;
  const std::string prefix_;
  const std::string text_;
  const std::shared_ptr<net::HttpExchange> exchange_;
  nlohmann::json items_ = nlohmann::json::array();
  size_t total_ = 0;
  bool closed_ = false;
};

}  // namespace

void SearchNames(const replica::LocalMember& member, std::string prefix, std::string text,
                 std::shared_ptr<net::HttpExchange> exchange) {
  std::make_shared<NameSearch>(member, std::move(prefix), std::move(text), std::move(exchange))
      ->Start();
}

}  // namespace pintle::server::webui
