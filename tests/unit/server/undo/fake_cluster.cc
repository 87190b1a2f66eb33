#include "tests/unit/server/undo/fake_cluster.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "base/advice.h"
#include "base/bounded_json.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/apply/key_undo.h"
#include "server/undo/apply/object_planner.h"
#include "server/undo/apply/object_schedule.h"
#include "server/undo/apply/past_objects.h"

namespace pintle::server::undo {
namespace {

class FakeArguments {
 public:
  explicit FakeArguments(std::string_view words) {
    for (const std::string_view word : Split(words, ' ')) {
      const size_t equals = std::min(word.find('='), word.size());
      if (word.starts_with('-')) {
        flags_[word.substr(0, equals)] = word.substr(std::min(equals + 1, word.size()));
      } else {
        flags_["object"] = word;
      }
    }
  }

  bool Has(std::string_view name) const { return flags_.contains(name); }
  std::string Text(std::string_view name) const {
    return Has(name) ? std::string(flags_.at(name)) : "";
  }
  int64_t Number(std::string_view name, int64_t otherwise) const {
    return Has(name) ? std::stoll(Text(name)) : otherwise;
  }
  std::vector<std::string> List(std::string_view name) const {
    std::vector<std::string> items;
    if (!Has(name)) return items;
    for (const std::string_view item : Split(flags_.at(name), ',')) items.emplace_back(item);
    return items;
  }

  ChangeSelection Selection() const {
    ChangeSelection selection{
        .name_space = Text("-n"), .authors = List("--by"), .command = Text("--command")};
    if (Has("--since")) selection.since = archive::When{.revision = Number("--since", 0)};
    if (Has("--until")) selection.until.revision = Number("--until", 0);
    if (Has("--prefix")) selection.targets = {Target::OfKey(Text("--prefix"), /*is_prefix=*/true)};
    for (const std::string& text : List("object"))
      selection.targets.push_back(Target::OfObjects(text, selection.name_space).value());
    return selection;
  }

  UndoRequest Request() const {
    UndoRequest request{.selection = Selection(),
                        .only = List("--only"),
                        .excluded = List("--exclude"),
                        .overwrites = Has("--overwrite") || Has("--command"),
                        .forces = Has("--force-conflicts"),
                        .deletes_created = Has("--delete-created"),
                        .names_cluster = true};
    if (Has("--at")) request.at = archive::When{.revision = Number("--at", 0)};
    return request;
  }

 private:
  std::map<std::string_view, std::string_view> flags_;
};

// What the command collects for its report.
struct FakeReport {
  void AddPlanned(const UndoRow& row, const std::string& label) {
    constexpr std::array kWords = {"create", "finish", "overwrite", "adopt", "delete",
                                   "keep",   "leave",  "fail",      "skip"};
    StrAppend(&text, kWords.at(static_cast<size_t>(row.action)), " ", label, ": ", row.note, "\n");
    for (const auto& [path, note] : row.conflicts) StrAppend(&text, "  ", path, ": ", note, "\n");
  }

  std::string text;
  std::vector<UndoRow> results;
  bool misses_changes = false;
};

absl::Status UndoFakeKeys(FakeCluster& cluster, Past& past, const FakeArguments& arguments,
                          FakeReport& report) {
  KeyPlan plan;
  PINTLE_RETURN_IF_ERROR(PlanKeys(past, arguments.Request(), cluster.store, plan,
                                  static_cast<size_t>(arguments.Number("--part", kKeysPerPart))));
  for (size_t i = 0; i < plan.size(); ++i) report.AddPlanned(plan.RowAt(i), plan.RowAt(i).key);
  report.text += object::Join(plan.warnings, "\n");
  report.misses_changes = plan.misses_changes;
  if (arguments.Has("--dry-run")) return absl::OkStatus();
  for (const bool deletes : {false, true})
    PINTLE_RETURN_IF_ERROR(WriteKeys(plan, deletes, cluster.store, cluster));
  for (size_t i = 0; i < plan.size(); ++i) report.results.push_back(plan.RowAt(i));
  return absl::OkStatus();
}

absl::Status UndoFakeObjects(FakeCluster& cluster, Past& past, const FakeArguments& arguments,
                             FakeReport& report) {
  const UndoRequest request = arguments.Request();
  ObjectPlan plan(request);
  PINTLE_RETURN_IF_ERROR(AddPastObjects(past, ObjectDecoder(), cluster.api, plan).status());
  PINTLE_RETURN_IF_ERROR(PlanObjects(plan, cluster.api));
  for (const PlannedObject& each : plan.objects)
    report.AddPlanned(each, plan.Label(each.outline()));
  report.text += object::Join(plan.warnings, "\n");
  report.misses_changes = plan.misses_changes;
  if (arguments.Has("--dry-run")) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(WriteObjects(plan, {cluster.api, cluster, cluster}, absl::Minutes(2)));
  for (const UndoRow& each : plan.objects) report.results.push_back(each);
  return plan.unreadable;
}

nlohmann::json ParsedForFake(std::string_view text) {
  nlohmann::json json = base::ParseJson(text);
  PINTLE_CHECK(json.is_object(), text);
  return json;
}

}  // namespace

FakeCluster::FakeCluster() {
  As("tests");
  Create("Namespace/kube-system");
}

std::string FakeCluster::As(std::string_view user, std::string_view session) {
  const replica::Author author{.user = user, .session = session};
  store.author = replica::EncodeAuthor(author);
  return replica::CommandIdOf(author);
}

void FakeCluster::AsEtcdClient(std::string_view certificate) {
  store.author = replica::EncodeAuthor(
      {.certificate = certificate, .source = replica::Author::Source::kEtcdApi});
}

void FakeCluster::Settle() {
  while (api.RunController()) continue;
}

void FakeCluster::Create(std::string_view path, std::string_view json, std::string_view owner) {
  const ObjectReference reference = ReferenceOfPath(path);
  nlohmann::json object = ParsedForFake(json);
  object["apiVersion"] = reference.api_version;
  object["kind"] = reference.kind;
  object["metadata"]["name"] = reference.name;
  if (!reference.name_space.empty()) object["metadata"]["namespace"] = reference.name_space;
  if (!owner.empty()) {
    const ObjectReference name = ReferenceOfPath(owner);
    nlohmann::json& added = object["metadata"]["ownerReferences"].emplace_back();
    added["apiVersion"] = name.api_version;
    added["kind"] = name.kind;
    added["name"] = name.name;
    added["uid"] = Field(owner, "metadata.uid");
    added["controller"] = true;
  }
  PINTLE_CHECK(api.Create(object, "tests").ok(), path);
}

void FakeCluster::Patch(std::string_view path, std::string_view json) {
  PINTLE_CHECK(api.MergePatch(ReferenceOfPath(path), ParsedForFake(json)).ok(), path);
  if (!controllers_lag) Settle();
}

void FakeCluster::Delete(std::string_view path, std::string_view policy) {
  PINTLE_CHECK(Has(path), path);
  api.DeleteWith(ReferenceOfPath(path), policy);
  if (!controllers_lag) Settle();
}

void FakeCluster::DeleteKeys(const std::string& prefix) {
  store.DeletePrefix(prefix,
                     "/registry/namespaces/kube-system");  // by which undo knows the cluster
  api.ForgetDeletedKeys();
  if (!controllers_lag) Settle();
}

std::string FakeCluster::Define(std::string_view kind) {
  std::string path = StrCat("CustomResourceDefinition/", Lower(kind), "s.example.com");
  Create(path, StrCat(R"({"spec": {"group": "example.com", "names": {"kind": ")", kind,
                      R"("}, "versions": [{"name": "v1", "served": true, "storage": true}]}})"));
  return path;
}

std::string FakeCluster::BeginDeploying(const std::string& name_space, int revision,
                                        std::string_view status) {
  std::string path = StrCat(name_space, "/Secret/sh.helm.release.v1.web.v", revision);
  Create(path, StrCat(R"({"metadata": {"labels": {"owner": "helm", "name": "web", "status": ")",
                      status, R"("}}})"));
  return path;
}

void FakeCluster::SetHelmStatus(std::string_view record, std::string_view status) {
  Patch(record, StrCat(R"({"metadata": {"labels": {"status": ")", status, R"("}}})"));
}

std::vector<std::string> FakeCluster::Install(const std::string& name_space) {
  const std::string record = BeginDeploying(name_space, 1, "pending-install");
  std::vector<std::string> paths = {
      name_space + "/RoleBinding/web", StrCat("ClusterRoleBinding/", name_space, "-web"),
      StrCat("ClusterRole/", name_space, "-web"), name_space + "/ServiceAccount/web"};
  for (const std::string& path : paths) {
    Create(path, StrCat(R"({"metadata": {"annotations": {"meta.helm.sh/release-name": "web", )",
                        R"("meta.helm.sh/release-namespace": ")", name_space, R"("}}})"));
  }
  SetHelmStatus(record, "deployed");
  paths.push_back(record);
  return paths;
}

void FakeCluster::Uninstall(const std::vector<std::string>& release) {
  SetHelmStatus(release.back(), "uninstalling");
  for (const std::string& path : release) Delete(path);
}

nlohmann::json FakeCluster::Get(std::string_view path) {
  return api.Get(ReferenceOfPath(path)).value();
}

std::string FakeCluster::Field(std::string_view path, std::string_view field) {
  const nlohmann::json value = At(Get(path), field);
  return value.is_string() ? value.get<std::string>() : value.dump();
}

void FakeCluster::Warn(const std::string& text) {
  const base::MutexLock lock(mutex_);
  StrAppend(&printed_, "\n", text);
}

void FakeCluster::Sleep(absl::Duration duration) {
  slept += duration;
  Settle();
}

UndoResult FakeCluster::Undo(std::string_view words) {
  const FakeArguments arguments(words);
  FakePast past(store, arguments.Has("--backup") ? "backup" : "archive",
                arguments.Number("--backup", arguments.Number("--behind", revision())));
  const size_t first_record = store.log().size();
  const std::string session = StrCat(revision());
  const std::string author =
      replica::EncodeAuthor({.user = "root", .agent = kUndoManager, .session = session});
  const std::string earlier_author = std::exchange(store.author, author);
  FakeReport report;
  UndoResult result{arguments.Has("--prefix") ? UndoFakeKeys(*this, past, arguments, report)
                                              : UndoFakeObjects(*this, past, arguments, report)};
  store.author = earlier_author;
  for (size_t i = first_record; i < store.log().size(); ++i)
    result.writes += store.log()[i].author == author && store.log()[i].id.revision.sub == 0 ? 1 : 0;
  UndoOutcome outcome(report.misses_changes);
  for (const UndoRow& row : report.results) outcome.Add(row);
  const bool has_ended = result.status.ok() && !arguments.Has("--dry-run");
  if (has_ended) result.status = outcome.CheckReversesSomething(result.writes > 0);
  result.is_done = has_ended && result.status.ok() && outcome.is_complete();
  const base::MutexLock lock(mutex_);
  result.text = StrCat(report.text, std::exchange(printed_, ""), "\n",
                       std::string(result.status.message()), "\n", base::AdviceOf(result.status),
                       "\n", has_ended ? outcome.Summary(result.writes > 0, "") : "");
  return result;
}

HistoryListing FakeCluster::History(std::string_view words) {
  const FakeArguments arguments(words);
  const HistoryOptions options{
      .limit = static_cast<size_t>(arguments.Number("--limit", 100)),
      .unfolds = arguments.Has("--unfold"),
      .advised_flags = {.targets =
                            arguments.Has("object") ? " --kind " + arguments.Text("object") : ""}};
  return ReadHistory(FakePast(store, "archive", revision()), arguments.Selection(), ObjectDecoder(),
                     options)
      .value();
}

}  // namespace pintle::server::undo
