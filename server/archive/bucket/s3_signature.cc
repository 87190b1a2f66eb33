#include "server/archive/bucket/s3_signature.h"

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/crypto/digest.h"
#include "base/crypto/hmac.h"
#include "base/percent.h"

namespace pintle::server::archive {
namespace {

std::string HexSha256(std::string_view bytes) {
  return absl::BytesToHexString(crypto::Sha256(bytes));
}

std::string CanonicalQuery(const S3Request& request) {
  std::map<std::string, std::string> escaped;
  for (const auto& [name, value] : request.query)
    escaped[base::PercentEncode(name)] = base::PercentEncode(value);
  return absl::StrJoin(escaped, "&", absl::PairFormatter("="));
}

}  // namespace

std::string S3Request::Target() const {
  return absl::StrCat(base::PercentEncode(path, "/"), query.empty() ? "" : "?",
                      CanonicalQuery(*this));
}

void SignS3Request(const S3Credentials& credentials, const std::string& region, absl::Time now,
                   S3Request& request) {
  const std::string time = absl::FormatTime("%Y%m%dT%H%M%SZ", now, absl::UTCTimeZone());
  const std::string body_hash = HexSha256(request.body);
  request.headers["x-amz-date"] = time;
  request.headers["x-amz-content-sha256"] = body_hash;
  if (!credentials.session_token.empty())
    request.headers["x-amz-security-token"] = credentials.session_token;

  std::string names, lines;
  for (auto [name, value] : request.headers) {
    absl::RemoveExtraAsciiWhitespace(&value);
    absl::StrAppend(&names, names.empty() ? "" : ";", name);
    absl::StrAppend(&lines, name, ":", value, "\n");
  }
  const std::string canonical =
      absl::StrJoin({request.method, base::PercentEncode(request.path, "/"),
                     CanonicalQuery(request), lines, names, body_hash},
                    "\n");

  const std::initializer_list<std::string> parts = {time.substr(0, 8), region, "s3",
                                                    "aws4_request"};
  const std::string scope = absl::StrJoin(parts, "/");
  std::string key = "AWS4" + credentials.secret;
  for (const std::string& part : parts) key = crypto::HmacSha256(key, part);
  const std::string signature = crypto::HmacSha256(
      key, absl::StrCat("AWS4-HMAC-SHA256\n", time, "\n", scope, "\n", HexSha256(canonical)));
  request.headers["authorization"] =
      absl::StrCat("AWS4-HMAC-SHA256 Credential=", credentials.key_id, "/", scope,
                   ", SignedHeaders=", names, ", Signature=", absl::BytesToHexString(signature));
}

}  // namespace pintle::server::archive
