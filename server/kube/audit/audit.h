// The audit log: who did what to which object, when, and with what result, as kube-apiserver's
// events in lines of JSON.
//
// A policy (audit_policy.h) chooses the requests, stages and bodies. Without one, the log has the
// metadata of writes, denials and reads of Secrets, but not of Leases and Events. Owner: the
// request, through its exchange. Thread: the exchange's; an AuditSink is called from any.
// Source: kubernetes.io/docs/reference/config-api/apiserver-audit.v1
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "net/http/http.h"
#include "server/kube/audit/audit_policy.h"
#include "server/kube/authorization/attributes.h"

namespace pintle::server::kube {

class AuditSink {
 public:
  virtual ~AuditSink() = default;
  virtual void Write(const std::string& line) = 0;  // without the line's end

  std::atomic<uint64_t> events = 0, lost_events = 0;  // counted by Write
  std::array<std::atomic<uint64_t>, 4> requests_by_level{};
};

// What the rules of admission have to say of a request, by their names.
using AuditNotes = std::map<std::string, std::string>;

struct AuditRecord {
  std::string id;
  std::string uri, user_agent, source;
  absl::Time received;
  UserPtr user;          // whose credentials were shown; null: they were not good
  UserPtr impersonated;  // as whom it was done; null: as oneself
  bool relayed = false;  // to a kubelet or a pod: logged when it starts and when it ends
  bool is_long_running = false;

  // With a policy.
  const AuditPolicy* policy = nullptr;
  const AuditRule* rule = nullptr;           // null: the request is not authenticated yet
  std::vector<std::string> forwarded_for{};  // as the client or a proxy claims

  // A write on a worker changes these, maybe while its deadline is logged.
  mutable base::Mutex mutex;
  Attributes wanted ABSL_GUARDED_BY(mutex);
  AuditNotes notes ABSL_GUARDED_BY(mutex);
  // That the request's object names.
  std::string uid ABSL_GUARDED_BY(mutex), resource_version ABSL_GUARDED_BY(mutex);
  bool is_allowed ABSL_GUARDED_BY(mutex) = false;
  // As it was decoded, in JSON, if the rule asks for it.
  std::string request_object ABSL_GUARDED_BY(mutex);
};

// `policy` may be null.
std::shared_ptr<AuditRecord> BeginAudit(const net::HttpRequest& request, const AuditPolicy* policy,
                                        absl::Time now);

inline bool WantsRequestObject(const AuditRecord* record) {
  return record != nullptr && record->rule != nullptr &&
         record->rule->level >= AuditLevel::kRequest;
}
// Of an object that the server has decoded, at any level.
void NoteObjectMeta(AuditRecord& record, const Json& object);
// For that object, a patch or DeleteOptions. Returns the bytes that it keeps.
enum class BodyKind { kObject, kPatch };
size_t NoteRequestObject(AuditRecord& record, BodyKind kind, const Json& object);
// `record` may be null.
void Annotate(AuditRecord* record, const std::string& key, std::string value);

// Once the user is known: chooses the policy's rule, and logs the stage RequestReceived.
void NoteReceived(AuditRecord& record, AuditSink& sink);
void NoteAuthorization(AuditRecord& record, bool allowed, const std::string& reason);

bool IsWorthALine(const AuditRecord& record, int status);
// `stage`: "ResponseComplete", or "ResponseStarted" for a stream. `status` 0: there is none yet.
// `response`: in JSON, or empty.
std::string AuditLine(const AuditRecord& record, std::string_view stage, int status, absl::Time now,
                      std::string response = {});

// The same exchange, which writes the line once the answer is under way. `record` is filled in
// until then.
std::shared_ptr<net::HttpExchange> Audited(std::shared_ptr<net::HttpExchange> exchange,
                                           std::shared_ptr<AuditRecord> record,
                                           std::shared_ptr<AuditSink> sink,
                                           std::function<absl::Time()> now);

}  // namespace pintle::server::kube
