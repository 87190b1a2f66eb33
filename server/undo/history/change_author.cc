#include "server/undo/history/change_author.h"

#include "server/activity/printable.h"

namespace pintle::server::undo {
namespace {

bool IsComponentUser(std::string_view user) {
  // People and pipelines also use service accounts in kube-system.
  if (user.starts_with("system:serviceaccount:kube-system:")) {
    return user.ends_with("-controller") || user.ends_with("-garbage-collector") ||
           user.ends_with(":root-ca-cert-publisher") ||
           user.ends_with(":persistent-volume-binder") ||
           user.ends_with(":horizontal-pod-autoscaler");
  }
  return user.starts_with("system:kube-") || user.starts_with("system:node:") ||
         user == "system:apiserver" || user == "pintle-controllers";
}

}  // namespace

ChangeAuthor::ChangeAuthor(std::string_view encoded)
    : encoded_(std::make_shared<const std::string>(encoded)) {
  static_cast<Author&>(*this) = replica::DecodeAuthor(*encoded_);
}

void ChangeAuthor::NoteForeignObject(bool has_other_prefix) {
  is_api_server_ = has_other_prefix || source == Source::kEtcdApi;
}

std::string_view ChangeAuthor::name() const {
  if (is_api_server_) return {};
  return user.empty() ? certificate : user;
}

AuthorRole ChangeAuthor::role() const {
  if (!session.empty()) return AuthorRole::kPerson;
  if (source == Source::kLeaseExpiry || IsComponentUser(name())) return AuthorRole::kComponent;
  // Controllers may run as any user. But anybody can send their agent, so that hides no change.
  const std::string_view program = agent.substr(0, agent.find('/'));
  if (program == "pintle-controllers" || program == "kube-controller-manager" ||
      program == "kube-scheduler")
    return AuthorRole::kProgram;
  if (name().empty()) return AuthorRole::kUnknown;
  return name().starts_with("system:serviceaccount:") && program != "Helm" && program != "kubectl"
             ? AuthorRole::kProgram
             : AuthorRole::kPerson;
}

std::string ChangeAuthor::Text() const {
  const std::string text = activity::Printable(name());
  return impersonator.empty() || impersonator == name()
             ? text
             : activity::Printable(impersonator) + " as " + (text.empty() ? "anonymous" : text);
}

}  // namespace pintle::server::undo
