// deletecollection: a list, and a delete through the pipeline for each of its objects.
#include <memory>
#include <utility>

#include "server/kube/handlers/list_options.h"
#include "server/kube/handlers/recheck.h"
#include "server/kube/handlers/write/pipeline.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

constexpr int kDeletesAtOnce = 16;  // of one collection

// Deletes what a list found, a few at a time, and answers with the list as it was.
class CollectionDeletion : public std::enable_shared_from_this<CollectionDeletion> {
 public:
  CollectionDeletion(CallPtr call, Json list) : call_(std::move(call)), list_(std::move(list)) {}

  void Start() {
    if (list_["items"].empty()) return Finish();
    for (int i = 0; i < kDeletesAtOnce; ++i) Next();
  }

 private:
  void Next() {
    const Json& items = list_["items"];
    if (started_ == items.size() || failed_ || restarts_) return;
    const auto info = std::make_shared<RequestInfo>(call_->info);
    info->name = Name(items[started_++]);
    ++running_;
    RunWritePipeline(call_, *info, *delete_,
                     [self = shared_from_this(), info](const Result<WritePlan>& outcome) {
                       self->OnDeleted(outcome);
                     });
  }

  void OnDeleted(const Result<WritePlan>& outcome) {
    --running_;
    if (!outcome.ok() && !failed_ && CrdHasChanged(*call_)) restarts_ = true;
    if (restarts_) {
      if (running_ == 0) call_->face.filters.Restart(call_);
      return;
    }
    // Gone meanwhile is as good as deleted.
    if (!outcome.ok() && outcome.error().code != 404 && !failed_) {
      failed_ = true;
      call_->reply.SendError(outcome.error());
    }
    Next();
    if (running_ == 0 && !failed_ && started_ == list_["items"].size()) Finish();
  }

  void Finish() { call_->reply.Send(200, list_); }

  const CallPtr call_;
  Json list_;
  const OperationPtr delete_ = *MakeDelete(*call_);
  size_t started_ = 0;
  int running_ = 0;
  bool failed_ = false;
  bool restarts_ = false;  // with the new CRD, once the running deletes have ended
};

}  // namespace

void HandleDeleteCollection(const CallPtr& call) {
  Result<WriteOptions> options = ParseWriteOptions(call->info, call->request);
  if (!options.ok()) return call->reply.SendError(options.error());
  call->info.options = *std::move(options);
  Result<ListOptions> list_options = ParseListOptions(call->resource(), call->info.query);
  if (!list_options.ok()) return call->reply.SendError(list_options.error());
  ReadCollection(call, *std::move(list_options), [call](Result<Json> list) {
    if (!list.ok()) return call->reply.SendError(list.error());
    std::make_shared<CollectionDeletion>(call, *std::move(list))->Start();
  });
}

}  // namespace pintle::server::kube
