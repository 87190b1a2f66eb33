// PostedOperation: a subresource whose body is a kind of its own (Binding, Eviction, TokenRequest).
// Admission sees that body as an object that is created, before anything is known of its target.
#pragma once

#include <utility>

#include "server/kube/handlers/request_body.h"
#include "server/kube/handlers/write/operation.h"
#include "server/kube/request/object_body.h"

namespace pintle::server::kube {

class PostedOperation : public WriteOperation {
 public:
  explicit PostedOperation(Json body) : body_(std::move(body)) {}

  Result<Done> Begin(WriteAttempt& attempt) final {
    attempt.operation = Operation::kCreate;
    attempt.object = body_;
    return Done{};
  }

  void Respond(const CallPtr& call, WritePlan /*plan*/) override {
    call->reply.Send(201, SuccessStatus(Json(), 201));
  }

 private:
  const Json body_;
};

template <typename Posted>
Result<OperationPtr> MakePosted(Call& call) {
  KUBE_ASSIGN_OR_RETURN(Json body, DecodeRequestObject(call));
  Json place = {{"metadata", {{"namespace", body["metadata"].value("namespace", "")}}}};
  KUBE_RETURN_IF_ERROR(CheckPlace(call.info, place));
  body["metadata"]["namespace"] = call.info.name_space;
  return OperationPtr(std::make_unique<Posted>(std::move(body)));
}

}  // namespace pintle::server::kube
