// Conversions: custom objects in other versions than they are stored in, as webhooks turn them.
//
// What makes plans and answers does not wait, and a webhook has to be waited for. So whoever runs
// such a function lends it what has been converted (Use). What is missing there is noted; Fetch
// asks for all of it at once, and the function is run again. Owner: one piece of work. Thread: the
// exchange's. Limits: those of CalleeClient.
// Source:
// kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definition-versioning
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "kv/types.h"
#include "server/kube/meta/status_error.h"

namespace pintle::server::kube {

struct Call;
using CallPtr = std::shared_ptr<Call>;

class Conversions {
 public:
  // While it lives, Turn finds `conversions` on this thread.
  class Use {
   public:
    explicit Use(Conversions& conversions);
    ~Use();
    Use(const Use&) = delete;
    Use& operator=(const Use&) = delete;

   private:
    Conversions* const before_;
  };

  // `object` in `api_version`, where that is known; else it stays as it is. `client`: the
  // definition's clientConfig.
  static void Turn(const std::shared_ptr<const Json>& client, Json& object,
                   const std::string& api_version);

  // False: something was missing since the last Fetch.
  bool complete() const { return missing_.empty(); }

  // Calls `next` on the exchange's thread, at once when nothing is missing. `self` lives until
  // then.
  static void Fetch(const std::shared_ptr<Conversions>& self, const CallPtr& call,
                    absl::AnyInvocable<void(Result<Done>)> next);

 private:
  struct Question {
    std::shared_ptr<const Json> client;
    std::string api_version;
    std::vector<std::string> names;  // in known_
    Json objects = Json::array();
  };
  Result<Done> Take(const Question& question, const std::string& uid, const Json& answer);

  std::map<std::string, Json> known_;  // by version and text; null: it is missing
  std::vector<Question> missing_;
  int rounds_ = 0;
};

// Calls `next` once all of `pairs` can be made into the call's version: at once, but for kinds that
// a webhook converts. `next` uses what it is given while it does so.
using Converted = std::shared_ptr<Conversions>;
void ConvertFirst(const CallPtr& call, const std::vector<kv::EncodedKeyValue>& pairs,
                  absl::AnyInvocable<void(Result<Converted>)> next);

}  // namespace pintle::server::kube
