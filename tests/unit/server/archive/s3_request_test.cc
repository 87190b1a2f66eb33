#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "server/archive/bucket/s3_address.h"
#include "server/archive/bucket/s3_failure.h"
#include "server/archive/bucket/s3_signature.h"

namespace pintle::server::archive {
namespace {

constexpr absl::Time kExampleDate = absl::FromUnixSeconds(1369353600);  // 2013-05-24

// The four examples of the page that s3_signature.h names.
TEST(S3Signature, MatchesThePublishedExamples) {
  const std::vector<std::pair<S3Request, std::string>> examples = {
      {{"GET", "/test.txt", {}, {{"range", "bytes=0-9"}}},
       "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"},
      {{"PUT",
        "/test$file.text",
        {},
        {{"date", "Fri, 24 May 2013 00:00:00 GMT"}, {"x-amz-storage-class", "REDUCED_REDUNDANCY"}},
        "Welcome to Amazon S3."},
       "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd"},
      {{"GET", "/", {{"lifecycle", ""}}},
       "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543"},
      {{"GET", "/", {{"prefix", "J"}, {"max-keys", "2"}}},
       "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"}};
  for (auto [request, signature] : examples) {
    request.headers["host"] = "examplebucket.s3.amazonaws.com";
    SignS3Request({"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}, "us-east-1",
                  kExampleDate, request);
    EXPECT_THAT(request.headers["authorization"], testing::EndsWith("Signature=" + signature));
  }
}

TEST(S3Signature, EscapesAllButUnreservedCharacters) {
  EXPECT_EQ((S3Request{"GET", "/a b/+~é", {{"token", "+/= *"}}}).Target(),
            "/a%20b/%2B~%C3%A9?token=%2B%2F%3D%20%2A");
}

TEST(S3Address, NamesTheHostOfEachPartitionAndStyle) {
  for (const auto& [url, root] : std::vector<std::pair<std::string, std::string>>{
           {"b/p", "https://b.s3.us-east-1.amazonaws.com/"},
           {"a.b", "https://s3.us-east-1.amazonaws.com/a.b/"},
           {"Old", "https://s3.us-east-1.amazonaws.com/Old/"},
           {"b?addressing=path", "https://s3.us-east-1.amazonaws.com/b/"},
           {"b?region=cn-north-1", "https://b.s3.cn-north-1.amazonaws.com.cn/"},
           {"b?region=us-gov-west-1", "https://b.s3.us-gov-west-1.amazonaws.com/"},
           {"b?region=eusc-de-east-1", "https://b.s3.eusc-de-east-1.amazonaws.eu/"},
           {"b?region=us-isob-east-1", "https://b.s3.us-isob-east-1.sc2s.sgov.gov/"},
           {"b?endpoint=https://Host:443/s3/", "https://host/s3/b/"},
           {"b?endpoint=http://[::1]:443", "http://[::1]:443/b/"},
           {"b?endpoint=http://host:8080&addressing=virtual", "http://b.host:8080/"}}) {
    const S3Address address = S3Address::Parse("s3://" + url, {}, {}).value();
    EXPECT_EQ(address.RootIn(address.region).Url(), root);
  }
}

TEST(S3Address, PrefersTheUrlToVariablesAndThoseToTheProfile) {
  AwsProfile profile;
  profile.settings["region"] = {"c"};
  EXPECT_EQ(S3Address::Parse("s3://b?region=a", {"AWS_REGION=b"}, profile).value().region, "a");
  EXPECT_EQ(S3Address::Parse("s3://b", {"AWS_DEFAULT_REGION=b"}, profile).value().region, "b");
  EXPECT_EQ(S3Address::Parse("s3://b", {}, profile).value().region, "c");
}

TEST(S3Address, HasStsInTheCallersRegionOrElseInTheBuckets) {
  const auto sts = [](const std::string& url, const std::vector<std::string>& environment) {
    return S3Address::Parse(url, environment, {}).value().sts_url;
  };
  EXPECT_EQ(sts("s3://b?region=cn-north-1", {}), "https://sts.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(sts("s3://b?region=a", {"AWS_REGION=b"}), "https://sts.b.amazonaws.com");
  EXPECT_EQ(sts("s3://b", {"AWS_ENDPOINT_URL_S3=http://s3"}),
            "https://sts.us-east-1.amazonaws.com");
  EXPECT_EQ(sts("s3://b", {"AWS_ENDPOINT_URL=http://a", "AWS_ENDPOINT_URL_STS=http://b"}),
            "http://b");
}

TEST(S3Address, FollowsTheProfilesStyleOnlyWhereItCan) {
  AwsProfile profile;
  profile.settings["addressing_style"] = {"virtual"};
  EXPECT_TRUE(
      S3Address::Parse("s3://b?endpoint=http://host", {}, profile).value().has_bucket_in_host);
  for (const char* url :
       {"s3://a.b", "s3://b?endpoint=http://127.0.0.1:1", "s3://b?addressing=path"})
    EXPECT_FALSE(S3Address::Parse(url, {}, profile).value().has_bucket_in_host) << url;
  profile.settings["addressing_style"] = {"path"};
  EXPECT_FALSE(S3Address::Parse("s3://b", {}, profile).value().has_bucket_in_host);
}

S3Failure FailureWithCode(const CurlClient::Response& response, const std::string& code) {
  const XmlTexts xml = ParseXml(" \n<?xml version='1.0'?><Error><Code>" + code + "</Code></Error>");
  return S3Failure::OfResponse(response, xml, kExampleDate).value();
}

TEST(S3Failure, RetriesOnlyWhatMayPass) {
  using Retry = S3Failure::Retry;
  for (const auto& [status, code, retry] : std::vector<std::tuple<int, std::string, Retry>>{
           {200, "InternalError", Retry::kAlways},
           {400, "BadDigest", Retry::kAlways},
           {400, "RequestTimeout", Retry::kAlways},
           {408, "", Retry::kAlways},
           {409, "OperationAborted", Retry::kAlways},
           {429, "", Retry::kAlways},
           {502, "", Retry::kAlways},
           {503, "SlowDown", Retry::kAlways},
           {400, "ExpiredToken", Retry::kBriefly},
           {403, "RequestTimeTooSkewed", Retry::kBriefly},
           {403, "AccessDenied", Retry::kNever},
           {404, "NoSuchBucket", Retry::kNever},
           {501, "NotImplemented", Retry::kNever}})
    EXPECT_EQ(FailureWithCode({status}, code).retry, retry) << status << code;
}

TEST(S3Failure, LearnsOnlyAFarClockAndAWellFormedRegion) {
  EXPECT_EQ(FailureWithCode({403, {{"date", "Fri, 24 May 2013 01:00:00 GMT"}}}, "").server_time,
            kExampleDate + absl::Hours(1));
  EXPECT_FALSE(FailureWithCode({403, {{"date", "Fri, 24 May 2013 00:00:09 GMT"}}}, "").server_time);
  EXPECT_EQ(FailureWithCode({301, {{"x-amz-bucket-region", "eu-west-1"}}}, "").region, "eu-west-1");
  EXPECT_EQ(FailureWithCode({301, {{"x-amz-bucket-region", "a.example/"}}}, "").region, "");
}

}  // namespace
}  // namespace pintle::server::archive
