// Http2HeaderReader and Http2HeaderWriter, with their caches, against nghttp2's decoder.
#include "net/http2/header_blocks.h"

#include <gtest/gtest.h>
#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace pintle::net {
namespace {

using FieldList = std::vector<std::pair<std::string, std::string>>;

struct ListedHead final : Http2Head {
  void Add(std::string_view name, std::string_view value) override {
    fields.emplace_back(name, value);
  }
  size_t memory_bytes() const override { return 100; }
  std::string_view varying_field() const override { return "grpc-timeout"; }

  FieldList fields;
};

// One connection, with nghttp2 at both ends.
class Nghttp2Ends {
 public:
  Nghttp2Ends() {
    nghttp2_hd_deflate_new(&deflater_, 4096);
    nghttp2_hd_inflate_new(&inflater_);
  }
  ~Nghttp2Ends() {
    nghttp2_hd_deflate_del(deflater_);
    nghttp2_hd_inflate_del(inflater_);
  }
  Nghttp2Ends(const Nghttp2Ends&) = delete;
  Nghttp2Ends& operator=(const Nghttp2Ends&) = delete;

  void ResizeTable(size_t bytes) { nghttp2_hd_deflate_change_table_size(deflater_, bytes); }

  std::string Encode(FieldList fields) {
    std::vector<nghttp2_nv> pairs;
    for (auto& [name, value] : fields)
      pairs.push_back({Raw(name), Raw(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
    std::string block(nghttp2_hd_deflate_bound(deflater_, pairs.data(), pairs.size()), '\0');
    block.resize(static_cast<size_t>(
        nghttp2_hd_deflate_hd(deflater_, Raw(block), block.size(), pairs.data(), pairs.size())));
    return block;
  }

  std::optional<FieldList> Decode(std::string block) {
    FieldList fields;
    for (int flags = 0; (flags & NGHTTP2_HD_INFLATE_FINAL) == 0;) {
      nghttp2_nv pair{};
      flags = 0;
      const ssize_t used =
          nghttp2_hd_inflate_hd2(inflater_, &pair, &flags, Raw(block), block.size(), 1);
      if (used < 0) return std::nullopt;
      if ((flags & NGHTTP2_HD_INFLATE_EMIT) != 0) {
        fields.emplace_back(std::string(pair.name, pair.name + pair.namelen),
                            std::string(pair.value, pair.value + pair.valuelen));
      }
      block.erase(0, static_cast<size_t>(used));
    }
    nghttp2_hd_inflate_end_headers(inflater_);
    return fields;
  }

 private:
  static uint8_t* Raw(std::string& text) { return reinterpret_cast<uint8_t*>(text.data()); }

  nghttp2_hd_deflater* deflater_ = nullptr;
  nghttp2_hd_inflater* inflater_ = nullptr;
};

class HeaderReaderTest : public ::testing::Test {
 protected:
  size_t Below(size_t limit) { return random_() % limit; }

  // Mostly one of a few requests, with a timeout of its own.
  FieldList Request() {
    FieldList fields = {{":method", "POST"},
                        {":path", "/etcdserverpb.KV/Method" + std::to_string(Below(1 + Below(6)))},
                        {"content-type", "application/grpc"},
                        {"grpc-timeout", std::to_string(Below(1'000'000)) + "u"},
                        {"token", Below(8) == 0 ? "other" : "usual"}};
    if (Below(6) != 0) return fields;
    std::string text(Below(Below(10) == 0 ? 5000 : 20),
                     'e');  // short codes, so it is Huffman-coded
    for (size_t i = 0; i < text.size(); i += 7) text[i] = static_cast<char>(random_());
    const auto place = fields.begin() + static_cast<ptrdiff_t>(Below(fields.size()));
    if (Below(3) == 0) {
      fields.erase(place);
    } else if (Below(2) == 0) {
      place->second = text;
    } else {
      fields.insert(place, {Below(2) == 0 ? "grpc-timeout" : "x" + text, "1S"});
    }
    return fields;
  }

  std::optional<FieldList> ReadWhole(Http2HeaderReader& reader, std::string_view block) {
    const auto head = reader.Read(block, [this] {
      ++heads_made_;
      return std::make_shared<ListedHead>();
    });
    if (head == nullptr) return std::nullopt;
    FieldList fields = static_cast<const ListedHead&>(*head).fields;
    if (!reader.varied_value().empty())
      std::ranges::find(fields, "grpc-timeout", &FieldList::value_type::first)->second =
          reader.varied_value();
    return fields;
  }

  std::optional<FieldList> ReadInParts(Http2HeaderReader& reader, std::string_view block) {
    ListedHead head;
    do {
      const std::string_view part = block.substr(0, Below(block.size() + 2));
      block.remove_prefix(part.size());
      if (!reader.ReadPart(part, block.empty(), head)) return std::nullopt;
    } while (!block.empty());
    return head.fields;
  }

  std::mt19937 random_{1};
  int heads_made_ = 0;
};

TEST_F(HeaderReaderTest, AgreesWithNghttp2OnValidAndDamagedBlocks) {
  for (int connection = 0; connection < 400; ++connection) {
    Nghttp2Ends ends;
    Http2HeaderReader reader;
    for (int request = 0; request < 300; ++request) {
      if (Below(60) == 0) ends.ResizeTable(Below(4097));
      std::string block = ends.Encode(Request());
      if (Below(80) == 0) block[Below(block.size())] = static_cast<char>(random_());
      const std::optional<FieldList> expected = ends.Decode(block);
      ASSERT_EQ(Below(10) == 0 ? ReadInParts(reader, block) : ReadWhole(reader, block), expected)
          << "connection " << connection << ", request " << request;
      if (!expected.has_value()) break;
    }
  }
}

TEST_F(HeaderReaderTest, RequestsThatDifferOnlyInTheirTimeoutShareAHead) {
  Nghttp2Ends ends;
  Http2HeaderReader reader;
  for (int i = 0; i < 1000; ++i) {
    const FieldList fields = {{":path", i % 2 == 0 ? "/a/Put" : "/a/Get"},
                              {"user-agent", "test"},
                              {"grpc-timeout", std::to_string(i) + "m"}};
    ASSERT_EQ(ReadWhole(reader, ends.Encode(fields)), fields);
  }
  EXPECT_EQ(heads_made_, 2);
}

TEST(HeaderWriterTest, Nghttp2ReadsWhatItWrites) {
  std::mt19937 random(1);
  Nghttp2Ends ends;
  Http2HeaderWriter writer;
  for (int response = 0; response < 20'000; ++response) {
    if (random() % 200 == 0) writer.LimitTable(static_cast<uint32_t>(random() % 4097));
    FieldList fields = {{":status", random() % 8 == 0 ? "404" : "200"},
                        {"content-type", "type/" + std::to_string(random() % (1 + random() % 9))}};
    if (random() % 8 != 0) fields.emplace_back("date", std::string(random() % 140, 'd'));
    if (random() % 2 != 0) fields.emplace_back("content-length", std::to_string(random()));
    if (random() % 10 == 0) std::ranges::shuffle(fields, random);
    const std::vector<Http2Field> views(fields.begin(), fields.end());
    ASSERT_EQ(ends.Decode(std::string(writer.Write(views))), fields) << response;
  }
}

}  // namespace
}  // namespace pintle::net
