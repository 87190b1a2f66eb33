// From JSON's text to protobuf without a document in between. That whole objects arrive is shown by
// protobuf_test.cc and, against Protobuf's own library, by tests/fuzz/kube_objects.cc.
#include "object/model/codec/transcoder.h"

#include <gtest/gtest.h>

#include <random>
#include <string>

#include "base/byte_codec.h"
#include "object/model/codec/protobuf_objects.h"
#include "object/model/document/json.h"
#include "object/model/document/json_scan.h"
#include "object/model/document/json_write.h"
#include "object/model/schema/message_table.h"
#include "tests/unit/base/rounds.h"

namespace pintle::model {
namespace {

using std::string_literals::operator""s;

const Definition& Kind(std::string_view api_version, std::string_view kind) {
  return *BuiltInSchema().FindByKind(api_version, kind);
}

// The message in hexadecimal digits, "-" when the text is refused.
std::string Encoded(const Definition& definition, std::string json) {
  Transcoder transcoder;
  const auto message = transcoder.Message(definition, json);
  if (!message) return "-";
  std::string digits;
  for (const char c : *message) {
    constexpr char kDigits[] = "0123456789abcdef";
    digits += kDigits[static_cast<uint8_t>(c) >> 4];
    digits += kDigits[c & 15];
  }
  return digits;
}

// The same object again, by the decoder.
Json Back(const Definition& definition, std::string json) {
  Transcoder transcoder;
  const auto message = transcoder.Message(definition, json);
  if (!message) return nullptr;
  const auto decoded =
      DecodeProtobuf(BuiltInSchema(), &definition, ProtobufEnvelope("", "", *message));
  return decoded.ok() ? *decoded : Json(std::string(decoded.status().message()));
}

std::string RandomMessage(const Definition& definition, std::mt19937& random, int depth);

void AppendRandomValue(const Field& field, uint32_t number, std::mt19937& random, int depth,
                       std::string& out) {
  const std::string texts[] = {"", "0", "null", "a\"\\\n\t\r\x01\xff", "{ \"a b\": [1] }"};
  std::string text = texts[random() % std::size(texts)], message;
  switch (field.kind) {
    case FieldKind::kInteger:
    case FieldKind::kBoolean:
      return base::AppendVarintField(out, number, random() % 2 == 0 ? 1 : -(random() % 4));
    case FieldKind::kNumber:
      return;
    case FieldKind::kString:
    case FieldKind::kBytes:
      return base::AppendMessageField(out, number, text);
    case FieldKind::kObject:
      message = RandomMessage(*field.definition, random, depth - 1);
      break;
    case FieldKind::kTime:
    case FieldKind::kMicroTime:
      base::AppendVarintField(message, 1, random() % 2);
      break;
    default:
      if (field.kind == FieldKind::kRaw && text.starts_with('a')) text = "\"a\"";
      base::AppendBytesField(message, 1, text);
  }
  base::AppendMessageField(out, number, message);
}

// Its fields are in any order, and some come again.
std::string RandomMessage(const Definition& definition, std::mt19937& random, int depth) {
  std::vector<const Field*> fields = definition.by_number;
  std::shuffle(fields.begin(), fields.end(), random);
  fields.resize(depth == 0 ? 0 : std::min<size_t>(fields.size(), 1 + random() % 6));
  if (!fields.empty() && random() % 100 == 0) fields.push_back(fields.front());
  std::string message;
  for (const Field* field : fields) {
    const size_t last = field->number.depth() - 1;
    std::string bytes;
    for (auto count = field->shape == FieldShape::kSingle ? 1 : random() % 3; count > 0; --count) {
      const uint32_t number = field->number.path.at(last);
      if (field->shape != FieldShape::kMap) {
        AppendRandomValue(*field, number, random, depth, bytes);
        continue;
      }
      std::string entry;
      base::AppendBytesField(entry, 1, random() % 2 == 0 ? "k\"" : "");
      AppendRandomValue(*field, 2, random, depth, entry);
      base::AppendMessageField(bytes, number, entry);
    }
    for (size_t level = last; level-- > 0;)
      base::AppendMessageField(bytes, field->number.path.at(level), std::exchange(bytes, {}));
    message += bytes;
  }
  return message;
}

TEST(DecodeProtobufToText, SaysTheSameAsTheDocument) {
  std::mt19937 random(1);
  int decoded = 0, in_wire_order = 0;
  for (int round = 0; round < base::Rounds(30); ++round) {
    for (const Definition* kind : BuiltInSchema().definitions()) {
      if (kind->kind.empty()) continue;
      std::string message = RandomMessage(*kind, random, 6);
      if (!message.empty() && random() % 10 == 0)
        message[random() % message.size()] ^= 1 << (random() % 7);
      const std::string envelope =
          ProtobufEnvelope(kind->group.empty() ? kind->version : kind->group + "/" + kind->version,
                           kind->kind, message);
      const absl::StatusOr<Json> document = DecodeProtobuf(BuiltInSchema(), nullptr, envelope);
      const absl::StatusOr<std::string> text = DecodeProtobufToText(BuiltInSchema(), envelope);
      ASSERT_EQ(text.status(), document.status());
      if (!text.ok()) continue;
      ASSERT_EQ(Json::parse(*text), Json::parse(Dump(*document))) << *text;
      ++decoded;
      in_wire_order += *text != Dump(*document) ? 1 : 0;
    }
  }
  EXPECT_GT(in_wire_order, decoded / 4);
}

TEST(Transcoder, WritesFieldsInTheOrderOfTheText) {
  const Definition& map = Kind("v1", "ConfigMap");
  EXPECT_EQ(Encoded(map, R"({"metadata":{"name":"a"},"data":{"k":"v"}})"),
            "0a030a0161"
            "12060a016b120176");
  EXPECT_EQ(Encoded(map, R"({"data":{"k":"v"},"metadata":{"name":"a"}})"),
            "12060a016b120176"
            "0a030a0161");
  EXPECT_EQ(Encoded(map, " { \"metadata\" : { \"name\" : \"a\" } ,\n\"data\" : { } } "),
            "0a030a0161");
}

TEST(Transcoder, LeavesOutWhatHasNoPlace) {
  const Definition& map = Kind("v1", "ConfigMap");
  EXPECT_EQ(Encoded(map, R"({"kind":"ConfigMap","x":[{"metadata":"}"}],"immutable":null})"), "");
  EXPECT_EQ(Encoded(map, R"({"immutable":"yes","data":[1],"metadata":7})"), "");
  EXPECT_EQ(Encoded(map, R"({"immutable":true})"), "2001");
}

// Wherever its strings, escapes and braces lie among sixty-four bytes.
TEST(Transcoder, PassesOverNestedValues) {
  const Definition& map = Kind("v1", "ConfigMap");
  for (size_t size = 0; size < 140; ++size) {
    const std::string filler(size, 'x');
    const std::string value =
        R"({"}":")" + filler + R"(\\\"}{\\","e":{},"a":[{},[{"b":")" + filler + R"("}]],"{":[]})";
    ASSERT_TRUE(Json::accept(value));
    EXPECT_EQ(Encoded(map, "{\"x\":" + value + R"(,"immutable":true})"), "2001") << size;
    EXPECT_EQ(Encoded(map, "{\"x\":" + value), "-");
  }
}

TEST(Transcoder, UndoesEscapes) {
  const Definition& map = Kind("v1", "ConfigMap");
  const std::string text = R"({"data":{"\"k\\":"\u00e4\ud83d\ude00\ud800x\/\n\u0000."}})";
  const Json data = Back(map, text)["data"];
  EXPECT_EQ(data["\"k\\"], "ä\xF0\x9F\x98\x80\xEF\xBF\xBDx/\n\0."s);
}

// Around every size at which a length takes one byte more, in messages of which it is guessed and
// in others.
TEST(Transcoder, LengthsAreMadeToFit) {
  for (const size_t size : {1, 100, 118, 126, 127, 128, 129, 300, 16370, 16383, 16384, 70000}) {
    const Json object = {
        {"metadata", {{"name", std::string(size, 'n')}, {"finalizers", {"a", "b"}}}},
        {"data", {{"k", std::string(size, '"')}, {"l", "m"}}},
        {"binaryData", {{"b", "AQID"}}}};
    EXPECT_EQ(Back(Kind("v1", "ConfigMap"), object.dump()), object) << size;
  }
}

// What Go embeds comes in one message, or in pieces where something stands between.
TEST(Transcoder, GathersEmbeddedFields) {
  const Json pod = {{"spec",
                     {{"ephemeralContainers",
                       {{{"image", "i"},
                         {"name", "e"},
                         {"targetContainerName", "t"},
                         {"tty", true},
                         {"workingDir", "/"}}}},
                      {"volumes",
                       {{{"name", "v"}, {"emptyDir", {{"medium", "Memory"}}}},
                        {{"name", "w"}, {"configMap", {{"name", "c"}, {"optional", true}}}}}}}}};
  EXPECT_EQ(Back(Kind("v1", "Pod"), pod.dump()), pod);
}

TEST(Transcoder, ReadsTimesInEveryForm) {
  const Definition& map = Kind("v1", "ConfigMap");
  const auto created = [&](const std::string& time) {
    const Json back = Back(map, R"({"metadata":{"creationTimestamp":")" + time + "\"}}");
    return back["metadata"].value("creationTimestamp", "none");
  };
  for (const char* stored :
       {"2026-01-02T03:04:05Z", "1970-01-01T00:00:01Z", "2000-02-29T23:59:59Z",
        "1969-12-31T23:59:59Z", "2400-12-31T00:00:00Z", "0001-01-01T00:00:00Z"})
    EXPECT_EQ(created(stored), stored);
  EXPECT_EQ(created("2026-01-02T03:04:05+01:00"), "2026-01-02T02:04:05Z");
  EXPECT_EQ(created("2026-01-02T03:04:05.5Z"), "2026-01-02T03:04:05Z");
  EXPECT_EQ(created("yesterday"), "none");
  const Json lease = Json::parse(R"({"spec":{"renewTime":"2026-01-02T03:04:05.000006Z"}})");
  EXPECT_EQ(Back(Kind("coordination.k8s.io/v1", "Lease"), lease.dump()), lease);
}

TEST(Transcoder, ReadsNumbersAndBytes) {
  const Definition& secret = Kind("v1", "Secret");
  for (const char* bytes : {"", "AA==", "AAE=", "AAEC", "/+8A"}) {
    const Json object = {{"data", {{"k", bytes}}}};
    EXPECT_EQ(Back(secret, object.dump()), object);
  }
  const Json generation = Json::parse(R"({"metadata":{"generation":-9007199254740993}})");
  EXPECT_EQ(Back(secret, generation.dump()), generation);
  EXPECT_EQ(Back(secret, R"({"metadata":{"generation":1.5e3}})")["metadata"]["generation"], 1500);
}

// Ends that come too soon, at every place, and bytes that do not belong there.
TEST(Transcoder, RefusesBrokenTexts) {
  const Definition& pod = Kind("v1", "Pod");
  const std::string whole =
      R"({"metadata":{"name":"a\"b","creationTimestamp":"2026-01-02T03:04:05Z","managedFields":[)"
      R"({"fieldsV1":{"f:x":{}}}]},"spec":{"containers":[{"name":"c","ports":[{"containerPort":80}],)"
      R"("resources":{"limits":{"cpu":"1"}},"livenessProbe":{"httpGet":{"port":"p"}}}]},"x":[1]})";
  ASSERT_NE(Encoded(pod, whole), "-");
  for (size_t size = 0; size < whole.size(); ++size) {
    EXPECT_EQ(Encoded(pod, whole.substr(0, size)), "-") << whole.substr(0, size);
    std::string other = whole;
    for (const char c : {'"', '\\', '{', '}', ']', ',', '\0', '\xff'}) {
      other[size] = c;
      Encoded(pod, other);  // whatever it makes of that: it stays within its memory
    }
  }
  EXPECT_EQ(Encoded(pod, whole + "}"), "-");
  EXPECT_EQ(Encoded(pod, "[]"), "-");
}

TEST(MessageTable, FindsEveryFieldAndNoOther) {
  for (const Definition* definition : BuiltInSchema().definitions()) {
    const auto find = [&](std::string name) {
      const size_t size = name.size();
      return definition->message->Find((name + std::string(16, '"')).c_str(), size);
    };
    for (const Field& field : definition->fields) {
      const MessageTable::Entry* const found = find(field.name);
      EXPECT_EQ(found != nullptr, field.number != FieldNumber{}) << field.name;
      EXPECT_TRUE(found == nullptr || found->name == field.name);
      EXPECT_EQ(find(field.name + "\""), nullptr);
    }
    for (const char* other : {"", " ", "nothing", "nothing that is as long as a name may be"})
      EXPECT_EQ(find(other), nullptr) << other;
  }
}

TEST(JsonScan, PrintsAsPeopleReadIt) {
  const std::string json = R"({"a":[1,{"b":"x,{\"}"}],"c":{},"d":[],"e":[[]]})";
  std::string pretty;
  AppendPrettyJson(json, 0, pretty);
  EXPECT_EQ(pretty, Json::parse(json).dump(2));
}

TEST(JsonScan, FindsMembers) {
  std::string json = R"({"a":"}","b":{"c":[1]}, "c" : 12.5 ,"d":"x"})";
  const PaddedJson text(json);
  EXPECT_EQ(FindJsonMember(text, "b"), R"({"c":[1]})");
  EXPECT_EQ(FindJsonMember(text, "c"), "12.5");
  EXPECT_EQ(FindJsonMember(text, "d"), "\"x\"");
  EXPECT_EQ(FindJsonMember(text, "e"), "");
}

}  // namespace
}  // namespace pintle::model
