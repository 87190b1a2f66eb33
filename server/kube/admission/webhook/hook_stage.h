// HookStage: how far a write is that webhooks have a say in (hooked_write.h). Plans pass it with
// the object that they are about to check.
//
// Owner: the write. Thread: the exchange's.
#pragma once

#include "server/kube/admission/webhook/write_matcher.h"

namespace pintle::server::kube {

struct HookStage {
  enum class Step {
    kCollect,  // the plan is made only to see the object
    kApply,    // what the webhooks have made of it takes its place
  };
  Step step = Step::kCollect;
  bool collected = false;
  HookedWrite write;
  bool only_asks = false;  // what comes of it is written by others

  // True: the plan ends here. `object`: null of a delete; `old`: null of a create.
  bool Pass(Json& object, const Json* old) {
    if (step == Step::kApply) {
      object = write.object;
      return false;
    }
    collected = true;
    write.object = object;
    write.old_object = old == nullptr ? Json() : *old;
    return true;
  }
};

}  // namespace pintle::server::kube
