#include "object/model/formats/version_rank.h"

#include <re2/re2.h>

namespace pintle::model {

VersionRank RankOfVersion(const std::string& version) {
  static const re2::RE2& released = *new re2::RE2("v(\\d+)");
  static const re2::RE2& early = *new re2::RE2("v(\\d+)(alpha|beta)(\\d+)");
  int64_t major = 0;
  int64_t minor = 0;
  std::string stage;
  if (re2::RE2::FullMatch(version, released, &major)) return {0, -major, 0, version};
  if (re2::RE2::FullMatch(version, early, &major, &stage, &minor))
    return {stage == "beta" ? 1 : 2, -major, -minor, version};
  return {3, 0, 0, version};
}

}  // namespace pintle::model
