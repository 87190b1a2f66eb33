// pods/log, exec, attach and portforward: what a pod's node would have to answer. The façade passes
// nothing on to nodes, and a simulated one has nothing to say; each request is told so.
#include <utility>

#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/text.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/subresources/subresources.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kPlainText = "text/plain; charset=utf-8";

// Set by `pintle controllers --simulated-nodes`.
bool IsSimulated(const kv::ReadView& view, const std::string& node) {
  const Result<std::optional<Stored>> found =
      ReadObject(view, *FindResource("", "v1", "nodes"), {"", node});
  return found.ok() && *found &&
         StringAt((*found)->object, {"metadata", "annotations", "pintle.dev/simulated"}) == "true";
}

std::string WhatFails(SubresourceHandler handler, const std::string& pod) {
  if (handler == SubresourceHandler::kLog) return StrCat("pod ", Quoted(pod), " has no logs");
  if (handler == SubresourceHandler::kPortForward)
    return StrCat("no port of pod ", Quoted(pod), " is open");
  return StrCat("nothing can be run in pod ", Quoted(pod));
}

StatusError NobodyThere(SubresourceHandler handler, const std::string& pod, const std::string& node,
                        const kv::ReadView& view) {
  const std::string what = WhatFails(handler, pod);
  if (IsSimulated(view, node))
    return BadRequest(
        StrCat(what, ": pods are simulated on node ", Quoted(node), ", no process is behind them"));
  StatusError error;
  error.code = 501;
  error.reason = "NotImplemented";
  error.message = StrCat(what, " through this API: Pintle does not connect to nodes; ask node ",
                         Quoted(node), " itself");
  return error;
}

void AnswerConnection(const Call& call, const kv::ReadView& view) {
  const std::string& name = call.info.name;
  const Result<std::optional<Stored>> pod =
      ReadObject(view, call.resource(), {call.info.name_space, name});
  if (!pod.ok()) return call.reply.SendError(pod.error());
  if (!*pod) return call.reply.SendError(NotFound(call.resource(), name));
  const std::string node = StringAt((*pod)->object, {"spec", "nodeName"});
  const SubresourceHandler handler = call.info.handler();
  if (!node.empty()) return call.reply.SendError(NobodyThere(handler, name, node, view));
  // As kube-apiserver: what runs nowhere yet has logged nothing yet.
  if (handler == SubresourceHandler::kLog) return call.reply.SendBytes(200, kPlainText, "");
  call.reply.SendError(BadRequest(StrCat("pod ", name, " does not have a host assigned")));
}

// The query as PodExecOptions, PodAttachOptions or PodPortForwardOptions.
Json ConnectOptionsOf(const RequestInfo& info) {
  Json options = {{"kind", info.subresource->kind}, {"apiVersion", "v1"}};
  if (info.handler() == SubresourceHandler::kPortForward) {
    for (const std::string& list : info.query.All("ports")) {
      for (const std::string_view text : Split(list, ',')) {
        if (int64_t port = 0; ParseInteger(text, port)) options["ports"].push_back(port);
      }
    }
    return options;
  }
  for (const char* name : {"stdin", "stdout", "stderr", "tty"}) {
    if (info.query.Flag(name)) options[name] = true;
  }
  if (info.query.Has("container")) options["container"] = info.query.Get("container");
  if (info.query.Has("command")) options["command"] = info.query.All("command");
  return options;
}

class ConnectOperation final : public WriteOperation {
 public:
  Result<Done> Begin(WriteAttempt& attempt) override {
    attempt.operation = Operation::kConnect;
    attempt.object = ConnectOptionsOf(attempt.context.info);
    return Done{};
  }
  Result<Done> Validate(WriteAttempt& /*attempt*/) override { return Done{}; }
  Result<Done> Plan(WriteAttempt& /*attempt*/) override { return Done{}; }

  void Respond(const CallPtr& call, WritePlan /*plan*/) override {
    AnswerConnection(*call, *call->face.member.view());
  }
};

}  // namespace

Result<OperationPtr> MakePodConnection(Call& /*call*/) {
  return OperationPtr(std::make_unique<ConnectOperation>());
}

void HandlePodLog(CallPtr call) {
  WithView(call, /*newest_local=*/false, [call](const absl::StatusOr<ViewPtr>& view) {
    if (!view.ok()) return call->reply.SendError(FromMember(view.status(), false));
    AnswerConnection(*call, **view);
  });
}

}  // namespace pintle::server::kube
