#include "server/archive/bucket/s3_credentials.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "server/archive/bucket/s3_address.h"

namespace pintle::server::archive {
namespace {

class AwsFiles : public testing::Test {
 protected:
  AwsFiles() { EXPECT_NE(mkdtemp(home_.data()), nullptr); }
  ~AwsFiles() override { std::filesystem::remove_all(home_); }

  std::string Write(const std::string& text, const std::string& name = "credentials") {
    std::filesystem::create_directory(home_ + "/.aws");
    std::ofstream(home_ + "/.aws/" + name) << text;
    return home_ + "/.aws/" + name;
  }

  // "KEY SECRET TOKEN", or the error.
  static std::string TextAt(CredentialSource& source, int minute) {
    const absl::Time time = absl::UnixEpoch() + absl::Minutes(minute);
    const absl::StatusOr<S3Credentials> got = source.Get(time, time);
    if (!got.ok()) return std::string(got.status().message());
    return got->key_id + " " + got->secret + " " + got->session_token;
  }

  std::string Read(const std::string& file, const std::vector<std::string>& environment = {}) {
    CredentialSource source({"", file, environment}, {}, is_cancelled_);
    return TextAt(source, 0);
  }

  std::string Printing(const std::string& key, const std::string& expiration) {
    return Write(R"({"Version": 1, "SecretAccessKey": "s", "AccessKeyId": ")" + key +
                     R"(", "Expiration": )" + expiration + "}",
                 "the output");
  }

  std::string home_ = testing::TempDir() + "aws-XXXXXX";
  const std::atomic<bool> is_cancelled_ = false;
};

TEST_F(AwsFiles, AreReadAsPeopleWriteThem) {
  for (const char* text : {
           "\uFEFFaws_access_key_id = "
           "a\r\nAWS_SECRET_ACCESS_KEY=b#;=\r\n[other]\naws_session_token=t",
           "[ default ] # main\n\taws_access_key_id: a ; old\n aws_secret_access_key = b#;= # new",
           "[profile default]\naws_access_key_id = \"a\" # c\naws_secret_access_key = 'b#;='",
           "[only]\raws_access_key_id\u00A0=\u00A0a\u200B\raws_secret_access_key = “b#;=”",
           "#aws_session_token=t\nexport AWS_ACCESS_KEY_ID=\"a\";\nSET AWS_SECRET_ACCESS_KEY=b#;=",
           "$Env:AWS_ACCESS_KEY_ID=\"a\"\nsecret_access_key=b#;=\naws_session_token = # none",
       })
    EXPECT_EQ(Read(Write(text)), "a b#;= ") << text;
  std::string wide = "\xFF\xFE";
  for (const char c : std::string("aws_access_key_id=a\xA0\r\naws_secret_access_key=b"))
    wide += {c, '\0'};
  EXPECT_EQ(Read(Write(wide)), "a b ");
}

TEST_F(AwsFiles, CredentialsComeWholeFromTheFirstSource) {
  const std::string file = Write("[default]\naws_access_key_id=a\naws_secret_access_key=b");
  Write("[profile \"p q\"]\naws_access_key_id=c\naws_secret_access_key=d", "config");
  const std::vector<std::string> variables = {"HOME=" + home_, "AWS_ACCESS_KEY_ID=x",
                                              "AWS_SECRET_ACCESS_KEY=y\n", "AWS_SESSION_TOKEN=z"};
  EXPECT_EQ(Read(file, variables), "a b ");
  EXPECT_EQ(Read("", variables), "x y z");
  EXPECT_EQ(Read("", {"AWS_SHARED_CREDENTIALS_FILE=" + file}), "a b ");
  EXPECT_EQ(Read("", {"HOME=" + home_, "AWS_PROFILE=p q"}), "c d ");
  EXPECT_THAT(Read(file, {"AWS_PROFILE=absent"}), testing::HasSubstr("[absent]"));
  EXPECT_THAT(Read(Write("role_arn = r")), testing::HasSubstr("needs a credential_process"));
  EXPECT_THAT(Read("", {"AWS_ACCESS_KEY_ID=x\r\nhost: y", "AWS_SECRET_ACCESS_KEY=y"}),
              testing::HasSubstr("control character"));
}

TEST_F(AwsFiles, AKeyDoesNotGetTheTokenOfAnother) {
  Write("[default]\naws_access_key_id=a\naws_secret_access_key=b");
  Write("[default]\naws_access_key_id=c\naws_secret_access_key=d\naws_session_token=t", "config");
  EXPECT_EQ(Read("", {"HOME=" + home_}), "a b ");
}

TEST_F(AwsFiles, AProfileNamesTheEndpointsOfS3AndSts) {
  const auto endpoints = [&](const std::string& lines, const std::vector<std::string>& variables) {
    const AwsProfile profile =
        AwsProfile::Read(Write("[default]\ncredential_process = p\n" + lines), {}).value();
    const S3Address address = S3Address::Parse("s3://b", variables, profile).value();
    return address.endpoint.host + " " + address.sts_url;
  };
  const std::string any = "endpoint_url = http://any\n";
  const std::string s3 = "s3 =\n  endpoint_url = http://s3\n";
  const std::string sts = "sts =\n  endpoint_url = http://sts\n";
  const std::string services = "services = own\n[services own]\n";
  EXPECT_EQ(endpoints(any, {}), "any http://any");
  EXPECT_EQ(endpoints(any + services + s3, {}), "s3 http://any");
  EXPECT_EQ(endpoints(any + services + sts + "sqs =\n  endpoint_url = x", {}), "any http://sts");
  EXPECT_EQ(endpoints(services + s3 + sts, {"AWS_ENDPOINT_URL_STS=http://set"}), "s3 http://set");
  for (const std::string& only_s3 : {s3, services + s3})
    EXPECT_EQ(endpoints(only_s3, {}), "s3 https://sts.us-east-1.amazonaws.com");
}

TEST_F(AwsFiles, ACommandMayBeQuotedWholeOrBeginWithVariables) {
  const std::string output = Printing("a", "null");
  EXPECT_EQ(Read(Write("credential_process = \"cat '" + output + "'\"")), "a s ");
  EXPECT_EQ(Read(Write("credential_process = F='" + output + "' sh -c 'cat \"$F\"'")), "a s ");
}

TEST_F(AwsFiles, RootRunsNoCommandOfAFileThatWasReplaced) {
  if (geteuid() != 0) GTEST_SKIP() << "needs root";
  const std::string file = Write("credential_process = true");
  // It keeps the profile, as that of a pipe.
  CredentialSource source({"", "/dev/null"}, AwsProfile::Read(file, {}).value(), is_cancelled_);
  Write("another = true");
  EXPECT_THAT(TextAt(source, 0), testing::EndsWith("was replaced"));
}

TEST_F(AwsFiles, AProcessRunsAgainBeforeExpiryAndAfterARejection) {
  const std::string output = Printing("first", R"("1970-01-01T01:00:00Z")");
  CredentialSource source({"", Write("credential_process = \"cat\" '" + output + "' # comment")},
                          {}, is_cancelled_);
  EXPECT_EQ(TextAt(source, 0), "first s ");
  Printing("second", R"("1970-01-01T03:00:00.5+01:00")");
  EXPECT_EQ(TextAt(source, 54), "first s ");
  EXPECT_EQ(TextAt(source, 56), "second s ");
  std::filesystem::remove(output);
  EXPECT_EQ(TextAt(source, 116), "second s ");
  EXPECT_THAT(TextAt(source, 121), testing::HasSubstr("cat exited with status 1"));
  Printing("third", "null");
  EXPECT_EQ(TextAt(source, 130), "third s ");
  Printing("fourth", "null");
  source.Reject({"second", "s"});
  EXPECT_EQ(TextAt(source, 9999), "third s ");
  source.Reject({"third", "s"});
  EXPECT_EQ(TextAt(source, 9999), "fourth s ");
}

TEST_F(AwsFiles, TheErrorsOfAProcessQuoteNeitherItsArgumentsNorItsOutput) {
  for (const std::string& command :
       std::vector<std::string>{"echo hunter2", "yes hunter2", "false hunter2", "echo 'hunter2",
                                "# hunter2", "A=hunter2 /missing", "'/missing hunter2'",
                                R"(echo '{"Version": 1, "SecretAccessKey": "hunter2"}')",
                                "cat '" + Printing("hunter2", "5") + "'"}) {
    EXPECT_THAT(Read(Write("credential_process = " + command)),
                testing::AllOf(testing::StartsWith("the credential_process of"),
                               testing::Not(testing::HasSubstr("hunter2"))));
  }
}

TEST_F(AwsFiles, RootRunsAProcessAsTheUserWhoChoseIt) {
  const std::string file = Write("credential_process = /bin/sh -c 'id -u >&2; exit 1'");
  if (chown(file.c_str(), 54321, 54321) != 0) GTEST_SKIP() << "needs root";
  EXPECT_THAT(Read(file), testing::EndsWith(": 54321"));
  CredentialSource source({.credentials_file = file, .settings_owner = 54322}, {}, is_cancelled_);
  EXPECT_THAT(TextAt(source, 0), testing::EndsWith(": 54322"));
}

}  // namespace
}  // namespace pintle::server::archive
