#include "object/model/cel/library/authorizer.h"

#include <utility>

#include "object/model/cel/library/overload.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

constexpr uint64_t kCheckCost = 350'000;
constexpr size_t kMaxQuestionPartBytes = 64 << 10;

constexpr char kAuthorizerName[] = "kubernetes.authorization.Authorizer";
constexpr char kPathCheckName[] = "kubernetes.authorization.PathCheck";
constexpr char kGroupCheckName[] = "kubernetes.authorization.GroupCheck";
constexpr char kResourceCheckName[] = "kubernetes.authorization.ResourceCheck";

// A question that is being put together. Its type says what may be added next.
template <const char* Name>
struct Draft {
  static constexpr std::string_view kTypeName = Name;
  const DecideAccess* decide;
  AccessQuestion question;
  bool operator==(const Draft&) const = default;
};

struct DecisionValue : AccessDecision {
  static constexpr std::string_view kTypeName = "kubernetes.authorization.Decision";
};

// Sets one part of the question for each argument.
template <const char* From, const char* To, std::string AccessQuestion::*... Parts>
Value Extend(const Call& call) {
  const auto& draft = call[0].opaque<Draft<From>>();
  AccessQuestion question = draft.question;
  size_t argument = 0;
  for (const auto part : {Parts...}) {
    const std::string_view text = call[++argument].text();
    if (text.size() > kMaxQuestionPartBytes) return Value::Error("argument is too long");
    const bool is_required = part == &AccessQuestion::path || part == &AccessQuestion::resource ||
                             part == &AccessQuestion::account_name ||
                             part == &AccessQuestion::account_namespace;
    if (is_required && Trim(text).empty()) return Value::Error("argument must not be empty");
    question.*part = text;
  }
  const auto& [account_namespace, account_name, verb, path, group, resource, subresource,
               name_space, name, fields, labels] = question;
  call.budget.Allocate(sizeof question + StrCat(account_namespace, account_name, verb, path, group,
                                                resource, subresource, name_space, name, fields,
                                                labels)
                                             .size());
  return Value::Opaque(Draft<To>{draft.decide, std::move(question)});
}

template <std::string AccessQuestion::*Part>
constexpr auto kNarrow = Extend<kResourceCheckName, kResourceCheckName, Part>;

template <const char* From>
Value CheckAccess(const Call& call) {
  const auto& draft = call[0].opaque<Draft<From>>();
  if (Trim(call[1].text()).empty()) return Value::Error("must specify a verb");
  AccessQuestion question = draft.question;
  question.verb = call[1].text();
  return Value::Opaque(DecisionValue{(*draft.decide)(question)});
}

const AccessDecision& DecisionOf(const Call& call) { return call[0].opaque<DecisionValue>(); }

Estimate Authorizes(Extents /*arguments*/) { return {kCheckCost}; }

Estimate ParsesSelector(Extents arguments) {
  const uint64_t length = arguments[1].size.max;
  return {SaturatingAdd(kListCost + ScanCost(length),
                        SaturatingMultiply(length, (kListCost + kMessageCost) / 2))};
}

}  // namespace

const TypePtr& AuthorizerType() {
  static const TypePtr& type = *new TypePtr(OpaqueNamed(kAuthorizerName));
  return type;
}

Value AuthorizerValue(const DecideAccess& decide) {
  return Value::Opaque(Draft<kAuthorizerName>{&decide, {}});
}

const TypePtr& ResourceCheckType() {
  static const TypePtr& type = *new TypePtr(OpaqueNamed(kResourceCheckName));
  return type;
}

Value ResourceCheckValue(const DecideAccess& decide, AccessQuestion question) {
  return Value::Opaque(Draft<kResourceCheckName>{&decide, std::move(question)});
}

Library AuthorizerLibrary() {
  using Question = AccessQuestion;
  constexpr std::string_view kNarrows =
      "kubernetes.authorization.ResourceCheck.(string) kubernetes.authorization.ResourceCheck";
  return {
      {"serviceAccount", "T.(string, string) T",
       Extend<kAuthorizerName, kAuthorizerName, &Question::account_namespace,
              &Question::account_name>,
       nullptr, kAuthorizerName},
      {"path", "T.(string) kubernetes.authorization.PathCheck",
       Extend<kAuthorizerName, kPathCheckName, &Question::path>, nullptr, kAuthorizerName},
      {"group", "T.(string) kubernetes.authorization.GroupCheck",
       Extend<kAuthorizerName, kGroupCheckName, &Question::group>, nullptr, kAuthorizerName},
      {"resource", "T.(string) kubernetes.authorization.ResourceCheck",
       Extend<kGroupCheckName, kResourceCheckName, &Question::resource>, nullptr, kGroupCheckName},
      {"subresource", kNarrows, kNarrow<&Question::subresource>},
      {"namespace", kNarrows, kNarrow<&Question::name_space>},
      {"name", kNarrows, kNarrow<&Question::name>},
      {"fieldSelector", kNarrows, kNarrow<&Question::field_selector>, ParsesSelector},
      {"labelSelector", kNarrows, kNarrow<&Question::label_selector>, ParsesSelector},
      {"check", "T.(string) kubernetes.authorization.Decision", CheckAccess<kPathCheckName>,
       Authorizes, kPathCheckName},
      {"check", "T.(string) kubernetes.authorization.Decision", CheckAccess<kResourceCheckName>,
       Authorizes, kResourceCheckName},
      {"allowed", "kubernetes.authorization.Decision.() bool",
       [](const Call& call) { return Value::Bool(DecisionOf(call).allowed); }},
      {"reason", "kubernetes.authorization.Decision.() string",
       [](const Call& call) { return call.NewString(DecisionOf(call).reason); }},
      {"errored", "kubernetes.authorization.Decision.() bool",
       [](const Call& call) { return Value::Bool(!DecisionOf(call).error.empty()); }},
      {"error", "kubernetes.authorization.Decision.() string",
       [](const Call& call) { return call.NewString(DecisionOf(call).error); }}};
}

}  // namespace pintle::model::cel
