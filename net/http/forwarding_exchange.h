// ForwardingExchange: passes everything on to another exchange. A base for those that observe a
// response. Thread: the exchange's.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "net/http/http.h"

namespace pintle::net {

class ForwardingExchange : public HttpExchange {
 public:
  explicit ForwardingExchange(std::shared_ptr<HttpExchange> inner) : inner_(std::move(inner)) {}

  void Respond(int status, Headers headers, std::string body) override {
    inner_->Respond(status, std::move(headers), std::move(body));
  }
  void Start(int status, Headers headers) override { inner_->Start(status, std::move(headers)); }
  bool Write(std::string chunk) override { return inner_->Write(std::move(chunk)); }
  bool WritePieces(ByteQueue chunk) override { return inner_->WritePieces(std::move(chunk)); }
  bool WritePartial(std::string chunk) override { return inner_->WritePartial(std::move(chunk)); }
  void Finish() override { inner_->Finish(); }
  size_t unsent_bytes() const override { return inner_->unsent_bytes(); }
  bool WantsMore(size_t most_unsent_bytes) override { return inner_->WantsMore(most_unsent_bytes); }
  void OnDrain(absl::AnyInvocable<void()> callback) override {
    inner_->OnDrain(std::move(callback));
  }
  void OnClose(absl::AnyInvocable<void()> callback) override {
    inner_->OnClose(std::move(callback));
  }
  void OnShutdown(absl::AnyInvocable<void()> callback) override {
    inner_->OnShutdown(std::move(callback));
  }
  Executor& executor() override { return inner_->executor(); }
  std::shared_ptr<Account> account() const override { return inner_->account(); }
  void AssignConnection(const std::shared_ptr<Account>& account) override {
    inner_->AssignConnection(account);
  }
  void IdentifyClient(std::string_view user) const override { inner_->IdentifyClient(user); }
  bool Upgrade(Headers headers, absl::AnyInvocable<void(std::string)> on_message) override {
    return inner_->Upgrade(std::move(headers), std::move(on_message));
  }
  bool SwitchProtocols(std::string_view protocol, const Headers& headers,
                       absl::AnyInvocable<void(std::string)> on_bytes) override {
    return inner_->SwitchProtocols(protocol, headers, std::move(on_bytes));
  }
  void UseBinaryMessages() override { inner_->UseBinaryMessages(); }
  void ReadBody(BodyReader reader) override { inner_->ReadBody(std::move(reader)); }
  void SetReadingPaused(bool paused) override { inner_->SetReadingPaused(paused); }
  bool HasRoom(size_t answer_bytes) const override { return inner_->HasRoom(answer_bytes); }
  Reservation Reserve(size_t answer_bytes) override { return inner_->Reserve(answer_bytes); }
  void OnRoom(size_t answer_bytes, absl::AnyInvocable<void()> work) override {
    inner_->OnRoom(answer_bytes, std::move(work));
  }

 protected:
  HttpExchange& inner() const { return *inner_; }

 private:
  const std::shared_ptr<HttpExchange> inner_;
};

}  // namespace pintle::net
