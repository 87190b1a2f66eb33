// Whatever the cache holds, a read equals what decoding each stored value from scratch gives.
// tests/e2e/api/test_read_path.py does the same for custom resources and their webhooks.
#include <random>

#include "object/model/codec/protobuf_objects.h"
#include "object/text.h"
#include "server/kube/response/table.h"
#include "server/kube/storage/encryption/encryption.h"
#include "tests/unit/base/rounds.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

constexpr char kReadSecrets[] = "/api/v1/namespaces/default/secrets";

// The first of `names` writes.
EncryptionRules RulesWithKeys(std::string_view names) {
  std::vector<std::string> keys;
  for (const char name : names) {
    const std::string text(1, name);
    keys.push_back(StrCat("{name: ", text, ", secret: ", std::string(32, name), "}"));
  }
  return *EncryptionRules::Parse(
      StrCat("{apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, resources: ",
             "[{resources: [secrets], providers: [{aesgcm: {keys: [", Join(keys, ", "),
             "]}}, {identity: {}}]}]}"));
}

struct AcceptedForm {
  std::string accept;
  ResponseForm form;
};

class ReadPathModel : public FaceTest, public ::testing::WithParamInterface<int> {
 protected:
  void SetUp() override {
    KubeOptions options;
    options.now = options.monotonic_now = [this] { return now_; };
    options.encryption = encryption_;
    // In the small cache, entries are evicted all the time.
    if (GetParam() % 2 == 1) options.derived_cache_bytes = 100'000;
    Start(std::move(options));
    Must(200, "GET", kReadSecrets);
  }

  int Below(int bound) { return static_cast<int>(random_() % bound); }
  StoreView View() { return {member_.view(), encryption_->rules()}; }

  // As Pintle stores it, or as kube-apiserver does in either encoding, without its default type.
  void Write(int number) {
    const std::string name = StrCat("s", number), key = "/registry/secrets/default/" + name;
    const Json secret = {{"kind", "Secret"},
                         {"apiVersion", "v1"},
                         {"metadata",
                          {{"name", name},
                           {"namespace", "default"},
                           {"creationTimestamp", "2023-11-14T22:00:00Z"},
                           {"labels", {{"tier", StrCat(Below(3))}}}}},
                         {"data", {{StrCat("k", Below(9)), std::string(4 * Below(600) + 4, 'A')}}}};
    const std::string values[] = {EncodeStored(secret), *EncodeProtobuf(BuiltInSchema(), secret),
                                  secret.dump() + "\n"};
    const std::string& value = values[Below(3)];
    PutValue(key, Below(4) == 0 ? value : *encryption_->rules()->For(key)->Seal(value, key));
  }

  AcceptedForm RandomForm(bool is_list) {
    const std::string protobuf(kProtobufType), json(kJsonType), meta = ";g=meta.k8s.io;v=v1";
    const std::string partial = StrCat(";as=PartialObjectMetadata", is_list ? "List" : "", meta);
    const AcceptedForm forms[] = {
        {json, {}},
        {protobuf, {.encoding = Encoding::kProtobuf}},
        {json + partial, {.transform = Transform::kPartial}},
        {protobuf + partial, {.transform = Transform::kPartial, .encoding = Encoding::kProtobuf}},
        {json + ";as=Table" + meta, {.transform = Transform::kTable}}};
    return forms[Below(5)];
  }

  // The object of a get, or the item of a list. Null: no key opens it.
  Json Uncached(const StoredPair& pair, const ResponseForm& form, bool is_item) {
    const Result<Json> object = DecodeStored(secrets_, pair);
    if (!object.ok()) return nullptr;
    if (is_item && form.transform == Transform::kTable)
      return TableRow(secrets_, form, *object, now_);
    Json shown = *RenderObject(secrets_, form, *object, now_);
    if (is_item && (form.transform == Transform::kNone || form.encoding == Encoding::kProtobuf)) {
      shown.erase("kind");
      shown.erase("apiVersion");
    }
    return shown;
  }

  // Partial objects have the field numbers of any kind.
  static Json Decoded(const Exchange& response, const ResponseForm& form, const char* like) {
    if (form.encoding != Encoding::kProtobuf) return response.json();
    return *DecodeProtobuf(BuiltInSchema(), BuiltInSchema().FindByKind("v1", like),
                           response.body());
  }

  void CheckGet(int number) {
    const auto [accept, form] = RandomForm(/*is_list=*/false);
    const StoredPair pair = *ReadPair(View(), StrCat("/registry/secrets/default/s", number));
    const auto got = Do("GET", StrCat(kReadSecrets, "/s", number), nullptr, {{"accept", accept}});
    const Json expected = pair ? Uncached(pair, form, /*is_item=*/false) : Json();
    ASSERT_EQ(got->status(), !pair ? 404 : expected.is_null() ? 500 : 200) << accept;
    if (got->status() != 200) return;
    Json object = Decoded(*got, form, "Secret");
    if (form.encoding == Encoding::kProtobuf) {
      object["kind"] = expected["kind"];
      object["apiVersion"] = expected["apiVersion"];
    }
    EXPECT_EQ(object, expected) << accept;
  }

  void CheckList() {
    const auto [accept, form] = RandomForm(/*is_list=*/true);
    const std::string tier = Below(2) == 0 ? "" : StrCat(Below(3));
    const int64_t revision = std::max<int64_t>(1, View().revision() - Below(2) * Below(20));
    const auto got =
        Do("GET",
           StrCat(kReadSecrets, "?resourceVersionMatch=Exact&resourceVersion=", revision,
                  tier.empty() ? "" : "&labelSelector=tier%3D", tier),
           nullptr, {{"accept", accept}});
    const Result<PairPage> stored =
        ReadPairs(View().At(revision), {.range = CollectionRange(secrets_, "default")});
    if (!stored.ok()) {
      EXPECT_EQ(got->status(), 410);
      return;
    }
    Json expected = Json::array();
    bool lacks_key = false;
    for (const StoredPair& pair : stored->pairs) {
      const Json whole = Uncached(pair, {}, /*is_item=*/false);
      lacks_key |= whole.is_null();
      if (!whole.is_null() && (tier.empty() || whole["metadata"]["labels"]["tier"] == tier))
        expected.push_back(Uncached(pair, form, /*is_item=*/true));
    }
    // An index may still know that an object does not match, although its key is gone.
    if (lacks_key && (tier.empty() || got->status() != 200)) {
      EXPECT_EQ(got->status(), 500) << accept;
      return;
    }
    ASSERT_EQ(got->status(), 200) << got->body();
    const char* const items = form.transform == Transform::kTable ? "rows" : "items";
    EXPECT_EQ(Decoded(*got, form, "SecretList").value(items, Json::array()), expected)
        << accept << " tier " << tier << " at " << revision;
    ++compared_lists_;
  }

  const Resource& secrets_ = *FindResource("", "v1", "secrets");
  const std::shared_ptr<Encryption> encryption_ = std::make_shared<Encryption>(RulesWithKeys("ab"));
  std::mt19937 random_{static_cast<uint32_t>(GetParam())};
  int compared_lists_ = 0;
};

TEST_P(ReadPathModel, EqualsTheUncachedPath) {
  const int objects = GetParam() < 2 ? 12 : 50;  // scanned, or indexed
  for (int step = 0; step < base::Rounds(800) && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    const int choice = Below(100), number = Below(objects);
    now_ += absl::Seconds(Below(3));
    if (choice < 25) {
      Write(number);
    } else if (choice < 28) {
      PutValue(StrCat("/registry/secrets/default/s", number), "");
    } else if (choice < 32) {
      const char* const names[] = {"ab", "ba", "ab", "ba", "a", "b"};
      encryption_->Replace(RulesWithKeys(names[Below(6)]));
    } else if (choice < 33) {
      if (View().compact_revision() < View().revision()) member_.loop.Compact(View().revision());
    } else if (choice < 60) {
      CheckGet(number);
    } else {
      CheckList();
    }
  }
  EXPECT_GT(compared_lists_, 0);
}

INSTANTIATE_TEST_SUITE_P(Seeds, ReadPathModel, ::testing::Range(0, 4));

}  // namespace
}  // namespace pintle::server::kube::testing
