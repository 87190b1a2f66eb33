#include "server/replica/codec/command_codec.h"

#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "kv/errors.h"
#include "kv/request_parser.h"
#include "server/replica/codec/auth_codec.h"

namespace pintle::server::replica {
namespace {

// A wire enum is an int32 of the client's choice.
template <typename Enum>
Enum ToEnum(int number, int last) {
  return static_cast<Enum>(number >= 0 && number <= last ? number : 0xff);
}

absl::Status ErrInvalidEntry(const std::string& type) {
  return absl::InvalidArgumentError(absl::StrCat("log entry is not a valid ", type, " message"));
}

template <typename Request, typename Proto>
absl::StatusOr<kv::Command> ParseInPlace(std::string_view body) {
  absl::StatusOr<kv::Command> command(absl::in_place, std::in_place_type<Request>);
  if (!kv::ParseRequest(body, std::get<Request>(*command)))
    command = ErrInvalidEntry(std::string(Proto().GetTypeName()));
  return command;
}

absl::StatusOr<kv::Command> DecodePut(std::string_view body) {
  absl::StatusOr<kv::Command> command =
      ParseInPlace<kv::PutRequest, etcdserverpb::PutRequest>(body);
  const auto* const put = command.ok() ? &std::get<kv::PutRequest>(*command) : nullptr;
  if (put != nullptr && put->ignore_value && put->key.empty()) {
    const std::string text(put->value);
    if (text.starts_with(std::string(kv::ErrNoSpace().message())))
      command = absl::ResourceExhaustedError(text);
  }
  return command;
}

template <typename Proto>
absl::StatusOr<kv::Command> Decode(std::string_view body) {
  Proto message;
  if (!message.ParseFromArray(body.data(), static_cast<int>(body.size())))
    return ErrInvalidEntry(std::string(message.GetTypeName()));
  return kv::Command(ToKv(message));
}

}  // namespace

kv::CompactRequest ToKv(const etcdserverpb::CompactionRequest& request) {
  return {.revision = request.revision()};
}

kv::LeaseGrantRequest ToKv(const etcdserverpb::LeaseGrantRequest& request) {
  return {.id = kv::LeaseId(request.id()), .ttl_seconds = request.ttl()};
}

kv::LeaseRevokeRequest ToKv(const etcdserverpb::LeaseRevokeRequest& request) {
  return {.id = kv::LeaseId(request.id())};
}

kv::LeaseCheckpointRequest ToKv(const etcdserverpb::LeaseCheckpointRequest& request) {
  kv::LeaseCheckpointRequest checkpoint;
  for (const auto& item : request.checkpoints()) {
    checkpoint.items.push_back({kv::LeaseId(item.id()), item.remaining_ttl(), item.ttl()});
  }
  return checkpoint;
}

kv::AlarmRequest ToKv(const etcdserverpb::AlarmRequest& request) {
  using Proto = etcdserverpb::AlarmRequest;
  return {.action = ToEnum<kv::AlarmRequest::Action>(request.action(), Proto::AlarmAction_MAX),
          .alarm = {.member_id = request.memberid(),
                    .type = ToEnum<kv::AlarmType>(request.alarm(), etcdserverpb::AlarmType_MAX),
                    .automatic = request.automatic()}};
}

absl::StatusOr<kv::Command> DecodeCommand(RequestKind kind, std::string_view body) {
  switch (kind) {
    case RequestKind::kPut:
      return DecodePut(body);
    case RequestKind::kDeleteRange:
      return ParseInPlace<kv::DeleteRangeRequest, etcdserverpb::DeleteRangeRequest>(body);
    case RequestKind::kTxn:
      return ParseInPlace<kv::TxnRequest, etcdserverpb::TxnRequest>(body);
    case RequestKind::kCompaction:
      return Decode<etcdserverpb::CompactionRequest>(body);
    case RequestKind::kLeaseGrant:
      return Decode<etcdserverpb::LeaseGrantRequest>(body);
    case RequestKind::kLeaseRevoke:
      return Decode<etcdserverpb::LeaseRevokeRequest>(body);
    case RequestKind::kLeaseCheckpoint:
      return Decode<etcdserverpb::LeaseCheckpointRequest>(body);
    case RequestKind::kAlarm:
      return Decode<etcdserverpb::AlarmRequest>(body);
    default:
      break;
  }
  if (auto auth = DecodeAuthRequest(kind, body)) {
    if (!auth->ok()) return auth->status();
    return kv::Command(**std::move(auth));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("request kind ", static_cast<int>(kind), " is not a store command"));
}

// No key is empty, so release 1.3.0 and etcd fail this put with "key not found".
std::string EncodeRejection(const absl::Status& no_space) {
  etcdserverpb::PutRequest put;
  put.set_ignore_value(true);
  put.set_value(std::string(no_space.message()));
  return put.SerializeAsString();
}

bool IsPhysicalCompaction(std::string_view body) {
  etcdserverpb::CompactionRequest request;
  return request.ParseFromArray(body.data(), static_cast<int>(body.size())) && request.physical();
}

}  // namespace pintle::server::replica
