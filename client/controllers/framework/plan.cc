#include "client/controllers/framework/plan.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "net/io/guarded_executor.h"

namespace pintle::client::controllers {
namespace {

// The writes of one plan to one object that no other client's write came between. Only a write that
// names a resourceVersion proves that.
class OwnWrites {
 public:
  struct Write {
    bool is_update = false;  // PUT
    std::string path;
    std::string version;  // its precondition; empty: none
  };

  void Add(Write write, const Json& response) {
    if (write.version != latest_) writes_.clear();
    writes_.push_back(std::move(write));
    latest_ = Str(response, "metadata.resourceVersion");
    metadata_ = WritableMetadata(response);
  }

  // The resourceVersion with which `update` overwrites nothing but this plan's earlier updates.
  const std::string& VersionFor(const Write& update, const Json& body) const {
    // For built-in kinds, the status subresource writes metadata too.
    const bool keeps_metadata = WritableMetadata(body) == metadata_;
    const auto unseen = std::ranges::find(writes_, update.version, &Write::version);
    const bool is_safe =
        unseen != writes_.end() && std::all_of(unseen, writes_.end(), [&](const Write& write) {
          if (write.path == update.path) return write.is_update;
          return keeps_metadata &&
                 (write.path == update.path + "/status" || update.path == write.path + "/status");
        });
    return is_safe ? latest_ : update.version;
  }

 private:
  static Json WritableMetadata(const Json& object) {
    return Json::array({At(object, "metadata.labels"), At(object, "metadata.annotations"),
                        At(object, "metadata.finalizers"), At(object, "metadata.ownerReferences")});
  }

  std::vector<Write> writes_;
  std::string latest_;
  Json metadata_;  // at `latest_`
};

class Runner : public std::enable_shared_from_this<Runner> {
 public:
  Runner(KubeClient& client, EventRecorder& events, Plan plan,
         absl::AnyInvocable<void(PlanResult)> done)
      : client_(client),
        events_(events),
        parallel_(plan.parallel),
        independent_(plan.independent),
        waiting_(std::make_move_iterator(plan.actions.begin()),
                 std::make_move_iterator(plan.actions.end())),
        done_(std::move(done)) {}

  void Continue() {
    while ((result_.ok || independent_) && in_flight_ < Window() && !waiting_.empty()) {
      Action action = std::move(waiting_.front());
      waiting_.pop_front();
      Start(std::move(action));
    }
    if (in_flight_ > 0 || finished_) return;
    finished_ = true;
    ApiReply not_sent;
    not_sent.code = Action::kNotSent;
    for (Action& action : waiting_) {
      if (action.after) Guard([&] { action.after(not_sent); });
    }
    done_(std::move(result_));
  }

 private:
  static constexpr size_t kMaxWindow = 32;
  static constexpr size_t kBusyClientRequests = 64;

  size_t Window() const {
    const bool busy = client_.throttled() > 0 || client_.in_flight() >= kBusyClientRequests;
    return busy ? 1 : window_;
  }

  void Guard(absl::FunctionRef<void()> callback) {
    bool returned = false;
    net::InvokeGuarded("an action's callback", [&] {
      callback();
      returned = true;
    });
    if (!returned)
      result_ = {false, false, "a callback threw an exception", true, result_.unknown_create};
  }

  void Start(Action action) {
    ++in_flight_;
    ApiRequest request = std::move(action.request);
    OwnWrites::Write write{
        .is_update = request.method == "PUT", .path = request.path, .version = {}};
    if (write.is_update || request.method == "PATCH")
      write.version = Str(request.body, "metadata.resourceVersion");
    const auto own = own_writes_.find(std::string(Uid(request.body)));
    if (write.is_update && !write.version.empty() && own != own_writes_.end()) {
      write.version = std::string(own->second.VersionFor(write, request.body));
      Set(request.body, "metadata.resourceVersion", write.version);
    }
    using Unknown = PlanResult::UnknownCreate;
    const Unknown create = request.method != "POST"             ? Unknown::kNone
                           : KubeClient::GeneratesName(request) ? Unknown::kUnnamed
                                                                : Unknown::kNamed;
    client_.Send(std::move(request), [self = shared_from_this(), create, action = std::move(action),
                                      write = std::move(write)](ApiReply reply) mutable {
      if (reply.ok() && !write.version.empty() && !Uid(reply.body).empty()) {
        self->own_writes_[std::string(Uid(reply.body))].Add(std::move(write), reply.body);
      }
      if (reply.OutcomeUnknown())
        self->result_.unknown_create = std::max(self->result_.unknown_create, create);
      self->Finished(std::move(action), reply);
    });
  }

  void Finished(Action action, const ApiReply& reply) {
    --in_flight_;
    const bool ok =
        reply.ok() || std::count(action.tolerated.begin(), action.tolerated.end(), reply.code) > 0;
    std::optional<Action> next;
    Guard([&] {
      if (action.after) action.after(reply);
      if (action.follow_up) next = action.follow_up(reply);
    });
    if (ok && action.on_success) events_.Record(*action.on_success);
    if (next) {
      waiting_.push_front(*std::move(next));
    } else if (!ok) {
      Fail(action, reply);
    }
    if (ok && parallel_) window_ = std::min(window_ * 2, kMaxWindow);
    Continue();
  }

  void Fail(const Action& action, const ApiReply& reply) {
    const bool quiet = reply.Conflict() || reply.NamespaceTerminating();
    if (action.on_failure && !quiet) {
      EventNote note = *action.on_failure;
      absl::StrAppend(&note.message, reply.message);
      events_.Record(note);
    }
    if (!result_.ok) return;
    result_.ok = false;
    result_.quiet = quiet;
    result_.error = reply.message;
  }

  KubeClient& client_;
  EventRecorder& events_;
  const bool parallel_;
  const bool independent_;
  std::deque<Action> waiting_;
  absl::AnyInvocable<void(PlanResult)> done_;
  std::map<std::string, OwnWrites> own_writes_;  // by uid
  size_t in_flight_ = 0;
  size_t window_ = 1;
  bool finished_ = false;
  PlanResult result_;
};

}  // namespace

void RunPlan(KubeClient& client, EventRecorder& events, Plan plan,
             absl::AnyInvocable<void(PlanResult)> done) {
  std::make_shared<Runner>(client, events, std::move(plan), std::move(done))->Continue();
}

}  // namespace pintle::client::controllers
