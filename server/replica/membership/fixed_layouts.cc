#include "server/replica/membership/fixed_layouts.h"

#include <string_view>
#include <vector>

#include "base/byte_codec.h"
#include "proto/pintle/state.pb.h"
#include "server/replica/membership/member_codec.h"

namespace pintle::server::replica {
namespace {

void PutText(std::string& out, std::string_view text) {
  base::AppendFixed32(out, static_cast<uint32_t>(text.size()));
  out += text;
}

void PutTexts(std::string& out, const std::vector<std::string>& texts) {
  base::AppendFixed32(out, static_cast<uint32_t>(texts.size()));
  for (const std::string& text : texts) PutText(out, text);
}

void PutMember(std::string& out, const ClusterMember& member) {
  base::AppendFixed64(out, member.id);
  out.push_back(static_cast<char>((member.is_learner ? kFixedLearnerFlag : 0) |
                                  (member.promotes_itself ? kFixedPromotesItselfFlag : 0)));
  base::AppendFixed64(out, member.replaces);
  base::AppendFixed64(out, member.data_dir.high);
  base::AppendFixed64(out, member.data_dir.low);
  base::AppendFixed32(out, member.feature_level);
  PutText(out, member.name);
  PutTexts(out, member.peer_urls);
  PutTexts(out, member.client_urls);
}

void PutChange(std::string& out, const MemberChange& change) {
  out.push_back(static_cast<char>(change.kind));
  base::AppendFixed64(out, change.id);
  out.push_back(change.learner ? '\1' : '\0');
  base::AppendFixed64(out, change.replaces);
  PutTexts(out, change.peer_urls);
}

}  // namespace

std::string EncodeFixedMemberList(const MemberList& list) {
  std::string out(1, kFixedListFormat);
  base::AppendFixed32(out, list.feature_level);
  base::AppendFixed32(out, static_cast<uint32_t>(list.members.size()));
  for (const ClusterMember& member : list.members) PutMember(out, member);
  base::AppendFixed32(out, static_cast<uint32_t>(list.removed.size()));
  for (const uint64_t id : list.removed) base::AppendFixed64(out, id);
  if (!list.pending) return out;
  base::AppendFixed64(out, list.pending->request_id);
  PutChange(out, list.pending->change);
  return out;
}

std::string EncodeFixedTimeline(const Timeline& timeline) {
  pintlepb::Timeline message;
  ToProto(timeline, message);
  message.clear_dropped();
  if (!timeline.dropped.empty())
    message.set_dropped_fixed_layout(EncodeFixedMemberList({.members = timeline.dropped}));
  return message.SerializeAsString();
}

}  // namespace pintle::server::replica
