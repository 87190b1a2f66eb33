// List: a collection at one revision, from stored bytes to answer bytes.
//
// Work is done in slices with a turn of the event loop between them, so that a list of a hundred
// thousand objects does not hold up the other connections of its thread. What is small is answered
// whole, what is large leaves slice by slice, as the client takes it.
//
// A status cannot be taken back, so a list that is likely to fail is read to its end first.
#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/log.h"
#include "net/io/few_per_second.h"
#include "net/io/guarded_executor.h"
#include "server/kube/handlers/await.h"
#include "server/kube/handlers/call.h"
#include "server/kube/handlers/list_options.h"
#include "server/kube/handlers/page_reader.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/response/list_body.h"

namespace pintle::server::kube {
namespace {

// Pairs in a slice: a few at first, for they may be large, and more as long as they are small.
constexpr int64_t kFirstSlice = 50;
constexpr int64_t kMostInSlice = 500;
constexpr size_t kSliceBytes = size_t{128} << 10;
constexpr size_t kMostUnsent = size_t{256} << 10;
// An object above this is too large for the one chunk that a stream may always add.
constexpr size_t kLargeObjectBytes = size_t{128} << 10;
// Where the end has to be known first so much is kept, by a few lists more; what is larger is
// measured, and made again.
constexpr size_t kMostKept = size_t{1} << 20;
constexpr size_t kMaxKeptWhenIdle = size_t{32} << 20;
constexpr int64_t kIdleBelowBytes = int64_t{128} << 20;  // that the user holds
// Of any other list, before its status is sent.
constexpr size_t kMaxReadAhead = size_t{4} << 20;

class ListJob : public std::enable_shared_from_this<ListJob> {
 public:
  ListJob(CallPtr call, ListOptions options)
      : call_(std::move(call)),
        options_(std::move(options)),
        whole_(TakeRange(call_->info, options_.selection)),
        reader_(call_, options_.selection),
        kept_(call_->ticket->account()),
        items_(call_->face.store, call_->resource(), call_->form, call_->now()),
        body_(ListBody::Create(items_)) {}

  void Start() {
    exchange().OnClose([gone = gone_] { *gone = true; });
    const std::optional<int64_t> least = options_.least_revision();
    const bool local = least && *least <= call_->face.store.view().revision();
    WithView(call_, local, [self = shared_from_this()](absl::StatusOr<StoreView> view) {
      if (!view.ok()) return self->Fail(FromMember(view.status(), false));
      self->BeginAt(*view);
    });
  }

 private:
  // What becomes of the bytes: they are kept, counted only, or sent.
  enum class Way { kKeep, kCount, kSend };

  net::HttpExchange& exchange() const { return *call_->reply.exchange; }

  void BeginAt(const StoreView& view) {
    const Result<int64_t> revision = options_.RevisionIn(view);
    if (!revision.ok()) return Fail(revision.error());
    revision_ = *revision;
    is_likely_to_fail_ = IsLikelyToFail();
    Begin();
  }

  size_t range_hash() const { return std::hash<std::string_view>()(whole_.key); }
  std::atomic<size_t>& broken() const {
    return call_->face.broken_lists[range_hash() % call_->face.broken_lists.size()];
  }

  bool IsLikelyToFail() const {
    return call_->resource().converter != nullptr || broken() == range_hash() ||
           call_->face.store.IsEncrypted(call_->resource());
  }

  bool needs_end() const { return body_->needs_size() || is_likely_to_fail_; }  // before it starts

  void Begin() {
    taken_ = 0;
    range_ = options_.RestOf(call_->resource(), whole_);
    body_->Begin(measured_);
    Step();
  }

  void Step() {
    if (*gone_) return;
    const int64_t wanted = options_.limit > 0 ? options_.limit - taken_ : INT64_MAX;
    const bool needs_only_sizes = way_ == Way::kCount && broken() != range_hash();
    reader_.Read({range_, revision_, slice_, wanted,
                  needs_only_sizes ? items_.SizeFinder() : items_.Finder()},
                 [self = shared_from_this()](Result<SelectedPage> page) {
                   if (!page.ok()) return self->Fail(self->Explained(std::move(page).error()));
                   self->TakePage(*std::move(page));
                 });
  }

  void TakePage(SelectedPage page) {
    size_t largest = 0;
    for (const PageEntry& entry : page.entries) largest = std::max(largest, entry.bytes());
    if (largest > kLargeObjectBytes && !exchange().HasRoom(largest))
      return AwaitRoom(call_, largest, [self = shared_from_this()] { self->Step(); });
    page_ = std::move(page);
    size_t bytes = 0;  // that may be parsed
    for (const PageEntry& entry : page_.entries) {
      bytes += entry.pair->size();
      if (call_->form.encoding == Encoding::kYaml) bytes += entry.cached.bytes->size();
    }
    if (bytes < kSliceBytes || call_->ticket->cpu() == nullptr || !NeedsDocuments(call_->form)) {
      RenderPage();
      return AfterPage();
    }
    kept_.Set(body_->size() + bytes);
    is_on_worker_ = true;
    AwaitWorker(
        call_, nullptr, [this] { RenderPage(); },
        [self = shared_from_this(), room = exchange().Reserve(bytes)]() mutable {
          room.reset();
          self->is_on_worker_ = false;
          if (!*self->gone_) self->AfterPage();
        });
  }

  void RenderPage() {
    size_before_page_ = body_->size();
    for (const PageEntry& entry : page_.entries) {
      rendered_ = body_->Add(entry);
      if (!rendered_.ok()) return;
    }
  }

  void AfterPage() {
    SelectedPage page = std::exchange(page_, {});
    if (!rendered_.ok()) return Fail(rendered_.error());
    taken_ += std::ssize(page.entries);
    const bool more = page.next_key.has_value();
    if (more) range_.key = *std::move(page.next_key);
    if (body_->size() >= kSliceBytes) call_->ticket->Widen();
    const bool small = body_->size() - size_before_page_ < kSliceBytes;
    slice_ = small ? std::min(slice_ * 2, kMostInSlice) : std::max<int64_t>(slice_ / 2, 1);
    GoOn(more, !more || full());
  }

  bool full() const { return options_.limit > 0 && taken_ == options_.limit; }

  void GoOn(bool more, bool last) {
    all_seen_ = last;
    // Once measured it stays as it is.
    if (last && metadata_.is_null())
      metadata_ = ListMetadata(*call_, options_, revision_, more ? &range_ : nullptr);
    if (last) body_->End(metadata_);
    if (!more && !options_.token && reader_.matcher().matches_all() && broken() == range_hash())
      broken() = 0;
    if (way_ == Way::kKeep) {
      if (last && body_->size() <= net::Room::kSmallAnswerBytes) return Answer();
      if (!last && MayKeep(body_->size())) return PostStep();
      way_ = last || !needs_end() ? Way::kSend : Way::kCount;
    }
    if (way_ == Way::kSend) return SendPiece();
    measured_ += body_->size();
    body_->Drop();
    kept_.Set(0);
    if (!last) return PostStep();
    way_ = Way::kSend;
    Begin();
  }

  bool MayKeep(size_t bytes) {
    if (!body_->needs_size()) {
      if (bytes <= net::Room::kSmallAnswerBytes) return true;
      body_->EndPiece();
    }
    kept_.Set(bytes);
    const net::Budget& own = kept_.account()->work;
    if (!needs_end())
      return !own.full() && bytes <= kMaxReadAhead && own.used() < int64_t{2 * kMaxReadAhead};
    if (own.full()) return false;
    return bytes <= kMostKept ||
           (ExpectedBytes(bytes) <= kMaxKeptWhenIdle && own.used() < kIdleBelowBytes);
  }

  // Of the whole list: what is kept of one that turns out too large was made in vain.
  size_t ExpectedBytes(size_t so_far) {
    if (!reader_.matcher().matches_all() || options_.token || taken_ == 0) return so_far;
    const int64_t all = reader_.ObjectsIn(whole_);
    const int64_t items = options_.limit > 0 ? std::min(all, options_.limit) : all;
    return std::max(so_far, so_far / static_cast<size_t>(taken_) * static_cast<size_t>(items));
  }

  void PostStep() {
    Yield(call_, [self = shared_from_this()] { self->Step(); });
  }

  void Answer() {
    call_->reply.SendBytes(200, ContentTypeOf(call_->form.encoding), body_->TakeAll());
  }

  // Only what was kept leaves in parts: the rest is better counted with the
  // connection.
  void SendPiece() {
    if (*gone_) return;
    if (!started_) {
      if (const Result<Done> held = call_->ticket->Hold(0); !held.ok()) return Fail(held.error());
      StartPieces();
    }
    exchange().WritePieces(body_->Take(kept_.amount() > 0 ? kSliceBytes : SIZE_MAX));
    kept_.Set(body_->size());
    if (all_seen_ && body_->size() == 0) {
      call_->ticket->Leave();
      return exchange().Finish();
    }
    Yield(call_, [self = shared_from_this()] { self->MakeNextPiece(); });
  }

  void MakeNextPiece() {
    if (*gone_) return;
    if (exchange().WantsMore(kMostUnsent)) return body_->size() > 0 ? SendPiece() : Step();
    Await<Done>(
        call_, Wait::kClient, [this](auto resume) { on_drain_ = std::move(resume); },
        [weak = weak_from_this()](Done) {
          if (const auto self = weak.lock()) self->MakeNextPiece();
        });
  }

  void StartPieces() {
    started_ = true;
    exchange().Start(200, call_->reply.MakeHeaders(ContentTypeOf(call_->form.encoding)));
    exchange().OnClose([self = shared_from_this()] { self->End(); });
    exchange().OnDrain([weak = weak_from_this()] {
      const auto self = weak.lock();
      if (self != nullptr && self->on_drain_ != nullptr)
        std::exchange(self->on_drain_, nullptr)(Done{});
    });
  }

  void End() {
    *gone_ = true;
    if (is_on_worker_) return;
    body_->Drop();
    kept_.Set(0);
  }

  // A response that has begun can only be reset. The client's next try gets the error.
  void Fail(const StatusError& error) {
    if (!started_) return call_->reply.SendError(error);
    static net::FewPerSecond log_lines;
    if (log_lines.Take())
      base::LogWarning("aborted a list of {}: {}", call_->resource().qualified(),
                       Dump(error.message.substr(0, 1000)));
    if (error.code >= 500) broken() = range_hash();
    net::GuardedExecutor::AbortRequest(call_->executor());
  }

  // A page whose revision is compacted away: the client may go on, at the price of consistency.
  StatusError Explained(StatusError error) const {
    if (error.code == 410 && options_.token) {
      error.message =
          "The provided continue parameter is too old to display a consistent list result. You can "
          "start a new list without the continue parameter, or use the continue token in this "
          "response to retrieve the remainder of the results. Continuing with the provided token "
          "results in an inconsistent list - objects that were created, modified, or deleted "
          "between the time the first chunk was returned and now may show up in the list.";
      error.continue_token = ContinueToken::At(call_->resource(), -1, range_.key).Encode();
    }
    return error;
  }

  const CallPtr call_;
  ListOptions options_;
  const kv::KeyRange whole_;
  PageReader reader_;
  net::Charge kept_;
  ObjectItems items_;
  const std::unique_ptr<ListBody> body_;
  int64_t revision_ = 0;
  kv::KeyRange range_;  // what is still to be looked at
  int64_t taken_ = 0;
  int64_t slice_ = kFirstSlice;
  SelectedPage page_;  // that is being rendered
  Result<Done> rendered_ = Done{};
  size_t size_before_page_ = 0;
  bool is_on_worker_ = false;  // which uses those three, items_ and body_
  Json metadata_;              // the list's
  Way way_ = Way::kKeep;
  size_t measured_ = 0;
  absl::AnyInvocable<void(Done)> on_drain_;  // while it waits for the client
  bool all_seen_ = false;                    // what body_ has is the last
  bool is_likely_to_fail_ = false;
  bool started_ = false;
  const std::shared_ptr<bool> gone_ = std::make_shared<bool>(false);  // the client is
};

}  // namespace

void HandleList(CallPtr call) {
  Result<ListOptions> options = ParseListOptions(call->resource(), call->info.query);
  if (!options.ok()) return call->reply.SendError(options.error());
  std::make_shared<ListJob>(std::move(call), *std::move(options))->Start();
}

}  // namespace pintle::server::kube
