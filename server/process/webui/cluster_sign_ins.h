// ClusterSignIns: sign-in links and sessions that work on every member, as a load balancer needs.
// They are records in the store (sign_in_record.h): one transaction exchanges a link for a session,
// and signing out deletes it. Sessions are read from the member's own copy, so they outlast a
// quorum. A link that cannot be stored is kept in this member's memory instead (sign_ins.h), so
// that an operator can sign in during an outage.
//
// Owner: ApiPages. Threads: any; `done` runs once, on `executor`. Limits: any authenticated user
// may ask for a link, so what is stored is bounded in rate (kMaxLinksPerMinute), size
// (kMaxCredentialBytes) and number (kMaxSessions; the oldest goes).
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "net/io/executor.h"
#include "net/tls/tls_policy.h"
#include "server/kube/storage/store_txn.h"
#include "server/process/webui/sign_in_record.h"
#include "server/process/webui/sign_ins.h"
#include "server/replica/local_member.h"

namespace pintle::server::webui {

class ClusterSignIns {
 public:
  static constexpr int kMaxLinksPerMinute = 60;
  static constexpr size_t kMaxCredentialBytes = size_t{16} << 10;
  static constexpr size_t kMaxSessions = 1000;

  // `tls`: the API port's, which verifies the sessions' certificates; may be null.
  ClusterSignIns(replica::LocalMember& member, std::shared_ptr<net::TlsPolicy> tls,
                 std::function<absl::Time()> now);

  void MakeLink(Credentials credentials, net::Executor& executor,
                absl::AnyInvocable<void(std::string link)> done);

  // NOT_FOUND: the link is unknown, used or too old. Other errors: the store is not writable.
  using OpenDone = absl::AnyInvocable<void(absl::StatusOr<std::string> cookie)>;
  void Open(const std::string& link, net::Executor& executor, OpenDone done);

  // True: the session may be so new that this member has not applied it. CatchUp settles that.
  bool MayBeTooNew(const std::string& cookie) const;
  void CatchUp(net::Executor& executor, absl::AnyInvocable<void()> done);

  std::optional<Credentials> Find(const std::string& cookie);

  // Always ends the session on this member, and on the others if there is a quorum.
  void SignOut(const std::string& cookie, net::Executor& executor, absl::AnyInvocable<void()> done);

 private:
  using Kind = SignInRecord::Kind;
  struct Stored {
    std::string credentials;  // encoded
    int64_t mod_revision = 0;
  };

  bool HasLeader() const;
  bool TakeLinkAllowance();
  std::optional<SignInRecord> Unexpired(Kind kind, const std::string& secret) const;
  std::optional<Stored> Read(const SignInRecord& record) const;
  kube::StoreTxn Insert(Kind kind, const SignInRecord& record, const std::string& bytes) const;
  void Exchange(const SignInRecord& link, net::Executor& executor, OpenDone done);
  // NOT_FOUND: a guard failed.
  void Commit(const kube::StoreTxn& txn, net::Executor& executor,
              absl::AnyInvocable<void(absl::Status)> done);
  void Barrier(net::Executor& executor, absl::AnyInvocable<void(absl::Status)> done);

  replica::LocalMember& member_;
  const std::shared_ptr<net::TlsPolicy> tls_;
  const std::function<absl::Time()> now_;
  SignIns local_;
  base::Mutex mutex_;
  absl::Time minute_start_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  int links_this_minute_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<std::string, SignInRecord> signed_out_
      ABSL_GUARDED_BY(mutex_);  // by key; only those still in the store
};

}  // namespace pintle::server::webui
