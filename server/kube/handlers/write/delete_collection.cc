// deletecollection: the collection page by page, and a delete through the pipeline for each object.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "object/model/document/json_write.h"
#include "object/model/kinds/field_error.h"
#include "server/kube/handlers/await.h"
#include "server/kube/handlers/list_options.h"
#include "server/kube/handlers/page_reader.h"
#include "server/kube/handlers/request_body.h"
#include "server/kube/handlers/write/pipeline.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/metrics/measured_exchange.h"

namespace pintle::server::kube {
namespace {

constexpr int kDeletesAtOnce = 16;
constexpr int64_t kDeletesPerPage = 500;
// Of the response's text. YAML and protobuf are made from a copy of it.
constexpr size_t kResponseCopies = 3;

// Responds with the objects as they were, as far as the user's memory allows.
class CollectionDeletion : public std::enable_shared_from_this<CollectionDeletion> {
 public:
  CollectionDeletion(CallPtr call, ListOptions options)
      : call_(std::move(call)),
        options_(std::move(options)),
        rest_(options_.RestOf(call_->resource(), TakeRange(call_->info, options_.selection))),
        reader_(call_, options_.selection),
        page_memory_(call_->ticket->account()),
        response_memory_(call_->ticket->account()) {}

  void Start() {
    WithView(call_, false, [self = shared_from_this()](const absl::StatusOr<StoreView>& view) {
      if (!view.ok()) return self->Fail(FromMember(view.status(), false));
      const Result<int64_t> revision = self->options_.RevisionIn(*view);
      if (!revision.ok()) return self->Fail(revision.error());
      self->revision_ = *revision;
      // Deleting roles or bindings may remove the request's own permission halfway.
      const bool is_rbac = self->call_->resource().group == "rbac.authorization.k8s.io";
      self->call_->rechecks = is_rbac ? Rechecks::kNothing : Rechecks::kAuthorization;
      self->ReadPage();
    });
  }

 private:
  int64_t wanted() const { return options_.limit > 0 ? options_.limit - found_ : INT64_MAX; }

  void ReadPage() {
    if (call_->measured->is_terminated()) return;
    reader_.Read({rest_, revision_, kDeletesPerPage, wanted()},
                 [self = shared_from_this()](Result<SelectedPage> page) {
                   const Result<Done> taken =
                       page.ok() ? self->TakePage(*std::move(page)) : page.error();
                   if (!taken.ok()) return self->Fail(taken.error());
                   self->DeleteSome();
                 });
  }

  Result<Done> TakePage(SelectedPage page) {
    // Once it has begun it goes on, or its own response could keep it from finishing.
    if (found_ == 0 && page_memory_.account()->work.over_share()) return Overloaded();
    names_.clear();
    started_ = 0;
    page_memory_.Set(0);
    for (const PageEntry& entry : page.entries) {
      page_memory_.Add(entry.bytes() * Ticket::kDocumentFactor);
      KUBE_RETURN_IF_ERROR(TakeObject(*entry.pair));
      ++found_;
    }
    if (found_ > kDeletesAtOnce) call_->ticket->Widen();
    has_more_ = page.next_key.has_value();
    if (has_more_) rest_.key = *std::move(page.next_key);
    return Done{};
  }

  Result<Done> TakeObject(std::string_view encoded) {
    kv::KeyValueView pair;
    kv::ParseKeyValue(encoded, pair);
    Result<Json> decoded = DecodeStored(call_->resource(), pair);
    // Or one such value would keep its namespace from being deleted.
    if (!decoded.ok() && !IsSealed(pair.value))
      decoded = Json{{"metadata", {{"name", pair.key.substr(pair.key.rfind('/') + 1)}}}};
    KUBE_ASSIGN_OR_RETURN(Json object, std::move(decoded));
    names_.push_back(Name(object));
    const size_t copies =
        call_->form.encoding == Encoding::kYaml ? Ticket::kDocumentFactor : kResponseCopies;
    is_cut_ = is_cut_ || !response_memory_.TryAdd(pair.value.size() * copies);
    if (is_cut_) return Done{};
    if (call_->resource().crd == nullptr) {  // the items of a custom list say what they are
      object.erase("kind");
      object.erase("apiVersion");
    }
    if (!items_.empty()) items_ += ',';
    AppendJson(object, items_);
    return Done{};
  }

  void DeleteSome() {
    while (running_ < kDeletesAtOnce && started_ < names_.size() && !call_->is_ended &&
           !restarts_) {
      const auto info = std::make_shared<RequestInfo>(call_->info);
      info->name = names_[started_++];
      ++running_;
      RunWritePipeline(call_, *info, *delete_,
                       [self = shared_from_this(), info](Result<WritePlan> outcome) {
                         const Result<Done> done =
                             outcome.ok() ? Result<Done>(Done{}) : std::move(outcome).error();
                         Yield(self->call_, [self, done] { self->OnDeleted(done); });
                       });
    }
    if (running_ > 0 || call_->is_ended) return;
    if (restarts_) return Restart(call_);
    if (!has_more_ || wanted() == 0) return Finish();
    Yield(call_, [self = shared_from_this()] { self->ReadPage(); });
  }

  void OnDeleted(const Result<Done>& outcome) {
    --running_;
    if (!outcome.ok() && !call_->is_ended && CrdHasChanged(*call_)) restarts_ = true;
    // Gone meanwhile is as good as deleted.
    if (!outcome.ok() && outcome.error().code != 404 && !restarts_) Fail(outcome.error());
    DeleteSome();
  }

  void Fail(const StatusError& error) { call_->Fail(error); }

  void Finish() {
    call_->rechecks = Rechecks::kNothing;
    page_memory_.Set(0);
    if (!call_->reply.exchange->HasRoom(items_.size()))
      return AwaitRoom(call_, items_.size(), [self = shared_from_this()] { self->Finish(); });
    const Resource& resource = call_->resource();
    if (is_cut_)
      call_->reply.warnings.push_back(
          StrCat(found_, " objects were deleted; the response lists only the first"));
    const Json metadata = ListMetadata(*call_, options_, revision_, has_more_ ? &rest_ : nullptr);
    call_->reply.SendText(200, StrCat("{\"kind\":\"", resource.ListKind(), "\",\"apiVersion\":\"",
                                      resource.group_version(), "\",\"metadata\":", Dump(metadata),
                                      ",\"items\":[", items_, "]}"));
  }

  const CallPtr call_;
  ListOptions options_;
  kv::KeyRange rest_;
  PageReader reader_;
  const OperationPtr delete_ = *MakeDelete(*call_);
  net::Charge page_memory_, response_memory_;
  int64_t revision_ = 0, found_ = 0;
  bool has_more_ = false;
  std::string items_;  // of the response
  bool is_cut_ = false;
  std::vector<std::string> names_;  // of the current page
  size_t started_ = 0;
  int running_ = 0;
  bool restarts_ = false;  // with the new CRD, once the running deletes have ended
};

}  // namespace

void HandleDeleteCollection(const CallPtr& call) {
  Result<WriteOptions> options = ParseWriteOptions(call->info, call->request);
  if (!options.ok()) return call->reply.SendError(options.error());
  call->info.options = *std::move(options);
  AuditDeleteOptions(*call);
  if (call->info.options.deletion.ignores_read_error) {
    FieldErrors errors;
    AddInvalid(errors, "ignoreStoreReadErrorWithClusterBreakingPotential", true,
               "is not allowed with DELETECOLLECTION, try again after removing the option");
    return call->reply.SendError(Invalid(call->resource(), "", errors));
  }
  Result<ListOptions> list_options = ParseListOptions(call->resource(), call->info.query);
  if (!list_options.ok()) return call->reply.SendError(list_options.error());
  std::make_shared<CollectionDeletion>(call, *std::move(list_options))->Start();
}

}  // namespace pintle::server::kube
