#include "client/controllers/simulated/pod_completion.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/go_duration.h"
#include "client/controllers/framework/pod_util.h"

namespace pintle::client::controllers {

PodCompletion CompletionOf(const Json& pod) {
  constexpr absl::Duration kDefaultRunTime = absl::Seconds(1);
  constexpr int kMaxExitCode = 255;
  if (IsFinished(pod)) return {};
  const std::string run_for(Annotation(pod, kRunForAnnotation));
  const std::string exit_code(Annotation(pod, kExitCodeAnnotation));
  const std::string policy(Str(pod, "spec.restartPolicy"));
  PodCompletion completion{.after = kDefaultRunTime};
  if (run_for.empty() && exit_code.empty()) {
    const bool is_hook = !Annotation(pod, "helm.sh/hook").empty() && policy != "Always";
    return is_hook || Str(ControllerRef(pod), "kind") == "Job" ? completion : PodCompletion();
  }
  if (run_for == "inf") {
    completion.after = absl::InfiniteDuration();
  } else if (!run_for.empty()) {
    completion.after = base::ParseGoDuration(run_for).value_or(-absl::InfiniteDuration());
  }
  if (completion.after < absl::ZeroDuration()) {
    return {.warning = std::string(kRunForAnnotation) + " must be a duration such as 5s, or inf"};
  }
  if (!exit_code.empty() && (!absl::SimpleAtoi(exit_code, &completion.exit_code) ||
                             completion.exit_code < 0 || completion.exit_code > kMaxExitCode)) {
    return {.warning = std::string(kExitCodeAnnotation) + " must be a number from 0 to 255"};
  }
  const bool restarts = policy == "Always" || (policy == "OnFailure" && completion.exit_code != 0);
  if (restarts && completion.finishes()) {
    return {.warning = absl::StrCat("restartPolicy ", policy,
                                    " would restart the containers, which is not simulated")};
  }
  return completion;
}

}  // namespace pintle::client::controllers
