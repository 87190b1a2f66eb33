#include <map>

#include "server/cli/migrate/etcd/agreement.h"
#include "server/cli/migrate/etcd/etcd_state.h"
#include "tests/unit/server/cli/decision_table.h"

namespace pintle::server::cli {
namespace {

// The leases of an etcd cluster. They never expire.
struct LeaseTable {
  std::map<int64_t, int64_t> ttls;
  std::vector<int64_t> grants;  // its WAL
  absl::Time now = absl::UnixEpoch();
  bool is_down = false;
  int switched = 0;  // of the other members
};

class ClusterInMemory final : public Agreement::Cluster {
 public:
  explicit ClusterInMemory(LeaseTable& leases) : leases_(leases), read_(leases.grants.size()) {}

  absl::Time Now() override { return leases_.now; }
  bool GrantLease(int64_t id, int64_t ttl) override {
    if (leases_.is_down) return false;
    leases_.grants.push_back(id);
    return leases_.ttls.emplace(id, ttl).second;
  }
  void RevokeLease(int64_t id) override { leases_.ttls.erase(id); }
  int64_t GrantedTtl(int64_t id) override {
    return !leases_.is_down && leases_.ttls.contains(id) ? leases_.ttls[id] : 0;
  }
  absl::Status ReadGrants(absl::FunctionRef<void(int64_t)> visit) override {
    for (; read_ < leases_.grants.size(); ++read_) visit(leases_.grants[read_]);
    return absl::OkStatus();
  }
  bool AnyOtherHasSwitched() override { return leases_.switched > 0; }
  bool AllOthersHaveSwitched() override { return leases_.switched == 2; }

 private:
  LeaseTable& leases_;
  size_t read_;
};

// The commands of three members, which have all announced themselves. It records their decisions.
struct MigratingCommands {
  MigratingCommands() {
    for (uint64_t id = 1; id <= 3; ++id) Start(id);
    Announce();
  }
  void Start(uint64_t id) {
    std::vector<Agreement::Member> members = {{"m1", 1}, {"m2", 2}, {"m3", 3}};
    std::swap(members[0], members[id - 1]);  // each member lists them in another order
    commands[id] = std::make_unique<Agreement>(std::make_unique<ClusterInMemory>(leases), members,
                                               id, ++drawn);
  }
  void Announce() {
    for (int round = 0; round < 2; ++round) {
      leases.now += absl::Seconds(1);
      for (const auto& [id, command] : commands) EXPECT_TRUE(command->Announce().ok());
    }
  }
  void Offer(std::initializer_list<uint64_t> ids) {
    for (const uint64_t id : ids) {
      leases.now += absl::Seconds(1);
      std::vector<std::string> missing;
      Record(commands[id]->Offer(missing));
      for (const std::string& name : missing) decisions += "-" + name;
    }
  }
  void Withdraw(uint64_t id) { Record(commands[id]->Withdraw()); }
  void CleanUp() {
    for (const auto& [id, command] : commands) command->CleanUp();
    decisions += " leases:" + std::to_string(leases.ttls.size());
  }
  void Record(Agreement::Decision decision) {
    const char* names[] = {" wait", " switch", " abort"};
    decisions += names[static_cast<int>(decision)];
  }
  std::string Decide() const { return "[" + decisions + " ]"; }

  LeaseTable leases;
  std::map<uint64_t, std::unique_ptr<Agreement>> commands;
  uint32_t drawn = 0;
  std::string decisions;
};

TEST(Agreement, SwitchesAllMembersOrNone) {
  ExpectDecisions<MigratingCommands>({
      {"all are ready",
       [](auto& c) {
         c.Offer({1, 2, 3, 1, 2});
       },
       "[ wait-m2-m3 wait-m3 switch switch switch ]"},
      {"one gives up first",
       [](auto& c) {
         c.Offer({1, 2});
         c.Withdraw(1);
         c.Offer({3, 2});
       },
       "wait-m3 abort abort abort ]"},
      {"one gives up too late",
       [](auto& c) {
         c.Offer({1, 2, 3});
         c.Withdraw(1);
       },
       "wait-m3 switch switch ]"},
      {"two give up",
       [](auto& c) {
         c.Withdraw(1);
         c.Withdraw(2);
       },
       "[ abort abort ]"},
      {"etcd does not respond",
       [](auto& c) {
         c.leases.is_down = true;
         c.Offer({1});
         c.Withdraw(1);
       },
       "[ wait-m1-m2-m3 abort ]"},
      {"that is because another has switched",
       [](auto& c) {
         c.leases.is_down = true;
         c.leases.switched = 1;
         c.Withdraw(1);
       },
       "[ switch ]"},
  });
}

TEST(Agreement, LeavesNothingThatMisleadsALaterAttempt) {
  ExpectDecisions<MigratingCommands>({
      {"a command that is run again has heard of nobody",
       [](auto& c) {
         c.Start(3);
         c.Offer({3});
         c.Withdraw(3);
       },
       "[ wait-m1-m2 abort ]"},
      {"it voids the earlier offers",
       [](auto& c) {
         c.Offer({1, 2});
         c.Start(3);
         c.Announce();
         c.Offer({3});
       },
       "wait-m3 wait-m1-m2 ]"},
      {"it voids an earlier abort",
       [](auto& c) {
         c.Withdraw(3);
         c.Start(3);
         c.Announce();
         c.Offer({1, 2, 3});
       },
       "[ abort wait-m2-m3 wait-m3 switch ]"},
      {"the decision stays for a member that runs etcd",
       [](auto& c) {
         c.Offer({1, 2, 3});
         c.CleanUp();
       },
       "leases:1 ]"},
      {"nothing stays once all have switched",
       [](auto& c) {
         c.Offer({1, 2, 3});
         c.leases.switched = 2;
         c.CleanUp();
       },
       "leases:0 ]"},
  });
}

struct EtcdToMigrate {
  static constexpr int64_t kMiB = int64_t{1} << 20;

  std::string Decide() const {
    std::string text;
    for (const health::Finding& each : DiagnoseEtcdState(etcd)) {
      if (each.level != health::Finding::Level::kOk)
        text += (each.is_problem() ? "problem: " : "warning: ") + each.text + "\n";
    }
    return text;
  }
  EtcdState etcd{.version = "3.5.21",
                 .database_bytes = 100 * kMiB,
                 .used_bytes = 50 * kMiB,
                 .quota_bytes = 200 * kMiB,
                 .free_bytes = 450 * kMiB};
};

TEST(DiagnoseEtcdState, StopsAMigrationThatCouldNotFinish) {
  ExpectDecisions<EtcdToMigrate>({
      {"just enough space", [](auto&) {}, ""},
      {"a byte less", [](auto& c) { --c.etcd.free_bytes; }, "problem: 450 MiB are needed"},
      {"the oldest release", [](auto& c) { c.etcd.version = "3.4.0"; }, ""},
      {"the newest release", [](auto& c) { c.etcd.version = "3.7.0-rc.1"; }, ""},
      {"too old", [](auto& c) { c.etcd.version = "3.3.27"; }, "problem: etcd 3.3.27 is not"},
      {"too new", [](auto& c) { c.etcd.version = "3.8.0"; }, "problem: etcd 3.8.0 is not"},
      {"two digits", [](auto& c) { c.etcd.version = "3.50.0"; }, "problem: etcd 3.50.0 is not"},
      {"no version", [](auto& c) { c.etcd.version = ""; }, "is not one of"},
      {"alarms",
       [](auto& c) {
         c.etcd.errors = {"NOSPACE", "no leader"};
       },
       "problem: NOSPACE; no leader"},
      {"nearly full", [](auto& c) { c.etcd.quota_bytes = 110 * EtcdToMigrate::kMiB; },
       "warning: the database has 100 of 110 MiB"},
      {"no quota", [](auto& c) { c.etcd.quota_bytes = 0; }, ""},
  });
}

}  // namespace
}  // namespace pintle::server::cli
