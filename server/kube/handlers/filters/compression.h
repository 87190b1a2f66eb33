// CompressingExchange: gzip for responses above kThresholdBytes, as in kube-apiserver.
//
// It lies beneath the audit log and the metrics, and tells the latter its size. Workers compress,
// one piece of a response at a time; the user pays with CPU time and memory. Watches and what is
// relayed pass unchanged, and so does a list that starts while memory is short: a plain one shares
// its bytes with the caches. Thread: the exchange's.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "net/http/forwarding_exchange.h"
#include "server/kube/handlers/filters/filter.h"
#include "server/kube/metrics/measured_exchange.h"
#include "server/kube/response/gzip_encoder.h"

namespace pintle::server::kube {

bool AcceptsGzip(const net::HttpRequest& request);
net::Headers LabeledAsGzip(net::Headers headers);

class CompressingExchange final : public net::ForwardingExchange,
                                  public ResponseCompressor,
                                  public std::enable_shared_from_this<CompressingExchange> {
 public:
  static constexpr size_t kThresholdBytes = size_t{128} << 10;

  CompressingExchange(std::shared_ptr<net::HttpExchange> inner, FaceContext& face)
      : ForwardingExchange(std::move(inner)), face_(face) {}
  ~CompressingExchange() override { ReportSize(); }

  // Without a ticket, nothing is compressed. It is kept until the response is.
  void PayWith(TicketPtr ticket) { ticket_ = std::move(ticket); }

  void Respond(int status, net::Headers headers, std::string body) override;
  void Start(int status, net::Headers headers) override;
  bool Write(std::string chunk) override;
  bool WritePieces(net::ByteQueue chunk) override;
  void Finish() override;
  size_t unsent_bytes() const override;
  bool WantsMore(size_t most_unsent_bytes) override;
  void OnDrain(absl::AnyInvocable<void()> callback) override;

  bool Compresses(size_t bytes) const override;
  void OnCompressed(absl::AnyInvocable<void(size_t bytes)> done) override {
    on_compressed_ = std::move(done);
  }

 private:
  // A streamed response. Its head waits until the body has passed the threshold, or ended.
  struct Stream {
    int status;
    net::Headers headers;
    net::Charge charge;  // for the plain bytes that wait or are on the worker
    net::ByteQueue waiting{};
    bool is_compressed = false, is_on_worker = false, is_finished = false, is_gone = false;
  };

  void ReportSize();
  void CompressWaiting();
  void SendPiece(std::string compressed, bool is_last);
  void CompressOnWorker(net::ByteQueue plain, bool is_last,
                        absl::AnyInvocable<void(std::string)> next);

  FaceContext& face_;
  TicketPtr ticket_;
  bool has_responded_ = false;
  GzipEncoder encoder_;
  size_t compressed_bytes_ = 0;
  absl::AnyInvocable<void(size_t)> on_compressed_;
  std::unique_ptr<Stream> stream_;                      // null: chunks pass unchanged
  std::weak_ptr<absl::AnyInvocable<void()>> on_drain_;  // the inner exchange drops it at its end
};

// The filter that turns it on, where it applies.
void AllowCompression(const PassPtr& pass);

}  // namespace pintle::server::kube
