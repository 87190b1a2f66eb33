#include "tests/sim/freshness.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "kv/auth_errors.h"
#include "proto/etcd/rpc.pb.h"

namespace pintle::sim {

Freshness::Freshness(const Settings& settings, EventQueue& events, Members& members,
                     const history::History& history,
                     std::function<void(const absl::Status&)> check)
    : events_(events),
      members_(members),
      history_(history),
      check_(std::move(check)),
      random_(settings.seed ^ 0xf7e54) {}

void Freshness::ScheduleChange() {
  events_.After(absl::Milliseconds(random_.Between(50, 600)), [this] {
    if (stopped_) return;
    Change();
    ScheduleChange();
  });
}

// An attempt without a response is superseded by the next. A user is added only once, so a late
// entry cannot bring a deleted one back.
void Freshness::Change() {
  using server::replica::RequestKind;
  SimMember& member = *members_[random_.Below(members_.size())];
  if (!member.up()) return;
  const uint64_t attempt = ++attempts_;
  std::string user = step_ == Step::kAddUser ? absl::StrCat("user-", attempt) : "root";
  RequestKind kind = RequestKind::kAuthEnable;
  std::string body;
  if (step_ == Step::kAddRoot || step_ == Step::kAddUser) {
    etcdserverpb::AuthUserAddRequest request;
    request.set_name(user);
    request.mutable_options()->set_no_password(true);
    kind = RequestKind::kAuthUserAdd;
    body = request.SerializeAsString();
  } else if (step_ == Step::kGrantRoot) {
    etcdserverpb::AuthUserGrantRoleRequest request;
    request.set_user(user);
    request.set_role("root");
    kind = RequestKind::kAuthUserGrantRole;
    body = request.SerializeAsString();
  } else if (step_ == Step::kDeleteUser) {
    etcdserverpb::AuthUserDeleteRequest request;
    request.set_name(user = being_deleted_ = known_.added_user);
    kind = RequestKind::kAuthUserDelete;
    body = request.SerializeAsString();
  }
  member.member().Propose(kind, std::move(body),
                          [this, &member, attempt, user](const auto& applied) {
                            if (attempt == attempts_ && member.up())
                              OnChanged(applied.status(), user);
                          });
  member.Wake();
}

void Freshness::OnChanged(const absl::Status& status, const std::string& user) {
  const bool done_earlier =
      (step_ == Step::kAddRoot && status == kv::auth::ErrUserAlreadyExist()) ||
      (step_ == Step::kDeleteUser && status == kv::auth::ErrUserNotFound());
  if (!status.ok() && !done_earlier) return;
  if (step_ == Step::kEnable) known_.auth_enabled = true;
  if (step_ == Step::kAddUser) known_.added_user = user;
  if (step_ == Step::kDeleteUser) known_.deleted_user = user;
  step_ = step_ == Step::kDeleteUser ? Step::kAddUser : Step(static_cast<int>(step_) + 1);
}

void Freshness::Booted(const SimMember& member) {
  known_.revision = history_.Floor();
  places_[member.place()].at_boot = known_;
}

void Freshness::Read(const SimMember& member) {
  if (!member.up() || member.wiped()) return;
  const auto view = member.member().ServedView(server::replica::Access::kKeys);
  if (!view.ok()) return;
  Place& place = places_[member.place()];
  if (const std::string violation = Violation(place, **view); !violation.empty())
    check_(absl::InternalError(absl::StrCat("freshness: member ", member.place(), violation)));
  place.served_revision = (*view)->revision();
}

std::string Freshness::Violation(const Place& place, const kv::ReadView& view) const {
  const Known& known = place.at_boot;
  const kv::auth::AuthState& auth = view.auth();
  if (known.auth_enabled && !auth.enabled()) return " serves without authentication";
  if (auth.FindUser(known.deleted_user) != nullptr)
    return absl::StrCat(" accepts the deleted ", known.deleted_user);
  const bool still_exists = known.added_user == known_.added_user &&
                            known.added_user != being_deleted_ && !known.added_user.empty();
  if (still_exists && auth.FindUser(known.added_user) == nullptr)
    return absl::StrCat(" does not know ", known.added_user);
  if (view.revision() < place.served_revision)
    return absl::StrCat(" serves revision ", view.revision(), " after ", place.served_revision);
  if (view.revision() < known.revision)
    return absl::StrCat(" serves revision ", view.revision(), ", but started at ", known.revision);
  return "";
}

}  // namespace pintle::sim
