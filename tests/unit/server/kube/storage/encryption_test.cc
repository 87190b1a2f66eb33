// Encryption of stored objects: kube-apiserver's configuration and byte layouts, and the façade
// over kinds that are encrypted.
#include "server/kube/storage/encryption/encryption.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/time/clock.h"
#include "server/kube/storage/stored_form.h"
#include "tests/unit/base/deadline.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr char kHead[] = "apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\n";

// "pintle test key: not for any use", and another one.
constexpr char kSecret[] = "cGludGxlIHRlc3Qga2V5OiBub3QgZm9yIGFueSB1c2U=";
constexpr char kOther[] = "YW5vdGhlciB0ZXN0IGtleTogbm90IGZvciBhbnkgdXM=";

std::string Provider(const std::string& sort, const std::string& name,
                     const std::string& secret = kSecret) {
  return "{" + sort + ": {keys: [{name: " + name + ", secret: " + secret + "}]}}";
}

std::string Rule(const std::string& resources, const std::string& providers) {
  return "- {resources: [" + resources + "], providers: [" + providers + "]}\n";
}

EncryptionRules RulesOf(const std::string& rules) {
  absl::StatusOr<EncryptionRules> parsed =
      EncryptionRules::Parse(std::string(kHead) + "resources:\n" + rules);
  EXPECT_TRUE(parsed.ok()) << parsed.status() << "\n" << rules;
  return parsed.ok() ? *std::move(parsed) : EncryptionRules();
}

// --- What kube-apiserver 1.34 has stored with kSecret.
struct StoredByUpstream {
  const char* key;
  const char* provider;
  const char* name;
  const char* says;
  const char* value;  // base64
};

const StoredByUpstream kStoredByUpstream[] = {
    {"/registry/secrets/default/k", "aescbc", "cbc", "from kube-apiserver",
     "azhzOmVuYzphZXNjYmM6djE6Y2JjOsaK9Z1JjGn/jGAqMoCACmh7E0UU4PqtGsNKpCuQCyEEJWrgZUQ0zcUuyzeafW7o"
     "AIJ7PK/QSxFUqd4kNO+JH4Wo6hz8c6FjrH+bsPJZy0E5XiHhIuKwzzDej6kInMNv0w4i9K1QQZcQ7e7A8lKphc/WNqZ5"
     "t/ZjoATAgGj28pEka4CXKz0ACHklsecP5sz/sbDzFla/3eBhncPUSdX9OxEzNNyQ6UA8NLs5hC9wrZ2IEAlySvPPJEk7"
     "TaV5veuKMu7qMc2gsolp8D+0anIdKobIzs2UDr6bxDlx6SYQBh8RzRvGp3ZhhtHUtYcsCHiXxqqdp33iW9W/f8dCp7N0"
     "itw="},
    {"/registry/serviceaccounts/default/k", "aesgcm", "gcm", "from-kube-apiserver",
     "azhzOmVuYzphZXNnY206djE6Z2NtOlXVQFhPCOcEaXFihsshwUnN92OQV3MQZP9xIjV/GQYZJgibw0kbtPZK2h/dz9V0"
     "8UbGVVyBUjf43WocZmvR3OVTNgkE+T4vR1ghMYsEtON9JCr5ciUUrx8mCVrUKecQf9qyTuo5dcVVc63LTGnUlcIMik0+"
     "nCJYbXyce/uxKPIOK+zVF9hCMJt0FS0ZfnWT8OsA+Flknf14layQg9fT3r2AL0B+Jt06zXz5yQhUSF7V4gKmaTYxCP4F"
     "844jFu/O1rEA5tc+TysWmqbJMDBkozq2yxpkq1a1cWPuCu/O0KJIfyjpaReAhIZ1IwhJTmhRcG4WU8wSkNKVwzF8zvEn"
     "erdgexg="},
    {"/registry/configmaps/default/k", "secretbox", "box", "from kube-apiserver",
     "azhzOmVuYzpzZWNyZXRib3g6djE6Ym94OoXX5PubWsx8jCAqh9k3O2mIfeUscNqhrYS/5C9l2A5klFHe8LLXa/adnfx4"
     "ekcZ/aLDstByg6947eDEV7fk409+UOuo0ZWLvK1u7FeovcHM/x04BUaK1NiglZ7PmuknTKUErfrfzDWmkEu/i0Ff52Mb"
     "VyPzPN0jf93K1eoLwrlZLod57MwPMTv35k8aUeQ1yjla7spxvcysmHYv83gSS/6ePe5eXjHyMb/JCVW4nyYbgAoOUs2Q"
     "VdaF5Go16kf84UfXBwB/R0hccBh7VNB9cEilJAtcDJ2fBrN/rgk+zvI/"
     "XMed3aFJGMr7nb8yiJ3raivgUce4qslxbg=="},
};

TEST(Encryption, OpensWhatKubeApiserverStored) {
  for (const StoredByUpstream& each : kStoredByUpstream) {
    SCOPED_TRACE(each.provider);
    std::string stored;
    ASSERT_TRUE(absl::Base64Unescape(each.value, &stored));
    const EncryptionRules rules = RulesOf(Rule("'*.*'", Provider(each.provider, each.name)));
    const auto opened = rules.For(each.key)->Open(stored, each.key);
    ASSERT_TRUE(opened.ok()) << opened.status();
    EXPECT_FALSE(opened->is_stale);
    EXPECT_THAT(opened->value, StartsWith(std::string("k8s\0", 4)));
    EXPECT_THAT(opened->value, HasSubstr(each.says));
    const Json object = ParseStored(opened->value);
    EXPECT_EQ(object["metadata"]["name"], "k");
  }
}

TEST(Encryption, RoundTripsEveryKeyLengthAndSize) {
  const std::string keys[] = {"MTIzNDU2Nzg5MDEyMzQ1Ng==", "MTIzNDU2Nzg5MDEyMzQ1Njc4OTAxMjM0",
                              kSecret};
  for (const std::string sort : {"aesgcm", "aescbc", "secretbox"}) {
    for (const std::string& key : keys) {
      if (sort == "secretbox" && key != kSecret) continue;
      const EncryptionRules rules = RulesOf(Rule("secrets", Provider(sort, "k", key)));
      const ValueKeys& values = *rules.For("/registry/secrets/a/b");
      for (const size_t size : {0, 12, 13, 14, 100'000}) {
        const std::string value = "{" + std::string(size, 'x') + "}\n";
        const std::string sealed = *values.Seal(value, "/registry/secrets/a/b");
        EXPECT_THAT(sealed, StartsWith("k8s:enc:" + sort + ":v1:k:"));
        EXPECT_NE(sealed, *values.Seal(value, "/registry/secrets/a/b")) << "the same nonce twice";
        const auto opened = values.Open(sealed, "/registry/secrets/a/b");
        ASSERT_TRUE(opened.ok()) << opened.status();
        EXPECT_EQ(opened->value, value);
      }
    }
  }
}

TEST(Encryption, NoticesWhatWasChangedAsFarAsTheCipherCan) {
  for (const std::string sort : {"aesgcm", "secretbox"}) {
    const EncryptionRules rules = RulesOf(Rule("secrets", Provider(sort, "k")));
    const ValueKeys& values = *rules.For("/registry/secrets/a/b");
    const std::string sealed = *values.Seal("{\"a\":1}", "/registry/secrets/a/b");
    for (size_t i = std::string("k8s:enc:" + sort + ":v1:k:").size(); i < sealed.size(); ++i) {
      std::string changed = sealed;
      changed[i] = static_cast<char>(changed[i] ^ 1);
      EXPECT_FALSE(values.Open(changed, "/registry/secrets/a/b").ok()) << sort << " byte " << i;
    }
    for (size_t size = 0; size < sealed.size(); ++size)
      EXPECT_FALSE(values.Open(sealed.substr(0, size), "/registry/secrets/a/b").ok()) << size;
    // Only AES-GCM knows where a value belongs.
    EXPECT_EQ(values.Open(sealed, "/registry/secrets/a/c").ok(), sort == "secretbox");
  }
}

TEST(Encryption, SaysInUpstreamsWordsWhyAValueStaysClosed) {
  const std::string place = "/registry/secrets/a/b";
  const EncryptionRules rules = RulesOf(Rule("secrets", Provider("aescbc", "k")));
  const ValueKeys& keys = *rules.For(place);
  const auto why = [&](const std::string& stored) {
    return std::string(keys.Open(stored, place).status().message());
  };
  EXPECT_EQ(why("{\"kind\":\"Secret\"}"), "no matching prefix found");
  EXPECT_EQ(why("k8s:enc:secretbox:v1:k:…"), "no matching prefix found");
  EXPECT_EQ(why("k8s:enc:aescbc:v1:other:0123456789abcdef0123456789abcdef"),
            "no matching key was found for the provided AES transformer");
  EXPECT_EQ(why("k8s:enc:aescbc:v1:k:short"), "the stored data was shorter than the required size");
  EXPECT_EQ(why("k8s:enc:aescbc:v1:k:0123456789abcdefg"),
            "the stored data is not a multiple of the block size");
  EXPECT_EQ(why("k8s:enc:aescbc:v1:k:0123456789abcdef"),
            "invalid PKCS7 data (empty or not padded)");
}

TEST(Encryption, NoiseOfAWrongKeyIsNoObject) {
  const std::string place = "/registry/secrets/a/b";
  const EncryptionRules before = RulesOf(Rule("secrets", Provider("aescbc", "k", kOther)));
  const EncryptionRules wrong = RulesOf(Rule("secrets", Provider("aescbc", "k")));
  // Some ten of them end as if they were padded. The longer the noise, the surer it is none.
  const std::string value = "{" + std::string(100, 'x') + "}";
  for (int i = 0; i < 2500; ++i)
    ASSERT_FALSE(wrong.For(place)->Open(*before.For(place)->Seal(value, place), place).ok());
  // What such noise may look like.
  for (const std::string noise : {"{\x02\x9cq}", "{\x9cq", "\x9cq}", "k8s", ""})
    EXPECT_FALSE(wrong.For(place)->Open(*wrong.For(place)->Seal(noise, place), place).ok())
        << noise;
}

TEST(Encryption, OldKeysReadAndTheFirstWrites) {
  const std::string place = "/registry/secrets/a/b";
  const auto sealed_with = [&](const std::string& providers) {
    return *RulesOf(Rule("secrets", providers)).For(place)->Seal("{value}", place);
  };
  const std::string old = sealed_with(Provider("aescbc", "old", kOther));
  const std::string plain = sealed_with("{identity: {}}");
  EXPECT_EQ(plain, "{value}");
  // The same name with another secret is another provider: both have their turn.
  const EncryptionRules rules =
      RulesOf(Rule("secrets", Provider("aescbc", "old") + ", " + Provider("aescbc", "old", kOther) +
                                  ", {identity: {}}"));
  const ValueKeys& keys = *rules.For(place);
  for (const std::string& stored : {old, plain}) {
    const auto opened = keys.Open(stored, place);
    ASSERT_TRUE(opened.ok()) << opened.status();
    EXPECT_EQ(opened->value, "{value}");
    EXPECT_TRUE(opened->is_stale);
  }
  const auto fresh = keys.Open(*keys.Seal("{value}", place), place);
  ASSERT_TRUE(fresh.ok());
  EXPECT_FALSE(fresh->is_stale);
  // Back to plain text: what is encrypted is still read.
  const EncryptionRules back =
      RulesOf(Rule("secrets", "{identity: {}}, " + Provider("aescbc", "old", kOther)));
  const auto opened = back.For(place)->Open(old, place);
  ASSERT_TRUE(opened.ok()) << opened.status();
  EXPECT_TRUE(opened->is_stale);
  EXPECT_FALSE(back.For(place)->Open("{value}", place)->is_stale);
}

TEST(Encryption, TheNarrowestRuleCounts) {
  const EncryptionRules rules =
      RulesOf(Rule("secrets, crontabs.stable.example.com", Provider("aesgcm", "one")) +
              Rule("'*.apps'", Provider("aesgcm", "apps")) +
              Rule("'*.'", Provider("aesgcm", "core")) + Rule("'*.*'", Provider("aesgcm", "all")));
  const auto key_for = [&](std::string_view place) -> std::string {
    const ValueKeys* const keys = rules.For(place);
    if (keys == nullptr) return "none";
    const std::string sealed = *keys->Seal("", place);
    const std::string rest = sealed.substr(std::string_view("k8s:enc:aesgcm:v1:").size());
    return rest.substr(0, rest.find(':'));
  };
  EXPECT_EQ(key_for("/registry/secrets/default/a"), "one");
  EXPECT_EQ(key_for("/registry/secrets/"), "one");
  EXPECT_EQ(key_for("/registry/stable.example.com/crontabs/default/a"), "one");
  EXPECT_EQ(key_for("/registry/stable.example.com/others/default/a"), "all");
  EXPECT_EQ(key_for("/registry/deployments/default/a"), "apps");
  EXPECT_EQ(key_for("/registry/services/specs/default/a"), "core");
  EXPECT_EQ(key_for("/registry/services/endpoints/default/a"), "core");
  EXPECT_EQ(key_for("/registry/minions/a"), "core");
  EXPECT_EQ(key_for("/registry/events/default/a"), "core");
  EXPECT_EQ(key_for("/registry/ingress/default/a"), "all");
  EXPECT_EQ(key_for("/registry/apiextensions.k8s.io/customresourcedefinitions/a"), "all");
  // Not objects: kube-apiserver leaves them as they are, too.
  for (const std::string_view place :
       {"/registry/ranges/serviceips", "/registry/masterleases/10.0.0.1",
        "/registry/pintle/service-account-keys", "/other/secrets/a/b", "greeting"})
    EXPECT_EQ(key_for(place), "none") << place;
}

TEST(Encryption, RefusesAConfigurationThatItDoesNotUnderstand) {
  const std::string good = Provider("aescbc", "a");
  const std::string resources = std::string(kHead) + "resources:\n";
  const std::pair<std::string, std::string> bad[] = {
      {"", "the file is empty"},
      {"{", "line 2: "},
      {resources + "- resources:\n  - configmaps\n    - secrets\n  providers: [{identity: {}}]\n",
       "is not one resource"},
      {"kind: Pod\napiVersion: v1", "expected kind: EncryptionConfiguration"},
      {kHead, "the file: at least one of resources is required"},
      {std::string(kHead) + "resource: []", "the file: unknown field \"resource\""},
      {resources + "- {resources: [secrets], providers: []}",
       "resources[0]: at least one of providers is required"},
      {resources + "- {providers: [{identity: {}}]}",
       "resources[0]: at least one of resources is required"},
      {resources + Rule("secrets", "{identity: }"),
       "resources[0].providers[0]: each element must have exactly one of"},
      {resources + Rule("secrets", "{identity: {}, aescbc: {}}"),
       "resources[0].providers[0]: each element must have exactly one of"},
      {resources + Rule("secrets", "{rot13: {}}"),
       "resources[0].providers[0]: unknown field \"rot13\""},
      {resources + Rule("secrets", "{aescbc: {keys: []}}"),
       "aescbc: at least one of keys is required"},
      {resources + Rule("secrets", "{aescbc: {keys: [{secret: aGFsbG8=}]}}"),
       "keys[0].name: is required"},
      {resources + Rule("secrets", "{aescbc: {keys: [{name: a}]}}"), "keys[0].secret: is required"},
      {resources + Rule("secrets", Provider("aescbc", "a", "aGFsbG8=")),
       "is a key of 5 bytes, expected 16, 24 or 32"},
      {resources + Rule("secrets", Provider("secretbox", "a", "MTIzNDU2Nzg5MDEyMzQ1Ng==")),
       "is a key of 16 bytes, expected 32"},
      {resources + Rule("secrets", Provider("aesgcm", "a", "'no base64!'")),
       "keys[0].secret: is not base64"},
      {resources + Rule("'*'", good), "use '*.' for all resources in the core group"},
      {resources + Rule("Secrets", good), "must be lowercase"},
      {resources + Rule("secrets, secrets", good), "secrets is listed twice"},
      {resources + Rule("secrets, '*.'", good), "secrets and *. overlap"},
      {resources + Rule("'*.*', '*.apps'", good), "*.* and *.apps overlap"},
      {resources + Rule("'secrets.*'", good), "a wildcard group requires a wildcard resource"},
      {resources + Rule("events.events.k8s.io", good), "events are stored as 'events'"},
      {resources + Rule("'*.*'", good) + Rule("secrets", good),
       "resource \"secrets\" is masked by earlier rule \"*.*\""},
      {resources + "- {resources: [a], resources: [b], providers: [{identity: {}}]}",
       "key \"resources\" already set in map"},
  };
  for (const auto& [text, says] : bad) {
    const absl::StatusOr<EncryptionRules> rules = EncryptionRules::Parse(text);
    ASSERT_FALSE(rules.ok()) << text;
    EXPECT_TRUE(absl::IsInvalidArgument(rules.status())) << rules.status();
    const std::string message(rules.status().message());
    EXPECT_THAT(message, HasSubstr(says)) << text;
    EXPECT_THAT(message, Not(HasSubstr("\n"))) << text;
  }
  const auto kms = EncryptionRules::Parse(
      resources + Rule("secrets", "{kms: {name: a, endpoint: 'unix:///a'}}"));
  EXPECT_TRUE(absl::IsUnimplemented(kms.status())) << kms.status();
}

TEST(Encryption, TakesTheOldNameOfItsKindAndJson) {
  EXPECT_TRUE(EncryptionRules::Parse("kind: EncryptionConfig\napiVersion: v1\nresources:\n" +
                                     Rule("secrets", "{identity: {}}"))
                  .ok());
  EXPECT_TRUE(EncryptionRules::Parse(
                  R"({"kind":"EncryptionConfiguration","apiVersion":"apiserver.config.k8s.io/v1",
      "resources":[{"resources":["secrets"],"providers":[{"identity":{}}]}]})")
                  .ok());
}

// --- The façade
constexpr char kSecrets[] = "/api/v1/namespaces/default/secrets";

class EncryptedFace : public FaceTest {
 protected:
  void SetUp() override { StartWith(Rule("secrets", Provider("aesgcm", "new"))); }

  void StartWith(const std::string& rules) {
    encryption_ = std::make_shared<Encryption>(RulesOf(rules));
    KubeOptions options;
    options.now = options.monotonic_now = [this] { return now_; };
    options.encryption = encryption_;
    Start(std::move(options));
  }

  std::string Raw(const std::string& key) {
    kv::RangeRequest request;
    request.range.key = key;
    const auto found = member_.view()->Range(request);
    kv::KeyValueView pair;
    if (!found.ok() || found->kvs.empty() || !kv::ParseKeyValue(*found->kvs[0], pair)) return "";
    return std::string(pair.value);
  }

  static Json Secret(const std::string& name, const std::string& text) {
    return {{"kind", "Secret"},
            {"apiVersion", "v1"},
            {"metadata", {{"name", name}, {"labels", {{"app", name}}}}},
            {"stringData", {{"password", text}}}};
  }
  static std::string Password(const Json& secret) {
    std::string text;
    absl::Base64Unescape(secret["data"].value("password", ""), &text);
    return text;
  }

  std::shared_ptr<Encryption> encryption_;
};

TEST_F(EncryptedFace, StoresNoPlainTextAndAnswersNothingElse) {
  const Json created = Must(201, "POST", kSecrets, Secret("a", "hunter2"));
  EXPECT_EQ(Password(created), "hunter2");
  const std::string stored = Raw("/registry/secrets/default/a");
  EXPECT_THAT(stored, StartsWith("k8s:enc:aesgcm:v1:new:"));
  EXPECT_THAT(stored, Not(HasSubstr("metadata")));
  Must(201, "POST", kMaps, ConfigMap("a"));
  EXPECT_THAT(Raw("/registry/configmaps/default/a"), StartsWith("{"));

  const std::string a = std::string(kSecrets) + "/a";
  EXPECT_EQ(Must(200, "GET", a), created);
  EXPECT_EQ(Password(Must(200, "GET", kSecrets)["items"][0]), "hunter2");
  EXPECT_EQ(Must(200, "GET", std::string(kSecrets) + "?labelSelector=app%3Da")["items"].size(), 1U);
  EXPECT_EQ(Must(200, "GET", std::string(kSecrets) + "?labelSelector=app%3Db")["items"].size(), 0U);
  EXPECT_EQ(
      Must(200, "GET", std::string(kSecrets) + "?fieldSelector=type%3DOpaque")["items"].size(), 1U);
  const HeaderList table = {{"accept", "application/json;as=Table;g=meta.k8s.io;v=v1"}};
  EXPECT_EQ(Must(200, "GET", kSecrets, nullptr, table)["rows"][0]["cells"][0], "a");
  const HeaderList partial = {
      {"accept", "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"}};
  EXPECT_EQ(Must(200, "GET", kSecrets, nullptr, partial)["items"][0]["metadata"]["name"], "a");
  const HeaderList protobuf = {{"accept", "application/vnd.kubernetes.protobuf"}};
  EXPECT_THAT(Do("GET", kSecrets, nullptr, protobuf)->body(), HasSubstr("hunter2"));

  EXPECT_EQ(Password(Patch(200, a, "merge", {{"stringData", {{"password", "hunter3"}}}})),
            "hunter3");
  EXPECT_THAT(Raw("/registry/secrets/default/a"), StartsWith("k8s:enc:aesgcm:v1:new:"));
  Must(200, "DELETE", a);
  EXPECT_EQ(Raw("/registry/secrets/default/a"), "");
}

TEST_F(EncryptedFace, WatchersSeePlainObjectsBeforeAndAfter) {
  Must(201, "POST", kSecrets, Secret("a", "one"));
  const auto all = Watch(std::string(kSecrets) + "?watch=1");
  const auto selected = Watch(std::string(kSecrets) + "?watch=1&labelSelector=app%3Da");
  Patch(200, std::string(kSecrets) + "/a", "merge", {{"stringData", {{"password", "two"}}}});
  Patch(200, std::string(kSecrets) + "/a", "merge", {{"metadata", {{"labels", {{"app", "b"}}}}}});
  Must(200, "DELETE", std::string(kSecrets) + "/a");
  executor_.Run();
  const auto told = [](const std::vector<Json>& frames) {
    std::string text;
    for (const Json& frame : frames)
      text += frame["type"].get<std::string>() + " " + Password(frame["object"]) + "; ";
    return text;
  };
  EXPECT_EQ(told(all->TakeFrames()), "ADDED one; MODIFIED two; MODIFIED two; DELETED two; ");
  EXPECT_EQ(told(selected->TakeFrames()), "ADDED one; MODIFIED two; DELETED two; ");
}

TEST_F(EncryptedFace, AnUpdateThatChangesNothingWritesWhatIsStaleAnew) {
  StartWith(Rule("secrets", "{identity: {}}"));
  const Json plain = Must(201, "POST", kSecrets, Secret("a", "one"));
  const std::string a = std::string(kSecrets) + "/a";
  EXPECT_THAT(Raw("/registry/secrets/default/a"), StartsWith("{"));
  encryption_->Replace(
      RulesOf(Rule("secrets", Provider("aescbc", "old", kOther) + ", {identity: {}}")));
  EXPECT_EQ(Must(200, "GET", a), plain);
  const Json old = Must(200, "PUT", a, plain);
  EXPECT_THAT(Raw("/registry/secrets/default/a"), StartsWith("k8s:enc:aescbc:v1:old:"));
  EXPECT_NE(Version(old), Version(plain));
  EXPECT_EQ(Version(Must(200, "PUT", a, old)), Version(old)) << "it was not stale";
  encryption_->Replace(RulesOf(
      Rule("secrets", Provider("secretbox", "new") + ", " + Provider("aescbc", "old", kOther))));
  const Json current = Patch(200, a, "merge", Json::object());
  EXPECT_THAT(Raw("/registry/secrets/default/a"), StartsWith("k8s:enc:secretbox:v1:new:"));
  EXPECT_NE(Version(current), Version(old));
  encryption_->Replace(RulesOf(Rule("secrets", Provider("secretbox", "new"))));
  EXPECT_EQ(Password(Must(200, "GET", a)), "one");
}

TEST_F(EncryptedFace, WhatNoKeyOpensIsNamedAndTheRestGoesOn) {
  Must(201, "POST", kSecrets, Secret("a", "one"));
  const auto watch = Watch(std::string(kSecrets) + "?watch=1&resourceVersion=1");
  watch->TakeFrames();
  encryption_->Replace(RulesOf(Rule("secrets", Provider("aesgcm", "new", kOther))));
  const std::string a = std::string(kSecrets) + "/a";
  const std::string why = "Internal error occurred: cipher: message authentication failed";
  for (const char* method : {"GET", "DELETE"})
    EXPECT_EQ(Must(500, method, a)["message"], why) << method;
  EXPECT_EQ(Patch(500, a, "merge", Json::object())["message"], why);
  const std::string named =
      "Internal error occurred: unable to transform key \"/registry/secrets/default/a\": cipher: "
      "message "
      "authentication failed";
  for (const char* query : {"", "?labelSelector=app", "?limit=1"})
    EXPECT_EQ(Must(500, "GET", std::string(kSecrets) + query)["message"], named) << query;
  EXPECT_EQ(Must(500, "DELETE", kSecrets)["message"], named);
  const std::vector<Json> frames = Watch(std::string(kSecrets) + "?watch=1")->TakeFrames();
  ASSERT_EQ(frames.size(), 1U);
  EXPECT_EQ(frames[0]["type"], "ERROR");
  EXPECT_EQ(frames[0]["object"]["message"], named);
  // Others of the kind, and other kinds.
  Must(201, "POST", kSecrets, Secret("b", "two"));
  EXPECT_EQ(Password(Must(200, "GET", std::string(kSecrets) + "/b")), "two");
  Must(200, "GET", kMaps);
}

TEST_F(EncryptedFace, CachedMessagesAreNotServedWithoutTheirKey) {
  const HeaderList protobuf = {{"accept", std::string(kProtobufType)}};
  for (int i = 0; i < 40; ++i) Must(201, "POST", kSecrets, Secret(StrCat("s", i), "hidden"));
  for (const char* resource : {"secrets", "configmaps"}) {
    encryption_->Replace(RulesOf(Rule("secrets", Provider("aesgcm", "new"))));
    EXPECT_THAT(Do("GET", StrCat(kSecrets, "?labelSelector=app"), nullptr, protobuf)->body(),
                HasSubstr("hidden"));
    encryption_->Replace(RulesOf(Rule(resource, Provider("aesgcm", "new", kOther))));
    for (const char* query : {"", "?labelSelector=app", "?watch=1"}) {
      EXPECT_THAT(Watch(StrCat(kSecrets, query), protobuf)->body(),
                  ::testing::Not(HasSubstr("hidden")))
          << resource << query;
    }
  }
}

TEST_F(EncryptedFace, WithoutAConfigurationNothingEncryptedPassesForAnObject) {
  Must(201, "POST", kSecrets, Secret("a", "one"));
  FaceTest::SetUp();
  EXPECT_EQ(Must(500, "GET", std::string(kSecrets) + "/a")["message"],
            "Internal error occurred: identity transformer tried to read encrypted data");
  EXPECT_THAT(Must(500, "GET", kSecrets)["message"].get<std::string>(),
              HasSubstr("unable to transform key \"/registry/secrets/default/a\": identity"));
}

// Definitions are followed: nobody asks for them again when the keys are there.
TEST_F(EncryptedFace, KindsComeBackWithTheirKeys) {
  const std::string good = Rule("'*.*'", Provider("aesgcm", "k") + ", {identity: {}}");
  StartWith(good);
  const Json schema = {{"openAPIV3Schema", {{"type", "object"}}}};
  Must(201, "POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
       {{"metadata", {{"name", "tabs.example.com"}}},
        {"spec",
         {{"group", "example.com"},
          {"scope", "Namespaced"},
          {"names", {{"plural", "tabs"}, {"kind", "Tab"}}},
          {"versions",
           Json::array(
               {{{"name", "v1"}, {"served", true}, {"storage", true}, {"schema", schema}}})}}}});
  const std::string tabs = "/apis/example.com/v1/namespaces/default/tabs";
  Must(201, "POST", tabs,
       {{"kind", "Tab"}, {"apiVersion", "example.com/v1"}, {"metadata", {{"name", "a"}}}});
  EXPECT_THAT(Raw("/registry/example.com/tabs/default/a"), StartsWith("k8s:enc:aesgcm:v1:k:"));
  StartWith(Rule("'*.*'", Provider("aesgcm", "k", kOther) + ", {identity: {}}"));
  EXPECT_EQ(Do("GET", tabs)->status(), 404);
  encryption_->Replace(RulesOf(good));
  ASSERT_TRUE(base::Eventually([&] { return Do("GET", tabs)->status() == 200; }));
  EXPECT_EQ(Must(200, "GET", tabs)["items"].size(), 1U);
}

TEST_F(EncryptedFace, EveryKindCanBeEncrypted) {
  StartWith(Rule("'*.*'", Provider("secretbox", "k") + ", {identity: {}}"));
  Must(201, "POST", "/api/v1/namespaces", {{"metadata", {{"name", "dev"}}}});
  Must(201, "POST", kPods, Pod("p"));
  Must(201, "POST", kServices, Service("s"));
  Must(201, "POST", kDeployments, Deployment("d"));
  EXPECT_EQ(Must(409, "POST", kServices, Service("s"))["reason"], "AlreadyExists");
  for (const char* key : {"/registry/namespaces/dev", "/registry/pods/default/p",
                          "/registry/services/specs/default/s", "/registry/deployments/default/d"})
    EXPECT_THAT(Raw(key), StartsWith("k8s:enc:secretbox:v1:k:")) << key;
  EXPECT_EQ(Must(200, "GET", kPods)["items"].size(), 1U);
  Must(200, "DELETE", "/api/v1/namespaces/dev");
  // Applied twice by the same manager: the stored managedFields are read.
  const Json wanted = {{"apiVersion", "v1"},
                       {"kind", "ConfigMap"},
                       {"metadata", {{"name", "m"}}},
                       {"data", {{"a", "b"}}}};
  const std::string apply = std::string(kMaps) + "/m?fieldManager=me";
  const Json first =
      Must(201, "PATCH", apply, wanted, {{"content-type", "application/apply-patch+yaml"}});
  const Json again =
      Must(200, "PATCH", apply, wanted, {{"content-type", "application/apply-patch+yaml"}});
  EXPECT_EQ(first, again);
}

}  // namespace
}  // namespace pintle::server::kube::testing
