#include "tests/unit/server/undo/models.h"

#include <algorithm>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "object/dotted_path.h"
#include "object/text.h"
#include "tests/unit/server/undo/fake_cluster.h"

namespace pintle::server::undo {
namespace {

using Paths = std::vector<std::string>;
using Fields = std::map<std::string, std::string>;
using State = std::map<std::string, Fields>;  // by path

std::string TextOfFields(const Fields& fields) {
  std::string text;
  for (const auto& [name, value] : fields) StrAppend(&text, name, "=", value, " ");
  return text;
}

class Model {
 protected:
  explicit Model(int seed) : seed_(seed), random_(static_cast<unsigned>(seed)) {}

  int Below(size_t bound) { return static_cast<int>(random_() % bound); }
  std::string OneOf(const Paths& choices) {
    return choices.empty() ? "" : choices[Below(choices.size())];
  }
  UndoResult Undo(const std::string& words) {
    UndoResult result = cluster_.Undo(words);
    StrAppend(&log_, "undo ", words, "\n", result.text, "\n");
    return result;
  }
  // It may only fail because others have left it nothing to reverse.
  void UndoToTheEnd(const std::string& words) {
    const UndoResult result = Undo(words);
    Expect(result.status.ok() || result.status.message() == "nothing is reversed" ||
               result.status.message() == "found no deletion or edit that matches",
           "the undo fails");
  }

  void Expect(bool holds, const std::string& violation) {
    if (!holds) StrAppend(&violations_, violation, "\n");
  }
  void ExpectState(const State& found, const State& expected) {
    for (const auto& [path, fields] : found)
      Expect(expected.contains(path), path + " should not exist");
    for (const auto& [path, fields] : expected) {
      if (!found.contains(path)) {
        Expect(false, path + " is missing");
      } else if (found.at(path) != fields) {
        Expect(false, StrCat(path, " has ", TextOfFields(found.at(path)), "instead of ",
                             TextOfFields(fields)));
      }
    }
  }
  std::string Violations() const { return violations_.empty() ? "" : violations_ + log_; }

  const int seed_;
  std::mt19937 random_;
  FakeCluster cluster_;
  std::string log_;
  std::string violations_;
};

class TwoUsersModel : Model {
 public:
  explicit TwoUsersModel(int seed) : Model(seed), overwrites_(seed % 2 == 0) {}

  std::string Run() {
    containers_ = {cluster_.Define("App")};
    for (int i = 1 + Below(2); i >= 0; --i) Build(StrCat("n", i));
    expected_ = Read();
    const std::string since = StrCat("--since=", cluster_.revision() + 1);
    for (int step = 0; step < 16; ++step) Step(step);
    // The undo begins while the controllers are still at work.
    cluster_.controllers_lag = seed_ % 5 == 0;
    DeleteAsAlice();
    CheckHistory(since);
    cluster_.api.before_write = [this](const ObjectReference&) {
      if (Below(3) == 0) cluster_.api.RunController();
      return absl::OkStatus();
    };
    const std::string words = StrCat("--by=alice ", since, overwrites_ ? " --overwrite" : "");
    if (seed_ % 3 == 0) Undo(words + " --exclude=deployments,rolebindings");
    if (seed_ % 3 == 1) {
      cluster_.interrupt_at = cluster_.revision() + Below(20);
      Undo(words);
      cluster_.interrupt_at = INT64_MAX;
    }
    UndoToTheEnd(words);
    cluster_.Settle();
    ExpectState(Read(), expected_);
    Expect(Undo(words).writes == 0, "a repeated undo writes");
    return Violations();
  }

 private:
  void Build(const std::string& name_space) {
    const auto add = [this](Paths& role, const std::string& path, const std::string& owner = "") {
      cluster_.Create(path, "{}", owner);
      role.push_back(path);
      return path;
    };
    add(containers_, "Namespace/" + name_space);
    releases_.push_back(cluster_.Install(name_space));
    Paths parents = {add(owners_, name_space + "/App/app"),
                     add(owners_, "ClusterRole/" + name_space)};
    for (const char* kind : {"ConfigMap", "Secret", "Service", "Deployment"})
      parents.push_back(add(owned_, StrCat(name_space, "/", kind, "/web"), OneOf(parents)));
    for (const char* kind : {"ConfigMap", "Secret", "RoleBinding"})
      add(leaves_, StrCat(name_space, "/", kind, "/leaf"));
  }

  // Owners are given by their paths, so that a reference to an old UID differs.
  State Read() {
    std::map<std::string, nlohmann::json> objects;
    Fields path_of_uid;
    std::vector<Paths> roles = releases_;
    roles.insert(roles.end(), {containers_, owners_, owned_, leaves_});
    for (const Paths& role : roles) {
      for (const std::string& path : Existing(role))
        path_of_uid[std::string(Str(objects[path] = cluster_.Get(path), "metadata.uid"))] = path;
    }
    State state;
    for (const auto& [path, object] : objects) {
      Fields& fields = state[path];
      for (const auto& label : At(object, "metadata.labels").items())
        fields[label.key()] = Str(label.value(), "");
      for (const char* field :
           {"metadata.annotations", "metadata.finalizers", "metadata.deletionTimestamp"}) {
        if (!At(object, field).is_null()) fields[field] = At(object, field).dump();
      }
      for (const nlohmann::json& owner : Array(object, "metadata.ownerReferences"))
        fields["owners"] += path_of_uid[std::string(Str(owner, "uid"))] + " ";
    }
    return state;
  }

  Paths Existing(Paths paths, const Paths& more = {}) const {
    paths.insert(paths.end(), more.begin(), more.end());
    std::erase_if(paths, [this](const std::string& path) {
      return !cluster_.store.values().contains(StorageKeyOf(ReferenceOfPath(path)));
    });
    return paths;
  }

  void Step(int step) {
    const std::string user = step == 0 || Below(2) == 0 ? "alice" : "bob";
    const std::string labels =
        StrCat(R"({"metadata": {"labels": {")", user, R"(": ")", step, R"("}}})");
    cluster_.As(user);
    if (step > 0 && Below(100) < 45) {
      const std::string path = OneOf(Existing(leaves_, owners_));
      if (path.empty()) return;
      StrAppend(&log_, user, " edits ", path, "\n");
      cluster_.Patch(path, labels);
      if (user == "bob" || !overwrites_) expected_[path][user] = StrCat(step);
    } else if (user == "alice") {
      DeleteAsAlice();
    } else if (const std::string path = OneOf(leaves_); cluster_.Has(path)) {
      StrAppend(&log_, "bob deletes ", path, "\n");
      cluster_.Delete(path);
      expected_.erase(path);
    } else if (cluster_.Has("Namespace/" + ReferenceOfPath(path).name_space)) {
      StrAppend(&log_, "bob creates ", path, "\n");
      cluster_.Create(path, labels);
      expected_[path] = {{"bob", StrCat(step)}};
    }
  }

  void DeleteAsAlice() {
    cluster_.As("alice");
    const std::string way =
        OneOf({"container", "release", "leaf", "leaf", "Background", "Foreground", "Orphan"});
    if (way == "release") {
      const Paths& release = releases_[Below(releases_.size())];
      if (Existing(release) != release) return;
      StrAppend(&log_, "alice uninstalls ", release.back(), "\n");
      return cluster_.Uninstall(release);
    }
    const bool is_policy = way != "container" && way != "leaf";
    const std::string path = OneOf(is_policy ? Existing(owners_, owned_)
                                             : Existing(way == "leaf" ? leaves_ : containers_));
    if (path.empty()) return;
    StrAppend(&log_, "alice deletes ", path, " ", way, "\n");
    cluster_.Delete(path, is_policy ? way : "Background");
  }

  // Everything that controllers did follows from one of Alice's deletions.
  void CheckHistory(const std::string& since) {
    for (const HistoryRow& row : cluster_.History("--unfold --limit=1000 " + since).rows) {
      const bool follows_alice = row.cause != nullptr && row.cause->author.name() == "alice";
      Expect(follows_alice == (row.change.author.role() == AuthorRole::kComponent),
             "history has the wrong cause for " + row.change.key);
    }
  }

  const bool overwrites_;
  Paths containers_;
  Paths owners_;
  Paths owned_;
  Paths leaves_;
  std::vector<Paths> releases_;
  State expected_;
};

// Objects are sets of independent fields. The model knows which command has changed which.
class CommandsModel : Model {
 public:
  explicit CommandsModel(int seed) : Model(seed) {}

  std::string Run() {
    cluster_.Create("Namespace/shop");
    for (int i = 0; i < 6; ++i)
      Create("setup",
             StrCat("shop/", Paths{"Deployment", "ConfigMap", "RoleBinding"}[i % 3], "/old", i));
    changes_.clear();
    const int64_t first = cluster_.revision() + 1;
    const Paths commands = {"alice#0", "alice#1", "bob#0", "bob#1"};
    for (int step = 0; step < 30; ++step) {
      cluster_.store.now += absl::Seconds(std::vector{0, 0, 30, -3}[Below(4)]);  // a wrong clock
      Step(OneOf(commands));
    }
    ExpectState(Read(), state_);
    const std::string command = std::ranges::find_if(changes_, [](const Change& each) {
                                  return each.command.find('#') != std::string::npos;
                                })->command;
    const bool is_window = seed_ % 3 == 0;
    const State expected = is_window ? AfterUndo(commands, /*with_access=*/false)
                                     : AfterUndo({command}, /*with_access=*/true);
    const std::string words =
        is_window ? StrCat("-n=shop --overwrite --since=", first, " --until=", cluster_.revision())
                  : "--command=" + As(command);
    for (int run = 0; run < 2; ++run) {
      UndoToTheEnd(words);
      ExpectState(Read(), expected);
    }
    return Violations();
  }

 private:
  // An empty value is an absent field.
  using Edits = std::map<std::string, std::pair<std::string, std::string>>;
  struct Change {
    std::string command;
    std::string path;
    Edits edits{};  // empty: a creation or a deletion
    std::optional<Fields> deleted{};
  };

  static void Assign(Fields& fields, const std::string& field, const std::string& value) {
    fields.erase(field);
    if (!value.empty()) fields[field] = value;
  }

  std::string As(const std::string& command) {
    return cluster_.As(command.substr(0, command.find('#')),
                       command.starts_with("system:") ? "" : command);
  }

  void Create(const std::string& command, const std::string& path) {
    As(command);
    cluster_.Create(path,
                    Contains(path, "Deployment")
                        ? R"({"spec": {"template": {"spec": {"containers": [{"name": "main"}]}}}})"
                        : "{}");
    state_[path] = {};
    changes_.push_back({command, path});
    StrAppend(&log_, command, " creates ", path, "\n");
  }

  void Edit(const std::string& command, const std::string& path, const std::string& field) {
    Fields& fields = state_[path];
    const std::string before = fields.contains(field) ? fields[field] : "";
    Paths values = {"1", "2", ""};
    std::erase(values, before);
    const std::string value = OneOf(values);
    Assign(fields, field, value);
    changes_.push_back({command, path, {{field, {before, value}}}});
    StrAppend(&log_, command, " sets ", path, " ", field, "=", value, "\n");
    As(command);
    if (field == "minReadySeconds")
      return cluster_.Patch(
          path, StrCat(R"({"spec": {"minReadySeconds": )", value.empty() ? "null" : value, "}}"));
    if (!field.starts_with("ENV"))
      return cluster_.Patch(path, StrCat(R"({"metadata": {"labels": {")", field,
                                         "\": ", value.empty() ? "null" : Quoted(value), "}}}"));
    Paths variables;
    for (const auto& [name, text] : fields) {
      if (name.starts_with("ENV"))
        variables.push_back(StrCat(R"({"name": ")", name, R"(", "value": ")", text, "\"}"));
    }
    cluster_.Patch(
        path,
        StrCat(R"({"spec": {"template": {"spec": {"containers": [{"name": "main")",
               variables.empty() ? "" : StrCat(R"(, "env": [)", object::Join(variables, ","), "]"),
               "}]}}}}"));
  }

  void Step(const std::string& command) {
    const std::string path = std::next(state_.begin(), Below(state_.size()))->first;
    const int chance = Below(100);
    if (chance < 10 || state_.size() < 3) {
      Create(command,
             StrCat("shop/", OneOf({"ConfigMap", "RoleBinding"}), "/new", changes_.size()));
    } else if (chance < 25) {
      As(command);
      cluster_.Delete(path);
      changes_.push_back({command, path, {}, state_.extract(path).mapped()});
      StrAppend(&log_, command, " deletes ", path, "\n");
    } else if (!Contains(path, "Deployment")) {
      Edit(command, path, OneOf({"a", "b"}));
    } else if (chance < 40) {
      Edit("system:kube-controller-manager", path, "minReadySeconds");
    } else {
      Edit(command, path, OneOf({"a", "ENV1", "ENV2", "minReadySeconds"}));
    }
  }

  State Read() {
    State state;
    for (const char* kind : {"Deployment", "ConfigMap", "RoleBinding"}) {
      const std::vector<nlohmann::json> objects = cluster_.api.List({"", kind, "shop", ""}).value();
      for (const nlohmann::json& object : objects) {
        Fields& fields = state[StrCat("shop/", kind, "/", Str(object, "metadata.name"))];
        for (const auto& label : At(object, "metadata.labels").items())
          fields[label.key()] = Str(label.value(), "");
        for (const nlohmann::json& container : Array(object, "spec.template.spec.containers")) {
          for (const nlohmann::json& each : Array(container, "env"))
            fields[std::string(Str(each, "name"))] = Str(each, "value");
        }
        if (const int64_t seconds = Int(object, "spec.minReadySeconds"))
          fields["minReadySeconds"] = StrCat(seconds);
      }
    }
    return state;
  }

  // The changes, in which selected edits of an object with no other between them count as one.
  std::vector<Change> Runs(const Paths& selected) const {
    const auto is_selected_edit = [&](const Change& each) {
      return !each.edits.empty() && std::ranges::count(selected, each.command) > 0;
    };
    std::vector<Change> runs;
    for (const Change& change : changes_) {
      const auto last = std::find_if(runs.rbegin(), runs.rend(),
                                     [&](const Change& each) { return each.path == change.path; });
      if (last == runs.rend() || !is_selected_edit(*last) || !is_selected_edit(change)) {
        runs.push_back(change);
        continue;
      }
      const auto& [field, values] = *change.edits.begin();
      last->edits.try_emplace(field, values).first->second.second = values.second;
    }
    return runs;
  }

  // With --overwrite, and with what the commands have created left in place.
  State AfterUndo(const Paths& selected, bool with_access) const {
    State state = state_;
    std::set<std::pair<std::string, std::string>> changed_later;
    const std::vector<Change> runs = Runs(selected);
    for (auto run = runs.rbegin(); run != runs.rend(); ++run) {
      if (Contains(run->path, "RoleBinding") && !with_access) continue;
      const bool is_selected = std::ranges::count(selected, run->command) > 0;
      if (is_selected && run->deleted) state[run->path] = *run->deleted;
      // One command has both created and deleted it.
      if (is_selected && with_access && !run->deleted && run->edits.empty() &&
          !state_.contains(run->path))
        state.erase(run->path);
      for (const auto& [field, values] : run->edits) {
        if (!is_selected) changed_later.emplace(run->path, field);
        if (state.contains(run->path) && values.first != values.second &&
            !changed_later.contains({run->path, field}))
          Assign(state[run->path], field, values.first);
      }
    }
    return state;
  }

  State state_;
  std::vector<Change> changes_;
};

class KeysModel : Model {
 public:
  explicit KeysModel(int seed) : Model(seed) {}

  std::string Run() {
    for (int i = 0; i < 12; ++i) cluster_.store.Put(Key(), "first");
    const int64_t start = cluster_.revision();
    const Fields before = Read();
    for (int step = 0; step < 20; ++step) {
      cluster_.AsEtcdClient(OneOf({"alice", "bob"}));
      cluster_.store.now += absl::Seconds(Below(4));
      const std::string key = Key();
      if (Below(3) > 0) {
        cluster_.store.Put(key, StrCat(step));
      } else {
        cluster_.DeleteKeys(key.substr(0, key.size() - Below(2)));
      }
    }
    const std::string words =
        "--prefix=/app/ --dry-run" + OneOf({"", " --overwrite", StrCat(" --at=", start),
                                            StrCat(" --overwrite --by=alice --since=", start + 1)});
    const std::string whole = Undo(words).text;
    Expect(Undo(words + " --part=2").text == whole, "the parts change the plan");
    UndoToTheEnd(StrCat("--prefix=/app/ --part=4 --overwrite --delete-created --at=", start));
    ExpectState({{"keys", Read()}}, {{"keys", before}});
    return Violations();
  }

 private:
  std::string Key() {
    const int group = Below(3);
    return StrCat("/app/", group, Below(4));
  }

  Fields Read() const {
    Fields values;
    for (const auto& [key, pair] : cluster_.store.values()) values[key] = pair.value;
    return values;
  }
};

}  // namespace

std::string PlayTwoUsers(int seed) { return TwoUsersModel(seed).Run(); }
std::string PlayCommands(int seed) { return CommandsModel(seed).Run(); }
std::string PlayKeys(int seed) { return KeysModel(seed).Run(); }

}  // namespace pintle::server::undo
