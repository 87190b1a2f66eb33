#include "server/archive/bucket/s3_credentials.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/bounded_json.h"
#include "base/monotonic_clock.h"
#include "base/percent.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "base/subprocess.h"
#include "server/archive/bucket/s3_xml.h"
#include "server/archive/setting_lines.h"
#include "server/storage/descriptor.h"

namespace pintle::server::archive {
namespace {

// With the quotes, backslashes and comments of a shell, but no expansions, as in the AWS CLI.
absl::StatusOr<std::vector<std::string>> WordsOfCommand(const std::string& text) {
  std::vector<std::string> words;
  bool is_in_word = false;
  char quote = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const char next = text[i + 1];
    if (quote == 0 && absl::ascii_isspace(c)) {
      is_in_word = false;
      continue;
    }
    if (!is_in_word && (c == '#' || c == ';')) break;
    if (!std::exchange(is_in_word, true)) words.emplace_back();
    if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
      continue;
    }
    const bool may_escape = quote == 0 ? next != 0 : quote == '"' && (next == '"' || next == '\\');
    words.back() += c == '\\' && may_escape ? text[++i] : c;
  }
  if (quote != 0) return absl::InvalidArgumentError("a quote is not closed");
  return words;
}

// AWS's SDK for Go also accepts quotes around the whole command, and NAME=value before it. Taken
// for the program's name, these would put secrets into errors.
absl::Status SetCredentialCommand(const std::string& text, base::Program& program) {
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> words, WordsOfCommand(text));
  if (words.size() == 1 && access(words.front().c_str(), F_OK) != 0) {
    PINTLE_ASSIGN_OR_RETURN(words, WordsOfCommand(words.front()));
  }
  for (std::string& word : words) {
    const bool is_variable = program.arguments.empty() && word.find('=') < word.find('/');
    (is_variable ? *program.environment : program.arguments).push_back(std::move(word));
  }
  return absl::OkStatus();
}

// The owner of its file. The directory's owner may have put one of root's there since it was read.
absl::StatusOr<uid_t> AuthorOfSetting(const std::string& name, const AwsProfile::Setting& command) {
  const storage::Descriptor opened(open(command.file.c_str(), O_PATH | O_CLOEXEC));
  struct stat file {};
  if (!opened.valid() || fstat(opened.get(), &file) != 0)
    return absl::ErrnoToStatus(errno, command.file);
  // A shell passes its pipes as /dev/stdin or /dev/fd/N, which no one else can replace.
  const bool is_inherited = command.file == "/dev/stdin" || command.file.starts_with("/dev/fd/") ||
                            command.file.starts_with("/proc/self/fd/");
  if (is_inherited) return file.st_uid;
  if (!S_ISREG(file.st_mode)) return absl::FailedPreconditionError("it is not in a regular file");
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> lines, ReadSettingLines(opened.path()));
  for (const std::string& line : lines) {
    const std::string value = line.substr(line.find_first_of("=:") + 1);
    // Only a command keeps its quotes and spaces.
    if (absl::StrContains(absl::AsciiStrToLower(line), name) &&
        (name == "credential_process" ? value == command.value
                                      : absl::StrContains(value, command.value)))
      return file.st_uid;
  }
  return absl::AbortedError("the file was replaced");
}

// As whom root acts on a setting: whoever can edit its file or set the variables must not become
// root through them. nullopt: as this process.
absl::StatusOr<std::optional<uid_t>> UserOfSetting(const std::string& name,
                                                   const AwsProfile::Setting& setting, uid_t user) {
  if (geteuid() != 0) return std::nullopt;
  if (user == 0 && !setting.file.empty()) {
    PINTLE_ASSIGN_OR_RETURN(user, AuthorOfSetting(name, setting));
  }
  return user == 0 ? std::nullopt : std::optional(user);
}

absl::StatusOr<std::string> ReadWebIdentityToken(const AwsProfile& profile, uid_t settings_owner) {
  constexpr size_t kMaxTokenBytes = size_t{64} << 10;
  const std::string name = "web_identity_token_file";
  const std::string path = profile.Get(name);
  PINTLE_ASSIGN_OR_RETURN(const auto user,
                          UserOfSetting(name, profile.settings.at(name), settings_owner));
  PINTLE_ASSIGN_OR_RETURN(std::string token,
                          !user ? base::ReadSmallFile(path, kMaxTokenBytes)
                                : base::RunProgram({.arguments = {"cat", "--", path},
                                                    .environment = std::vector<std::string>(),
                                                    .timeout = absl::Seconds(10),
                                                    .max_output_bytes = kMaxTokenBytes,
                                                    .user = user}));
  absl::StripAsciiWhitespace(&token);
  if (token.empty()) return absl::FailedPreconditionError(path + " is empty");
  return token;
}

// They become headers.
absl::StatusOr<S3Credentials> CheckedCredentials(S3Credentials credentials) {
  for (std::string* part : {&credentials.key_id, &credentials.secret, &credentials.session_token}) {
    absl::StripAsciiWhitespace(part);
    if (std::ranges::any_of(*part, absl::ascii_iscntrl))
      return absl::FailedPreconditionError("a credential has a control character");
  }
  return credentials;
}

struct PrintedCredentials {
  S3Credentials credentials;
  absl::Time expiration = absl::InfiniteFuture();
};

absl::StatusOr<PrintedCredentials> ParsePrintedCredentials(const std::string& output) {
  nlohmann::json json = base::ParseJson(output);
  if (!json.is_object() || json["Version"] != 1)
    return absl::InvalidArgumentError("its output is not a JSON object with \"Version\": 1");
  const auto text = [&](const char* name) {
    return json[name].is_string() ? json[name].get<std::string>() : "";
  };
  PrintedCredentials printed;
  PINTLE_ASSIGN_OR_RETURN(
      printed.credentials,
      CheckedCredentials({text("AccessKeyId"), text("SecretAccessKey"), text("SessionToken")}));
  if (printed.credentials.key_id.empty() || printed.credentials.secret.empty())
    return absl::InvalidArgumentError("its output lacks AccessKeyId or SecretAccessKey");
  if (json["Expiration"].is_null() || json["Expiration"] == "") return printed;
  for (const char* format : {absl::RFC3339_full, "%Y-%m-%d %H:%M:%E*S%Ez", "%Y-%m-%dT%H:%M:%E*S"}) {
    if (absl::ParseTime(format, text("Expiration"), &printed.expiration, nullptr)) return printed;
  }
  return absl::InvalidArgumentError("its Expiration is not a time such as 2026-05-01T10:00:00Z");
}

}  // namespace

CredentialSource::CredentialSource(Location location, AwsProfile first,
                                   const std::atomic<bool>& is_cancelled, Sts sts)
    : location_(std::move(location)), is_cancelled_(is_cancelled), sts_(std::move(sts)) {
  struct stat file {};
  if (stat(location_.credentials_file.c_str(), &file) == 0 && !S_ISREG(file.st_mode))
    piped_profile_ = std::move(first);
}

absl::StatusOr<S3Credentials> CredentialSource::Get(absl::Time date, absl::Time now) {
  PINTLE_ASSIGN_OR_RETURN(
      const AwsProfile profile,
      piped_profile_ ? *piped_profile_
                     : AwsProfile::Read(location_.credentials_file, location_.environment));
  if (profile.HasKey()) {
    return CheckedCredentials({profile.Get("access_key_id"), profile.Get("secret_access_key"),
                               profile.Get("session_token")});
  }
  const bool is_role = profile.HasWebIdentity();
  const AwsProfile::Setting& origin =
      profile.settings.at(is_role ? "role_arn" : "credential_process");
  const base::MutexLock lock(mutex_);
  if (std::exchange(origin_, origin.value) != origin.value)
    renewal_ = expiry_ = absl::InfinitePast();
  if (now < renewal_) return printed_;
  const absl::Time started = base::MonotonicNow();
  const absl::Status renewed = Renew(profile, date, now);
  if (renewed.ok()) return printed_;
  now += base::MonotonicNow() - started;
  renewal_ = std::clamp(expiry_, now + absl::Seconds(1), now + absl::Seconds(30));
  if (now >= expiry_) {
    printed_ =
        is_role ? absl::Status(
                      absl::IsUnavailable(renewed) ? renewed.code()
                                                   : absl::StatusCode::kFailedPrecondition,
                      absl::StrCat("the web identity for ", origin.value, ": ", renewed.message()))
                : absl::FailedPreconditionError(absl::StrCat("the credential_process of ",
                                                             origin.file, ": ", renewed.message()));
  }
  return printed_;
}

void CredentialSource::Reject(const S3Credentials& credentials) {
  const base::MutexLock lock(mutex_);
  if (printed_.ok() && *printed_ == credentials) renewal_ = expiry_ = absl::InfinitePast();
}

absl::Status CredentialSource::Renew(const AwsProfile& profile, absl::Time date, absl::Time now) {
  constexpr absl::Duration kRenewedAhead = absl::Minutes(5);
  PINTLE_ASSIGN_OR_RETURN(const std::string output,
                          profile.HasWebIdentity()
                              ? AssumeRole(profile)
                              : RunProcess(profile.settings.at("credential_process")));
  PINTLE_ASSIGN_OR_RETURN(PrintedCredentials printed, ParsePrintedCredentials(output));
  // If they seem to have expired, this machine's clock may be wrong: the server decides.
  const absl::Duration life = std::max(printed.expiration - date, absl::Seconds(2));
  printed_ = std::move(printed.credentials);
  expiry_ = now + life;
  renewal_ = expiry_ - std::min(kRenewedAhead, life / 2);
  return absl::OkStatus();
}

// Returns the credentials as a credential_process would print them. The request is not signed.
absl::StatusOr<std::string> CredentialSource::AssumeRole(const AwsProfile& profile) const {
  if (!sts_.url.starts_with("https://") && !sts_.url.starts_with("http://"))
    return absl::InvalidArgumentError("the endpoint of STS must begin with https:// or http://");
  // Its file is replaced before the token expires.
  PINTLE_ASSIGN_OR_RETURN(const std::string token,
                          ReadWebIdentityToken(profile, location_.settings_owner));
  const std::string session = profile.Get("role_session_name");
  const std::string form =
      absl::StrCat("Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=",
                   base::PercentEncode(profile.Get("role_arn")),
                   "&RoleSessionName=", base::PercentEncode(session.empty() ? "pintle" : session),
                   "&WebIdentityToken=", base::PercentEncode(token));
  const auto response = sts_.client->Send({"POST", sts_.url, {}, form}, is_cancelled_);
  if (!response.ok())
    return absl::UnavailableError(absl::StrCat(sts_.url, ": ", response.status().message()));
  const XmlTexts xml = ParseXml(response->body);
  if (response->status != 200) {
    const std::string code = XmlTextAt(xml, "/ErrorResponse/Error/Code");
    const std::string said = absl::StrReplaceAll(
        code + " " + XmlTextAt(xml, "/ErrorResponse/Error/Message"), {{token, "(the token)"}});
    // STS also calls a token invalid if it has failed to fetch the issuer's keys.
    const bool may_pass = response->status >= 500 || response->status == 429 ||
                          code == "Throttling" || code == "IDPCommunicationError" ||
                          code == "InvalidIdentityToken";
    return absl::Status(
        may_pass ? absl::StatusCode::kUnavailable : absl::StatusCode::kFailedPrecondition,
        absl::StrCat(sts_.url, ": status ", response->status, " ",
                     absl::CEscape(said.substr(0, 300))));
  }
  const std::string path =
      "/AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials/";
  nlohmann::json printed = {{"Version", 1}};
  for (const char* name : {"AccessKeyId", "SecretAccessKey", "SessionToken", "Expiration"})
    printed[name] = XmlTextAt(xml, path + name);
  return printed.dump();
}

absl::StatusOr<std::string> CredentialSource::RunProcess(const AwsProfile::Setting& command) const {
  base::Program program{.environment = location_.environment,
                        .max_output_bytes = size_t{64} << 10,
                        .is_cancelled = &is_cancelled_};
  PINTLE_RETURN_IF_ERROR(SetCredentialCommand(command.value, program));
  // The program must not take the member's place with systemd.
  std::erase_if(*program.environment,
                [](const std::string& each) { return each.starts_with("NOTIFY_SOCKET="); });
  PINTLE_ASSIGN_OR_RETURN(program.user,
                          UserOfSetting("credential_process", command, location_.settings_owner));
  program.is_interactive = location_.may_prompt && !program.user;  // not at root's terminal
  program.timeout = absl::Seconds(program.is_interactive ? 120 : 30);
  return base::RunProgram(std::move(program));
}

}  // namespace pintle::server::archive
