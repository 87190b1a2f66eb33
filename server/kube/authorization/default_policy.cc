#include "server/kube/authorization/default_policy.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/authorization/policy_rule.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kPolicyGroup = "rbac.authorization.k8s.io";

std::vector<std::string> WordsOf(std::string_view line) {
  std::vector<std::string> words;
  for (const std::string_view word : Split(line, ' ')) {
    if (!word.empty()) words.emplace_back(word);
  }
  return words;
}

// "read,create" → create, get, list, watch: sorted, as upstream has them.
std::vector<std::string> ListFromText(std::string_view text) {
  std::vector<std::string> list;
  const auto add = [&](std::initializer_list<const char*> more) {
    list.insert(list.end(), more.begin(), more.end());
  };
  for (const std::string_view each : Split(text, ',')) {
    if (each == "read") {
      add({"get", "list", "watch"});
    } else if (each == "write") {
      add({"create", "delete", "deletecollection", "patch", "update"});
    } else {
      list.emplace_back(each == "core" ? "" : each);
    }
  }
  std::sort(list.begin(), list.end());
  return list;
}

PolicyRule RuleOf(const std::vector<std::string>& words) {
  if (words[0] == "events") return RuleOf({"create,patch,update", "core,events.k8s.io", words[0]});
  if (words.size() == 2) return {.verbs = ListFromText(words[0]), .paths = ListFromText(words[1])};
  PolicyRule rule{.verbs = ListFromText(words[0]),
                  .groups = ListFromText(words[1]),
                  .resources = ListFromText(words[2])};
  if (words.size() > 3) rule.names = ListFromText(words[3]);
  return rule;
}

Json SubjectsOf(std::string_view text) {
  Json subjects = Json::array();
  for (const std::string_view each : Split(text, ',')) {
    const size_t colon = each.find(':');
    const std::string_view kind = each.substr(0, colon);
    const std::string name(each.substr(colon + 1));
    if (kind == "account") {
      subjects.push_back(
          {{"kind", "ServiceAccount"}, {"name", name}, {"namespace", "kube-system"}});
    } else {
      subjects.push_back({{"kind", kind == "user" ? "User" : "Group"}, {"name", name}});
    }
  }
  return subjects;
}

std::string AggregationLabel(const std::string& role) {
  return StrCat(kPolicyGroup, "/aggregate-to-", role);
}

class PolicyReader {
 public:
  std::vector<PolicyObject> Read(std::string_view text) {
    std::string line;
    for (const std::string_view piece : Split(text, '\n')) {
      if (piece.empty() || piece[0] == '#') continue;
      line += line.empty() ? piece : Trim(piece);
      if (!line.ends_with(',')) Take(std::exchange(line, {}));
    }
    for (PolicyObject& each : objects_) each.row->set_defaults(each.object);
    return std::move(objects_);
  }

 private:
  void Take(const std::string& line) {
    const std::vector<std::string> words = WordsOf(line);
    if (line[0] != ' ') return BeginRole(words);
    if (words[0] == "to") return Bind(words[1], words.size() > 3 ? words[3] : role_);
    objects_[role_at_].object["rules"].push_back(ToJson(RuleOf(words)));
  }

  void BeginRole(const std::vector<std::string>& words) {
    const bool is_controller = words[0] == "controller";
    role_ = is_controller ? StrCat("system:controller:", words[1]) : words[0];
    const size_t slash = role_.find('/');
    name_space_ = slash == std::string::npos ? "" : role_.substr(0, slash);
    if (slash != std::string::npos) role_.erase(0, slash + 1);
    role_at_ = objects_.size();
    Json& role = Add(name_space_.empty() ? "clusterroles" : "roles", role_);
    for (size_t i = 1; i + 1 < words.size(); i += 2) {
      const std::string label = AggregationLabel(words[i + 1]);
      if (words[i] == "joins") role["metadata"]["labels"][label] = "true";
      if (words[i] == "gathers")
        role["aggregationRule"]["clusterRoleSelectors"].push_back(
            {{"matchLabels", {{label, "true"}}}});
    }
    if (is_controller) Bind(StrCat("account:", words[1]), role_);
  }

  void Bind(std::string_view subjects, const std::string& name) {
    const bool of_cluster = name_space_.empty();
    Json& binding = Add(of_cluster ? "clusterrolebindings" : "rolebindings", name);
    binding["roleRef"] = {
        {"apiGroup", kPolicyGroup}, {"kind", of_cluster ? "ClusterRole" : "Role"}, {"name", role_}};
    if (subjects != "nobody") binding["subjects"] = SubjectsOf(subjects);
  }

  Json& Add(const char* plural, const std::string& name) {
    const Resource* row = FindResource(kPolicyGroup, "v1", plural);
    Json metadata = {{"name", name},
                     {"labels", {{"kubernetes.io/bootstrapping", "rbac-defaults"}}},
                     {"annotations", {{"rbac.authorization.kubernetes.io/autoupdate", "true"}}}};
    if (!name_space_.empty()) metadata["namespace"] = name_space_;
    objects_.push_back({row,
                        name_space_,
                        {{"kind", row->kind},
                         {"apiVersion", row->group_version()},
                         {"metadata", std::move(metadata)}}});
    return objects_.back().object;
  }

  std::vector<PolicyObject> objects_;
  size_t role_at_ = 0;  // the role that is being read
  std::string role_, name_space_;
};

}  // namespace

const std::vector<PolicyObject>& DefaultPolicy() {
  static const std::vector<PolicyObject>& policy =
      *new std::vector<PolicyObject>(PolicyReader().Read(kDefaultPolicyText));
  return policy;
}

bool IsPublicInfo(std::string_view path) {
  static const std::vector<std::string>& paths = *new std::vector<std::string>([] {
    const auto role = std::ranges::find_if(DefaultPolicy(), [](const PolicyObject& each) {
      return StringAt(each.object, {"metadata", "name"}) == "system:public-info-viewer" &&
             each.object.contains("rules");
    });
    PINTLE_CHECK(role != DefaultPolicy().end(), "the default policy lacks the role");
    return StringsOf(At(At(role->object, {"rules"})[0], {"nonResourceURLs"}));
  }());
  return std::ranges::count(paths, path) > 0;
}

}  // namespace pintle::server::kube
