// Audit: who did what to which object, when, and with what result: one line of JSON for a request,
// as kube-apiserver writes it at the level Metadata. No line has a value of an object.
//
// Written is what changes something or tries to, what is refused, and who reads secrets; not the
// reading of all else, nor what keeps a cluster alive every few seconds (leases, events). Owner:
// the request, through its exchange. Thread: the exchange's; an AuditSink is called from any.
// Source: kubernetes.io/docs/reference/config-api/apiserver-audit.v1
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/time/time.h"
#include "net/http/http.h"
#include "server/kube/authorization/attributes.h"

namespace pintle::server::kube {

class AuditSink {
 public:
  virtual ~AuditSink() = default;
  virtual void Write(const std::string& line) = 0;  // without the line's end
};

// What the rules of admission have to say of a request, by their names.
using AuditNotes = std::map<std::string, std::string>;

struct AuditRecord {
  std::string id;
  std::string uri, user_agent, source;
  absl::Time received;
  UserPtr user;          // whose credentials were shown; null: they were not good
  UserPtr impersonated;  // as whom it was done; null: as oneself
  Attributes wanted;     // empty when the request got no further
  AuditNotes notes;
  bool relayed = false;  // to a kubelet or a pod: logged when it starts and when it ends
};

bool IsWorthALine(const AuditRecord& record, int status);
// `stage`: "ResponseComplete", or "ResponseStarted" for a stream.
std::string AuditLine(const AuditRecord& record, std::string_view stage, int status,
                      absl::Time now);

// The same exchange, which writes the line once the answer is under way. `record` is filled in
// until then.
std::shared_ptr<net::HttpExchange> Audited(std::shared_ptr<net::HttpExchange> exchange,
                                           std::shared_ptr<AuditRecord> record,
                                           std::shared_ptr<AuditSink> sink,
                                           std::function<absl::Time()> now);

}  // namespace pintle::server::kube
