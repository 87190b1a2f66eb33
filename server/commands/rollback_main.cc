#include "server/commands/rollback_main.h"

#include <CLI/CLI.hpp>
#include <iostream>
#include <optional>
#include <string>

#include "base/status_macros.h"
#include "server/api_migration/api_check.h"
#include "server/commands/parse_tool.h"
#include "server/commands/running_member.h"
#include "server/takeover/rollback.h"

namespace pintle::server::commands {
namespace {

// Pintle counts the bytes of keys and values, etcd its pages, which can be twice as much.
void ReportSize(uint64_t bytes, int64_t quota) {
  const uint64_t mebibytes = (bytes >> 20) + 1;
  if (quota >= 0 &&
      bytes >= static_cast<uint64_t>(quota == 0 ? int64_t{2} << 30 : quota) / 10 * 9) {
    std::cerr
        << "pintle: warning: etcd's database has " << mebibytes
        << " MiB, which leaves no room under its quota. Start etcd with --quota-backend-bytes="
        << (2 * mebibytes << 20) << ", or it will reject writes\n";
    return;
  }
  std::cout << "etcd's database has " << mebibytes
            << " MiB; its --quota-backend-bytes must be above that\n";
}

void ReportObjects(const std::vector<migration::Finding>& findings) {
  if (!findings.empty()) std::cerr << "pintle: warning: for an older kube-apiserver:\n";
  for (const migration::Finding& finding : findings) std::cerr << "  " << finding.text << '\n';
}

// A member that is down needs no turn, and the API's flags may be why it cannot start.
absl::Status RollBackApiOfStoppedMember(bool dry_run) {
  const auto manifests = api_migration::KubeadmManifests::OnThisMachine();
  if (!manifests) return NotKubeadm();
  Say("warning: the member is not running, so its objects are not examined");
  if (dry_run) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(manifests->RemoveApiFromMember());
  PINTLE_RETURN_IF_ERROR(manifests->RestoreApiServer());
  Say("the manifests are restored; the kubelet now starts the member and kube-apiserver");
  return absl::OkStatus();
}

absl::Status RollBackApi(MemberArguments& arguments, bool dry_run) {
  auto found = migration::MemberProcess::Find(arguments.data_dir);
  // Without --data-dir only: a mistyped one also finds nothing.
  if (absl::IsNotFound(found.status()) && arguments.data_dir.empty())
    return RollBackApiOfStoppedMember(dry_run);
  PINTLE_ASSIGN_OR_RETURN(const migration::MemberProcess member, std::move(found));
  PINTLE_ASSIGN_OR_RETURN(const auto client, ConnectTo(member, arguments));
  ReportObjects(api_migration::CheckApiRollback(member, *client));
  if (dry_run) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(MoveApiServer(member, arguments, api_migration::RollBackApiServer));
  Say("kube-apiserver serves the Kubernetes API");
  return absl::OkStatus();
}

absl::Status RunRollback(const takeover::Place& place, int64_t quota,
                         const std::string& encryption_file, bool dry_run) {
  const auto files = storage::MakePosixFileSystem();
  const auto report = [&](const std::string& database) {
    ReportSize(files->FileSize(database).value_or(0), quota);
    ReportObjects(api_migration::CheckApiRollback(database, encryption_file));
  };
  if (dry_run) {
    PINTLE_RETURN_IF_ERROR(takeover::CheckRollBack(*files, place, report));
    std::cout << place.data_dir << " can be rolled back\n";
    return absl::OkStatus();
  }
  PINTLE_ASSIGN_OR_RETURN(const std::string previous, takeover::RollBack(*files, place));
  report(place.data_dir + "/member/snap/db");
  std::cout << place.data_dir << " is now an etcd data directory; the previous files are in "
            << previous
            << "\n"
               "Roll back every member, change the files' owner to etcd's user, then start etcd.\n";
  return absl::OkStatus();
}

}  // namespace

int RollbackMain(int argc, char** argv) {
  CLI::App app(
      "Converts a member's data directory to etcd's format, including all writes. Stop all members "
      "first, then run it on each. Exit status: 0 success, 1 failure, 2 usage error.",
      "pintle rollback");
  takeover::Place place;
  int64_t quota = 0;
  bool dry_run = false;
  bool api_server = false;
  std::string encryption_file;
  MemberArguments running;
  app.add_option("--data-dir", place.data_dir, "The member's --data-dir")
      ->check(CLI::ExistingDirectory.description(""));
  app.add_option("--wal-dir", place.wal_dir, "The member's --wal-dir, if it has one");
  app.add_option("--quota-backend-bytes", quota,
                 "etcd's quota, to warn if the database would exceed it (default 2 GiB)");
  app.add_flag("--dry-run", dry_run, "Convert the data, then discard the result");
  app.add_option("--encryption-provider-config", encryption_file,
                 "kube-apiserver's file, to examine encrypted objects too");
  app.add_flag("--api-server", api_server,
               "Only put kubeadm's kube-apiserver back, and leave the store alone");
  AddMemberOptions(app, running);
  app.callback([&] {
    if (!api_server && place.data_dir.empty()) throw CLI::RequiredError("--data-dir");
  });
  if (const std::optional<int> ended = ParseTool(app, argc, argv)) return *ended;
  running.data_dir = place.data_dir;
  const absl::Status done = api_server ? RollBackApi(running, dry_run)
                                       : RunRollback(place, quota, encryption_file, dry_run);
  if (!done.ok()) std::cerr << "pintle: " << done.message() << '\n';
  return done.ok() ? 0 : 1;
}

}  // namespace pintle::server::commands
