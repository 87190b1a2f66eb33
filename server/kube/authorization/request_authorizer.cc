#include "server/kube/authorization/request_authorizer.h"

#include <utility>

#include "server/kube/authorization/webhook_authorizer.h"
#include "server/kube/openapi/json_write.h"

namespace pintle::server::kube {

Decision RequestAuthorizer::Authorize(const Attributes& wanted) {
  Decision decision = authorizer_.Authorize(wanted);
  if (!decision.is_open) return decision;
  std::string key = Dump(AccessReviewSpecOf(wanted));
  if (const auto answer = answers_.find(key); answer != answers_.end()) return answer->second;
  if (answers_.size() + open_.size() < kMaxQuestions) open_.emplace(std::move(key), wanted);
  return decision;
}

void RequestAuthorizer::AskOpenQuestions(net::Executor& executor, Asked done) {
  if (open_.empty()) return done(/*is_overloaded=*/false);
  const auto question = open_.extract(open_.begin());
  authorizer_.Ask(question.mapped(), executor,
                  [this, key = question.key(), home = executor.Share(),
                   done = std::move(done)](Decision decision) mutable {
                    if (decision.is_overloaded) return done(/*is_overloaded=*/true);
                    answers_[key] = std::move(decision);
                    AskOpenQuestions(*home, std::move(done));
                  });
}

}  // namespace pintle::server::kube
