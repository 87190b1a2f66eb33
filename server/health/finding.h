// Finding: the result of one check, for an operator.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/advice.h"
#include "server/health/finding_kinds.h"

namespace pintle::server::health {

// What a finding concerns: a member, a setting, a resource or a certificate. Empty: the cluster.
struct Subject {
  std::string name{};
  uint64_t member_id = 0;  // of a listed member, since names need not be unique
};

struct Finding {
  enum class Level : uint8_t { kOk, kWarning, kProblem };
  // What the advice proposes, if that is something on which other checks have more to say.
  enum class Remedy : uint8_t { kOther, kRecovery, kCompaction, kDisarm };

  Level level = Level::kOk;
  FindingKind kind{};
  std::string text;
  std::string advice{};  // commands are in backticks
  Subject subject{};
  Remedy remedy = Remedy::kOther;

  bool is_problem() const { return level == Level::kProblem; }
  bool IsAbout(FindingKind what, uint64_t member_id) const {
    return kind == what && subject.member_id == member_id;
  }
};

inline Finding Problem(FindingKind kind, std::string text, std::string advice,
                       Subject subject = {}) {
  return {Finding::Level::kProblem, kind, std::move(text), std::move(advice), std::move(subject)};
}

inline Finding Warning(FindingKind kind, std::string text, std::string advice,
                       Subject subject = {}) {
  return {Finding::Level::kWarning, kind, std::move(text), std::move(advice), std::move(subject)};
}

using base::Obstacle;

inline bool HasProblem(const std::vector<Finding>& findings) {
  return std::ranges::any_of(findings, &Finding::is_problem);
}

}  // namespace pintle::server::health
