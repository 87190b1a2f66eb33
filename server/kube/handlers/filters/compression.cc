#include "server/kube/handlers/filters/compression.h"

#include <algorithm>
#include <utility>

#include "object/text.h"
#include "server/kube/handlers/await.h"
#include "server/kube/handlers/filters/flow_control.h"

namespace pintle::server::kube {

net::Headers LabeledAsGzip(net::Headers headers) {
  headers.Add("content-encoding", "gzip");
  headers.Add("vary", "Accept-Encoding");
  return headers;
}

// As upstream, only the bare token counts, and so "gzip;q=0" does not.
bool AcceptsGzip(const net::HttpRequest& request) {
  const std::string_view accepted = request.headers.Get("accept-encoding");
  return accepted == "gzip" ||
         (Contains(accepted, "gzip") && std::ranges::any_of(Split(accepted, ','), [](auto each) {
            return Trim(each) == "gzip";
          }));
}

void CompressingExchange::Respond(int status, net::Headers headers, std::string body) {
  if (std::exchange(has_responded_, true)) return;  // a second response would overtake the first
  if (ticket_ == nullptr || body.size() <= kThresholdBytes) {
    ticket_.reset();
    return inner().Respond(status, std::move(headers), std::move(body));
  }
  Reservation room = inner().Reserve(body.size());
  net::ByteQueue plain;
  plain.Append(std::move(body));
  CompressOnWorker(std::move(plain), /*is_last=*/true,
                   [this, status, headers = LabeledAsGzip(std::move(headers)),
                    room = std::move(room)](std::string compressed) mutable {
                     ticket_.reset();
                     inner().Respond(status, std::move(headers), std::move(compressed));
                   });
}

void CompressingExchange::Start(int status, net::Headers headers) {
  if (std::exchange(has_responded_, true)) return;
  if (ticket_ == nullptr || headers.Has("content-length") || ticket_->is_short_of_memory())
    return inner().Start(status, std::move(headers));
  stream_.reset(new Stream{status, std::move(headers), net::Charge(ticket_->account())});
}

bool CompressingExchange::Write(std::string chunk) {
  if (stream_ == nullptr) return inner().Write(std::move(chunk));
  net::ByteQueue pieces;
  pieces.Append(std::move(chunk));
  return WritePieces(std::move(pieces));
}

bool CompressingExchange::WritePieces(net::ByteQueue chunk) {
  if (stream_ == nullptr) return inner().WritePieces(std::move(chunk));
  Stream& stream = *stream_;
  if (stream.is_gone || stream.is_finished) return false;
  stream.charge.Add(chunk.size());
  stream.waiting.Move(chunk, SIZE_MAX);
  if (!stream.is_compressed && stream.waiting.size() > kThresholdBytes) {
    stream.is_compressed = true;
    inner().Start(stream.status, LabeledAsGzip(std::move(stream.headers)));
  }
  if (stream.is_compressed) CompressWaiting();
  return true;
}

void CompressingExchange::Finish() {
  if (stream_ == nullptr) return inner().Finish();
  if (std::exchange(stream_->is_finished, true)) return;
  if (stream_->is_compressed) return CompressWaiting();
  const std::unique_ptr<Stream> small = std::move(stream_);
  ticket_.reset();
  inner().Start(small->status, std::move(small->headers));
  inner().WritePieces(std::move(small->waiting));
  inner().Finish();
}

size_t CompressingExchange::unsent_bytes() const {
  return inner().unsent_bytes() + (stream_ == nullptr ? 0 : stream_->charge.amount());
}

// No drain would follow while the head waits.
bool CompressingExchange::WantsMore(size_t most_unsent_bytes) {
  if (stream_ == nullptr) return inner().WantsMore(most_unsent_bytes);
  if (!stream_->is_compressed) return true;
  // The connection cannot refuse what is on its way through the worker.
  const bool is_busy = stream_->is_on_worker && ticket_->is_short_of_memory();
  return !is_busy && stream_->charge.amount() < most_unsent_bytes &&
         inner().WantsMore(most_unsent_bytes);
}

void CompressingExchange::OnDrain(absl::AnyInvocable<void()> callback) {
  if (ticket_ == nullptr) return inner().OnDrain(std::move(callback));
  auto shared = std::make_shared<absl::AnyInvocable<void()>>(std::move(callback));
  on_drain_ = shared;
  inner().OnDrain([shared = std::move(shared)] { (*shared)(); });
}

bool CompressingExchange::Compresses(size_t bytes) const {
  if (stream_ != nullptr) return stream_->is_compressed;
  return !has_responded_ && ticket_ != nullptr && bytes > kThresholdBytes;
}

void CompressingExchange::ReportSize() {
  if (on_compressed_ != nullptr) std::exchange(on_compressed_, nullptr)(compressed_bytes_);
}

void CompressingExchange::CompressWaiting() {
  Stream& stream = *stream_;
  if (stream.is_on_worker || (stream.waiting.empty() && !stream.is_finished)) return;
  stream.is_on_worker = true;
  CompressOnWorker(std::exchange(stream.waiting, {}), stream.is_finished,
                   [this, is_last = stream.is_finished](std::string compressed) {
                     SendPiece(std::move(compressed), is_last);
                   });
}

void CompressingExchange::SendPiece(std::string compressed, bool is_last) {
  Stream& stream = *stream_;
  stream.is_on_worker = false;
  stream.is_gone = !inner().Write(std::move(compressed));
  if (stream.is_gone) stream.waiting.Clear();
  stream.charge.Set(stream.waiting.size());
  if (is_last || stream.is_gone) {
    ticket_.reset();
    return inner().Finish();
  }
  CompressWaiting();
  if (const auto on_drain = on_drain_.lock()) (*on_drain)();
}

void CompressingExchange::CompressOnWorker(net::ByteQueue plain, bool is_last,
                                           absl::AnyInvocable<void(std::string)> next) {
  const auto compressed = std::make_shared<std::string>();
  RunOnWorker(
      face_, *ticket_, executor(), nullptr,
      [this, plain = std::move(plain), is_last, compressed]() mutable {
        std::string joined;
        plain.Take(joined, plain.size());
        *compressed = encoder_.Compress(joined, is_last);
      },
      [self = shared_from_this(), compressed, is_last, next = std::move(next)]() mutable {
        self->compressed_bytes_ += compressed->size();
        if (is_last) self->ReportSize();
        next(std::move(*compressed));
      });
}

void AllowCompression(const PassPtr& pass) {
  const Call& call = *pass->call;
  // A request that restarts on a worker has been here before.
  if (call.compressing != nullptr && !call.has_documents) {
    const bool applies = call.remote == nullptr && !IsLongRunning(call.attributes);
    call.compressing->PayWith(applies ? call.ticket : nullptr);
  }
  Continue(pass);
}

}  // namespace pintle::server::kube
