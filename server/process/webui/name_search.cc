#include "server/process/webui/name_search.h"

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "server/process/webui/page_answers.h"

namespace pintle::server::webui {
namespace {

class NameSearch : public std::enable_shared_from_this<NameSearch> {
 public:
  NameSearch(const replica::LocalMember& member, CollectionKeys keys, std::string text,
             std::shared_ptr<net::HttpExchange> exchange)
      : member_(member),
        keys_(std::move(keys)),
        text_(std::move(text)),
        exchange_(std::move(exchange)) {}

  void Start() {
    exchange_->OnClose([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->closed_ = true;
    });
    SearchFrom(keys_.prefix);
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
      if (!key.starts_with(keys_.prefix)) return false;
      if (budget-- == 0) {
        next = key;
        return false;
      }
      if (size.live) Match(key.substr(keys_.resource_prefix.size()));
      return true;
    });
    if (next.empty()) return Respond();
    exchange_->executor().Post([self = shared_from_this(), next] { self->SearchFrom(next); });
  }

  // `path`: "NAMESPACE/NAME" or "NAME".
  void Match(std::string_view path) {
    const size_t slash = path.find('/');
    const bool namespaced = slash != std::string_view::npos;
    const std::string_view name = namespaced ? path.substr(slash + 1) : path;
    if (name.find(text_) == std::string_view::npos || ++total_ > kMaxSearchResults) return;
    items_.push_back({{"namespace", path.substr(0, namespaced ? slash : 0)}, {"name", name}});
  }

  void Respond() {
    const nlohmann::json body = {{"total", total_}, {"items", std::move(items_)}};
    exchange_->Respond(200, PageHeaders("json"),
                       body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
  }

  const replica::LocalMember& member_;
  const CollectionKeys keys_;
  const std::string text_;
  const std::shared_ptr<net::HttpExchange> exchange_;
  nlohmann::json items_ = nlohmann::json::array();
  size_t total_ = 0;
  bool closed_ = false;
};

}  // namespace

void SearchNames(const replica::LocalMember& member, CollectionKeys keys, std::string text,
                 std::shared_ptr<net::HttpExchange> exchange) {
  std::make_shared<NameSearch>(member, std::move(keys), std::move(text), std::move(exchange))
      ->Start();
}

}  // namespace pintle::server::webui
