// AdvisedOperator: does what the words of a finding advise, to the members that they name. It
// learns of a fault only by checking what it was told to check.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "tests/sim/commands.h"
#include "tests/sim/site.h"

namespace pintle::sim {

class AdvisedOperator {
 public:
  AdvisedOperator(Site& site, Commands& commands) : site_(site), commands_(commands) {}

  // Takes the first advice that changes something. False: there is none.
  bool Follow(const StatusOutput& output);

 private:
  using Place = Site::Place;
  using Places = Site::Places;

  bool Repair(Place here, const std::string& text, const std::string& advice);
  bool GiveUpDisk(Place place, const std::string& advice);
  bool RunCommand(const StatusOutput& output, const health::Finding& finding);
  bool Recover(const StatusOutput& output, const std::string& advice);
  bool Replace(const std::string& advice);
  bool KeepOneTimeline(const health::Survey& survey);
  // Follows the advice of a refusal too.
  bool Ran(Place here, const absl::Status& status);
  Places NamedIn(const std::string& text);

  Site& site_;
  Commands& commands_;
  // The recovery said to add the other machines.
  Places to_add_;
};

}  // namespace pintle::sim
