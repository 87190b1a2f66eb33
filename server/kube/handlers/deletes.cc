// Delete and deletecollection.
#include <utility>
#include <vector>

#include "server/kube/handlers/call.h"
#include "server/kube/handlers/list_options.h"
#include "server/kube/handlers/with_lease.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/plans.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

constexpr int kDeletesAtOnce = 16;  // of one collection

Planner DeletePlanner(DeleteInput input) {
  return [input = std::move(input)](const kv::ReadView& view) { return PlanDelete(input, view); };
}

// Deletes what a list found, a few at a time, and answers with the list as it was.
class CollectionDeletion : public std::enable_shared_from_this<CollectionDeletion> {
 public:
  CollectionDeletion(CallPtr call, DeleteOptions options, Json list)
      : call_(std::move(call)), options_(std::move(options)), list_(std::move(list)) {}

  void Start() {
    if (list_["items"].empty()) return Finish();
    for (int i = 0; i < kDeletesAtOnce; ++i) Next();
  }

 private:
  void Next() {
    const Json& items = list_["items"];
    if (started_ == items.size() || failed_) return;
    const Json& object = items[started_++];
    ++running_;
    DeleteInput input;
    input.context = ContextOf(*call_, kv::LeaseId());
    input.context.name_space = StringAt(object, {"metadata", "namespace"});
    input.name = Name(object);
    input.options = options_;
    WriteOptions write_options{options_.dry_run};
    if (call_->hooks != nullptr) {  // each is a write of its own
      write_options.hooks = std::make_shared<HookStage>(*call_->hooks);
      write_options.hooks->write.name_space = input.context.name_space;
      write_options.hooks->write.name = input.name;
      input.context.hooks = write_options.hooks.get();
    }
    RunCallWrite(call_, std::move(write_options), DeletePlanner(std::move(input)),
                 [self = shared_from_this()](Result<WritePlan> outcome) {
                   self->OnDeleted(std::move(outcome));
                 });
  }

  void OnDeleted(Result<WritePlan> outcome) {
    --running_;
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
  const DeleteOptions options_;
  Json list_;
  size_t started_ = 0;
  int running_ = 0;
  bool failed_ = false;
};

}  // namespace

void HandleDelete(CallPtr call) {
  Result<DeleteOptions> options =
      ParseDeleteOptions(call->request, call->info.query, call->face.schema);
  if (!options.ok()) return call->reply.SendError(options.error());
  DeleteInput input{ContextOf(*call, kv::LeaseId()), call->info.name, *options};
  RunCallWrite(call, {options->dry_run}, DeletePlanner(std::move(input)),
               [call](Result<WritePlan> outcome) { SendWritten(*call, std::move(outcome)); });
}

void HandleDeleteCollection(CallPtr call) {
  Result<DeleteOptions> options =
      ParseDeleteOptions(call->request, call->info.query, call->face.schema);
  if (!options.ok()) return call->reply.SendError(options.error());
  Result<ListOptions> list_options = ParseListOptions(call->resource(), call->info.query);
  if (!list_options.ok()) return call->reply.SendError(list_options.error());
  ReadCollection(call, std::move(list_options->selection),
                 [call, options = *std::move(options)](Result<Json> list) {
                   if (!list.ok()) return call->reply.SendError(list.error());
                   std::make_shared<CollectionDeletion>(call, options, *std::move(list))->Start();
                 });
}

}  // namespace pintle::server::kube
