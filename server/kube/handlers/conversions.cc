#include "server/kube/handlers/conversions.h"

#include <algorithm>
#include <utility>

#include "server/kube/handlers/call.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/random.h"
#include "server/kube/meta/text.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

constexpr absl::Duration kConversionTimeout = absl::Seconds(30);

constexpr int kMostRounds = 10;

thread_local Conversions* lent = nullptr;

// A webhook has no say in what an object is, but for labels and annotations.
bool KeepIdentity(const Json& before, Json& after) {
  if (StringAt(after, {"kind"}) != StringAt(before, {"kind"}) ||
      !At(after, {"metadata"}).is_object())
    return false;
  Json metadata = before["metadata"];
  for (const char* name : {"labels", "annotations"}) {
    const Json& turned = At(after, {"metadata", name});
    if (turned.is_null()) {
      metadata.erase(name);
    } else {
      metadata[name] = turned;
    }
  }
  after["metadata"] = std::move(metadata);
  return true;
}

// What the outcome depends on: each plan of a create makes another uid, and a name.
std::string TextToConvert(const Json& object) {
  const Json& metadata = object["metadata"];
  Json counted = object;
  counted["metadata"] = Json::object();
  for (const char* name : {"labels", "annotations", "name", "namespace"}) {
    const bool is_made = std::string_view(name) == "name" && metadata.contains("generateName");
    if (!is_made && metadata.contains(name)) counted["metadata"][name] = metadata[name];
  }
  return Dump(counted);
}

StatusError ConversionFailed(const Json& object, std::string_view why) {
  const std::string version = StringAt(object, {"apiVersion"});
  return InternalError(StrCat("conversion webhook for ", version,
                              ", Kind=", StringAt(object, {"kind"}), " failed: ", why));
}

}  // namespace

Conversions::Use::Use(Conversions& conversions) : before_(std::exchange(lent, &conversions)) {}
Conversions::Use::~Use() { lent = before_; }

void Conversions::Turn(const std::shared_ptr<const Json>& client, Json& object,
                       const std::string& api_version) {
  if (lent == nullptr || StringAt(object, {"apiVersion"}) == api_version) return;
  std::string name = StrCat(api_version, " ", TextToConvert(object));
  const auto [known, is_new] = lent->known_.emplace(name, nullptr);
  if (!known->second.is_null()) {
    Json turned = known->second;
    KeepIdentity(object, turned);
    object = std::move(turned);
  } else if (is_new) {
    std::vector<Question>& missing = lent->missing_;
    auto same = std::find_if(missing.begin(), missing.end(), [&](const Question& each) {
      return each.client == client && each.api_version == api_version;
    });
    if (same == missing.end()) same = missing.insert(missing.end(), {client, api_version});
    same->names.push_back(std::move(name));
    same->objects.push_back(object);
  }
}

Result<Done> Conversions::Take(const Question& question, const std::string& uid,
                               const Json& answer) {
  const Json& response = At(answer, {"response"});
  const Json& converted = At(response, {"convertedObjects"});
  const Json& first = question.objects.front();
  if (StringAt(response, {"result", "status"}) != "Success")
    return ConversionFailed(first, StringAt(response, {"result", "message"}));
  if (StringAt(response, {"uid"}) != uid)
    return ConversionFailed(first, StrCat("expected response.uid=", Quoted(uid)));
  if (!converted.is_array() || converted.size() != question.objects.size())
    return ConversionFailed(first, StrCat("expected ", question.objects.size(),
                                          " converted objects, got ", converted.size()));
  for (size_t i = 0; i < converted.size(); ++i) {
    Json object = converted[i];
    if (StringAt(object, {"apiVersion"}) != question.api_version ||
        !KeepIdentity(question.objects[i], object))
      return ConversionFailed(first, StrCat("invalid converted object at index ", i));
    known_[question.names[i]] = std::move(object);
  }
  return Done{};
}

void Conversions::Fetch(const std::shared_ptr<Conversions>& self, const CallPtr& call,
                        absl::AnyInvocable<void(Result<Done>)> next) {
  struct Round {
    std::vector<Question> questions;
    size_t left = 1;
    Result<Done> outcome = Done{};
    absl::AnyInvocable<void(Result<Done>)> next;
  };
  if (self->complete()) return next(Done{});
  if (++self->rounds_ > kMostRounds)
    return next(ConversionFailed(self->missing_.front().objects.front(),
                                 "what it converts has to be converted again and again"));
  auto round = std::make_shared<Round>();
  round->questions = std::exchange(self->missing_, {});
  round->next = std::move(next);
  const auto answered = [round](Result<Done> taken) {
    if (!taken.ok()) round->outcome = std::move(taken);
    if (--round->left == 0) round->next(std::move(round->outcome));
  };
  for (const Question& question : round->questions) {
    ++round->left;
    const std::string uid = RandomUid();
    const Json review = {{"kind", "ConversionReview"},
                         {"apiVersion", "apiextensions.k8s.io/v1"},
                         {"request",
                          {{"uid", uid},
                           {"desiredAPIVersion", question.api_version},
                           {"objects", question.objects}}}};
    call->face.callees.Ask(
        Callee::Of(*question.client), kConversionTimeout, review, *call->face.member.view(),
        call->reply.exchange->executor(),
        [self, round, answered, &question, uid](const absl::StatusOr<Json>& answer) {
          answered(answer.ok() ? self->Take(question, uid, *answer)
                               : ConversionFailed(question.objects.front(),
                                                  std::string(answer.status().message())));
        });
  }
  answered(Done{});
}

void ConvertFirst(const CallPtr& call, const std::vector<kv::EncodedKeyValue>& pairs,
                  absl::AnyInvocable<void(Result<Converted>)> next) {
  auto converted = std::make_shared<Conversions>();
  if (call->resource().converter == nullptr) return next(std::move(converted));
  const Conversions::Use use(*converted);
  for (const kv::EncodedKeyValue& encoded : pairs) {
    kv::KeyValueView pair;
    if (encoded != nullptr && kv::ParseKeyValue(*encoded, pair))
      (void)DecodeStored(call->resource(), pair);
  }
  Conversions::Fetch(converted, call,
                     [converted, next = std::move(next)](Result<Done> fetched) mutable {
                       if (!fetched.ok()) return next(std::move(fetched).error());
                       next(std::move(converted));
                     });
}

}  // namespace pintle::server::kube
