#include "server/health/damage.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "server/activity/printable.h"

namespace pintle::server::health {
namespace {

std::string QuotedForNote(const std::string& bytes) {
  constexpr size_t kMaxBytes = 1000;
  return absl::StrCat("\"", absl::CHexEscape(bytes.substr(0, kMaxBytes)),
                      bytes.size() > kMaxBytes ? "\"..." : "\"");
}

std::string DamageText(const std::string& name, const Damage& damage) {
  std::string text =
      absl::StrCat("the store of ", name, damage.is_corrupt ? " is corrupt" : " is damaged");
  if (damage.unreadable_records > 0) {
    absl::StrAppend(&text, ": ", damage.unreadable_records,
                    damage.unreadable_records == 1 ? " record is" : " records are", " unreadable");
  }
  if (damage.has_unknown_keys) text += "; it serves little, because their keys are unknown";
  if (damage.apply_waits) text += "; it applies no writes until it is repaired";
  return text;
}

std::string DamageAdvice(const Survey& survey, const Damage& damage) {
  std::string advice = survey.members.size() > 1
                           ? "Keep all members running: it repairs itself if one has a copy. If "
                             "none has, "
                           : "No other member has a copy, so ";
  if (!damage.stops_member()) advice += "overwrite or delete the keys and compact, or ";
  return advice + "stop it and run `pintle salvage FILE`; see docs/disasters.md.";
}

}  // namespace

std::string DamageNote(const replica::DamageReport& report) {
  std::string note;
  if (!report.damaged()) return note;
  if (!report.corruption.empty()) note = "error " + QuotedForNote(report.corruption) + "\n";
  for (const replica::DamageReport::Record& record : report.records) {
    absl::StrAppend(&note, "key ", QuotedForNote(record.key), " (revision ", record.revision,
                    record.is_current ? ", current)\n" : ", history)\n");
  }
  if (!report.records.empty() && report.unreadable_records > report.records.size())
    absl::StrAppend(&note, "and ", report.unreadable_records - report.records.size(), " more\n");
  for (const std::string& file : report.files)
    absl::StrAppend(&note, "file ", QuotedForNote(file), "\n");
  return note;
}

std::optional<Finding> DiagnoseDamage(const Survey& survey, const MemberReport& report,
                                      const std::string& note) {
  if (report.details() == nullptr || !report.details()->damage.any()) return std::nullopt;
  const Damage& damage = report.details()->damage;
  Finding finding = Problem(kinds::kStoreDamaged, DamageText(report.label(), damage),
                            DamageAdvice(survey, damage), report.subject());
  if (note.empty()) finding.advice += " As root on its machine, `pintle status` lists the keys.";
  for (const auto line : absl::StrSplit(note, '\n', absl::SkipEmpty()))
    finding.text += "\n    " + activity::PrintableFromEscaped(std::string(line));
  return finding;
}

}  // namespace pintle::server::health
