#include <gtest/gtest.h>
#include <unistd.h>

#include <array>

#include "base/address.h"
#include "base/go_duration.h"
#include "base/human_units.h"
#include "base/small_file.h"
#include "base/text_file.h"

namespace pintle::base {
namespace {

TEST(SmallFile, ReadsFilesWithoutASize) {
  std::array<int, 2> ends{};
  ASSERT_EQ(pipe(ends.data()), 0);
  ASSERT_EQ(write(ends[1], "abc", 3), 3);
  close(ends[1]);
  const std::string path = "/dev/fd/" + std::to_string(ends[0]);
  EXPECT_TRUE(CheckReadable(path).ok());
  EXPECT_EQ(ReadSmallFile(path, 3).value_or(""), "abc");
  close(ends[0]);
  EXPECT_TRUE(ReadOrEmpty("/proc/self/status").starts_with("Name:"));
}

TEST(SmallFile, NamesTheFileAndTheCause) {
  EXPECT_EQ(ReadSmallFile("/").status().message(), "read /: is a directory");
  EXPECT_EQ(CheckReadable("/nowhere").message(), "open /nowhere: no such file or directory");
  EXPECT_EQ(ReadSmallFile("/dev/zero", 5).status().message(), "/dev/zero: larger than 5 bytes");
  EXPECT_EQ(ReadOrEmpty("/"), "");
}

TEST(TextFile, DecodesWhatEditorsSave) {
  using std::string_view_literals::operator""sv;
  for (const std::string_view bytes :
       {"é\n😀\n"sv, "\xEF\xBB\xBFé\r\n😀\r"sv, "\xFF\xFE\xE9\0\r\0\n\0\x3D\xD8\0\xDE\n\0"sv,
        "\xFE\xFF\0\xE9\0\r\xD8\x3D\xDE\0\0\n"sv})
    EXPECT_EQ(DecodeText(bytes).value_or("an error"), "é\n😀\n");
  EXPECT_EQ(DecodeText("").value_or("an error"), "");
}

TEST(TextFile, RejectsOtherEncodingsAndBrokenUtf16) {
  using std::string_view_literals::operator""sv;
  for (const std::string_view bytes : {"x\0y\0"sv, "\xFF\xFE\0\0x\0\0\0"sv, "\xFF\xFEx"sv,
                                       "\xFF\xFE\x3D\xD8"sv, "\xFF\xFE\x3D\xD8x\0"sv})
    EXPECT_FALSE(DecodeText(bytes).ok()) << bytes.size();
  EXPECT_TRUE(
      ReadTextFile("/proc/self/cmdline").status().message().find("cmdline: line 1: not text") !=
      std::string::npos);
}

TEST(GoDuration, TakesOnlyWhatGoTakes) {
  EXPECT_EQ(ParseGoDuration("1h30m"), absl::Minutes(90));
  EXPECT_EQ(ParseGoDuration("-1.5s"), absl::Milliseconds(-1500));
  EXPECT_EQ(ParseGoDuration("1ms5\u00b5s5\u03bcs5us1ns"), absl::Nanoseconds(1'015'001));
  EXPECT_EQ(ParseGoDuration("0"), absl::ZeroDuration());
  for (const char* bad : {"", "1", "s", "1d", "inf", "2562048h"})
    EXPECT_EQ(ParseGoDuration(bad), std::nullopt) << bad;
}

TEST(HumanUnits, DaysComeFirst) {
  EXPECT_EQ(ParseDurationWithDays("1.5d30m"), absl::Hours(36) + absl::Minutes(30));
  for (const char* bad : {"7", "d", "1h1d", "1d1", "1d-1h", "1w", "106752d"})
    EXPECT_EQ(ParseDurationWithDays(bad), std::nullopt) << bad;
}

TEST(HumanUnits, SizesNeedAnUnambiguousUnit) {
  EXPECT_EQ(ParseByteSize("8 gb"), 8'000'000'000);
  EXPECT_EQ(ParseByteSize("0.5Ti"), int64_t{1} << 39);
  for (const char* bad : {"", "8", "8G", "8i", "-1GB", "1.2.3GB", "0.1B", "99999999TB"})
    EXPECT_EQ(ParseByteSize(bad), std::nullopt) << bad;
}

TEST(ParseAddress, UnescapesNothing) {
  EXPECT_EQ(ParseAddress("HTTPS://[fe80::1%eth0]:02").value(), (Address{"fe80::1%eth0", 2, true}));
  EXPECT_EQ(ParseAddress("unix:/a b%20").value(), (Address{.host = "/a b%20", .local = true}));
}

TEST(ParseAddress, IsLenientOnlyWhenAsked) {
  constexpr UrlLeniency kAll{.final_slash = true, .loose_host_port = true, .no_port = true};
  for (const char* url :
       {"http://[::1]:80/", "http://::1:80", "http://[::1]:+80", "http://[::1]"}) {
    EXPECT_FALSE(ParseAddress(url).ok()) << url;
    EXPECT_EQ(ParseAddress(url, kAll).value(), (Address{"::1", 80})) << url;
  }
  for (const char* url : {"", "http", "http:/a:1", "unixx://a", "http://", "http://a:65536"})
    EXPECT_FALSE(ParseAddress(url, kAll).ok()) << url;
}

}  // namespace
}  // namespace pintle::base
