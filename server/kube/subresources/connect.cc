#include "server/kube/subresources/connect.h"

#include <memory>
#include <utility>

#include "server/kube/handlers/settle.h"
#include "server/kube/handlers/write/pipeline.h"

namespace pintle::server::kube {
namespace {

class ConnectOperation final : public WriteOperation {
 public:
  explicit ConnectOperation(Json options) : options_(std::move(options)) {}

  Result<Done> Begin(WriteAttempt& attempt) override {
    attempt.operation = Operation::kConnect;
    attempt.object = options_;
    return Done{};
  }

 private:
  const Json options_;
};

}  // namespace

void Connect(const CallPtr& call, Json options, OpenConnection open) {
  if (call->info.query.Has("dryRun"))
    return call->reply.SendError(BadRequest("dryRun is not supported"));
  options["kind"] = call->info.subresource->kind;
  options["apiVersion"] = "v1";
  auto owned = std::make_unique<ConnectOperation>(std::move(options));
  WriteOperation& operation = *owned;
  RunWritePipeline(call, call->info, operation,
                   [call, open, owned = std::move(owned)](Result<WritePlan> admitted) {
                     call->ticket->Leave();
                     if (!admitted.ok()) return call->reply.SendError(admitted.error());
                     SettleResponse(call, [call, open, wanted = std::move(admitted->object)] {
                       return open(*call, wanted, call->face.store.view());
                     });
                   });
}

}  // namespace pintle::server::kube
