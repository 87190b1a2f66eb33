#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <deque>
#include <random>
#include <thread>
#include <vector>

#include "object/model/kinds/apiserver/flow_defaults.h"
#include "server/kube/flowcontrol/flow_rules.h"
#include "server/kube/flowcontrol/seats.h"
#include "server/kube/flowcontrol/user_shares.h"

namespace pintle::server::kube {
namespace {

using ::testing::ElementsAre;
using SeatOutcome = Seats::Outcome;

FlowRules DefaultFlowRules() {
  std::vector<FlowObject> schemas, levels;
  for (const auto& [name, spec] : DefaultFlowSchemas()) schemas.push_back({name, "", spec});
  for (const auto& [name, spec] : DefaultPriorityLevels()) levels.push_back({name, "", spec});
  const auto addresses = [](const std::vector<FlowObject>& objects) {
    FlowRules::Objects all;
    for (const FlowObject& each : objects) all.push_back(&each);
    return all;
  };
  return {addresses(schemas), addresses(levels), 600};
}

// The numbers are kube-apiserver 1.34's apiserver_flowcontrol_nominal_limit_seats.
TEST(FlowRules, SeatsAreDividedAsUpstream) {
  const FlowRules rules = DefaultFlowRules();
  for (const auto& [name, seats] : std::map<std::string, int>{{"catch-all", 13},
                                                              {"exempt", 0},
                                                              {"global-default", 49},
                                                              {"leader-election", 25},
                                                              {"node-high", 98},
                                                              {"system", 74},
                                                              {"workload-high", 98},
                                                              {"workload-low", 245}})
    EXPECT_EQ(rules.levels().at(name).nominal, seats) << name;
}

TEST(FlowRules, TheFirstSchemaThatMatchesCounts) {
  const FlowRules rules = DefaultFlowRules();
  const auto match = [&](const char* name, const char* group, Attributes request) {
    request.user = std::make_shared<const User>(User{name, "", {group}});
    return rules.Match(request)->name;
  };
  const Attributes lease{nullptr, "update", "coordination.k8s.io", "v1", "leases", "", "x"};
  const Attributes status{nullptr, "patch", "", "v1", "nodes", "status"};
  const Attributes proxy{nullptr, "get", "", "v1", "nodes", "proxy"};
  EXPECT_EQ(match("root", "system:masters", lease), "exempt");
  EXPECT_EQ(match("system:serviceaccount:kube-system:a", "", lease), "system-leader-election");
  EXPECT_EQ(match("system:serviceaccount:kube-system:a", "", status),
            "kube-system-service-accounts");
  EXPECT_EQ(match("system:serviceaccount:kube-system2:a", "system:serviceaccounts", lease),
            "service-accounts");
  EXPECT_EQ(match("n", "system:nodes", status), "system-node-high");
  EXPECT_EQ(match("n", "system:nodes", proxy), "system-nodes");
  EXPECT_EQ(match("u", "system:unauthenticated", AttributesOfPath(nullptr, "GET", "/readyz/etcd")),
            "probes");
  EXPECT_EQ(match("u", "system:unauthenticated", AttributesOfPath(nullptr, "GET", "/readyzz")),
            "global-default");
  EXPECT_EQ(match("u", "", lease), "catch-all");
}

class SeatsTest : public ::testing::Test {
 protected:
  SeatsTest() {
    seats_.Configure({{"tenants",
                       {.nominal = 2,
                        .lendable = 2,
                        .borrowable = 1,
                        .queued_per_flow = 3,
                        .queued_in_all = 4,
                        .queued_when_full = 1}},
                      {"nodes", {.nominal = 2, .lendable = 1}}});
  }
  SeatOutcome Enter(const char* level, const char* flow) {
    Seats::OnSeated seated = [this, number = claims_.size()] { woken_.push_back(number); };
    return seats_.Enter(claims_.emplace_back(), level, flow, seated);
  }

  Seats seats_;
  std::deque<Seats::Claim> claims_;
  std::vector<size_t> woken_;
};

TEST_F(SeatsTest, ALevelBorrowsIdleSeatsAndAlwaysGetsItsOwn) {
  for (const char* flow : {"a", "b", "c"}) EXPECT_EQ(Enter("tenants", flow), SeatOutcome::kSeated);
  EXPECT_EQ(Enter("tenants", "d"), SeatOutcome::kQueued);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Enter("nodes", "n"), SeatOutcome::kSeated);
  EXPECT_EQ(Enter("nodes", "m"), SeatOutcome::kConcurrencyLimit);
  seats_.Leave(claims_[0]);
  EXPECT_THAT(woken_, ElementsAre()) << "the borrowed seat is in use again";
  seats_.Leave(claims_[4]);
  EXPECT_THAT(woken_, ElementsAre(3));
}

TEST_F(SeatsTest, FlowsAreServedRoundRobinAndCannotFillEachOthersQueue) {
  for (int i = 0; i < 6; ++i) Enter("tenants", i < 2 ? "first" : "busy");
  EXPECT_EQ(Enter("tenants", "busy"), SeatOutcome::kQueueFull);
  EXPECT_EQ(Enter("tenants", "second"), SeatOutcome::kQueued);
  EXPECT_EQ(Enter("tenants", "second"), SeatOutcome::kQueueFull);
  EXPECT_EQ(Enter("tenants", "third"), SeatOutcome::kQueued);
  EXPECT_TRUE(seats_.Cancel(claims_[4]));
  for (const size_t each : {0u, 1u, 2u, 3u}) seats_.Leave(claims_[each]);
  EXPECT_THAT(woken_, ElementsAre(3, 7, 9, 5));
  EXPECT_FALSE(seats_.Cancel(claims_[5]));
}

TEST_F(SeatsTest, PausedRequestsHoldUpOnlyTheirOwnFlow) {
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(Enter("tenants", "slow"), SeatOutcome::kSeated);
    EXPECT_EQ(seats_.Adjust(claims_.back(), 1, 0), -1);
  }
  EXPECT_EQ(Enter("tenants", "slow"), SeatOutcome::kQueued);
  EXPECT_EQ(Enter("tenants", "other"), SeatOutcome::kSeated);
  seats_.Leave(claims_[0]);
  EXPECT_THAT(woken_, ElementsAre(3));
}

TEST_F(SeatsTest, ADeletedLevelStillServesItsQueue) {
  for (int i = 0; i < 4; ++i) Enter("tenants", "a");
  seats_.Configure({});
  for (size_t i = 0; i < 3; ++i) seats_.Leave(claims_[i]);
  EXPECT_THAT(woken_, ElementsAre(3));
}

// Against a plain counter. A lost wake-up would hang it.
TEST(Seats, ThreadsNeverExceedTheLimitAndAllFinish) {
  constexpr int kSeats = 3;
  Seats seats;
  seats.Configure({{"l", {.nominal = kSeats, .queued_per_flow = 100, .queued_in_all = 100}}});
  std::atomic<int> running = 0, excess = 0;
  std::vector<std::jthread> threads;
  for (unsigned seed = 0; seed < 8; ++seed) {
    threads.emplace_back([&, random = std::mt19937(seed)]() mutable {
      for (int i = 0; i < 2000; ++i) {
        Seats::Claim claim;
        const auto seated = std::make_shared<std::atomic<bool>>(false);
        Seats::OnSeated wake = [seated] { *seated = true; };
        if (seats.Enter(claim, "l", std::to_string(random() % 3), wake) == SeatOutcome::kQueued) {
          if (random() % 4 == 0 && seats.Cancel(claim)) continue;
          while (!*seated) std::this_thread::yield();
        }
        if (++running > kSeats) ++excess;
        std::this_thread::yield();
        --running;
        if (random() % 2 == 0) seats.Adjust(claim, 1, 0);
        seats.Leave(claim);
      }
    });
  }
  threads.clear();
  EXPECT_EQ(excess, 0);
}

TEST(UserShares, NoNumberOfTenantsTakesEverything) {
  constexpr size_t kLimit = size_t{96} << 20, kStep = 4096;
  UserShares shares({.work = kLimit}, /*knows_users=*/true);
  std::deque<net::Charge> charges;
  const auto take_all = [&](const User& user) {
    net::Charge& charge = charges.emplace_back(UserShare::AccountOf(shares.Of(user)));
    size_t bytes = 0;
    while (charge.TryAdd(kStep)) bytes += kStep;
    return bytes;
  };
  EXPECT_EQ(take_all({"system:serviceaccount:a:first"}), kLimit / 3);
  for (int i = 0; i < 100; ++i) take_all({"system:serviceaccount:a:" + std::to_string(i)});
  EXPECT_GT(take_all({"system:serviceaccount:b:first"}), kLimit / 20);
  for (int i = 0; i < 200; ++i) take_all({"user" + std::to_string(i)});
  EXPECT_GT(take_all({"system:node:n", "", {"system:nodes"}}), kLimit / 8);
  EXPECT_GT(take_all({"root", "", {"system:masters"}}), kLimit / 16);
  charges.clear();
  EXPECT_EQ(shares.total().work.used(), 0);
}

class ConnectionShares : public ::testing::Test {
 protected:
  static constexpr size_t kLimit = 4096;

  // Returns how many the user could open.
  size_t OpenUntilRejected(const User& user) {
    net::Charge& open = Charge(user);
    do {
      open.Add(1);
    } while (!open.account()->has_too_many_connections());
    open.Set(open.amount() - 1);
    return open.amount();
  }
  net::Charge& Charge(const User& user) {
    return charges_.emplace_back(UserShare::AccountOf(shares_.Of(user)),
                                 &net::Account::connections);
  }

  UserShares shares_{{.connections = kLimit}, /*knows_users=*/true};
  std::deque<net::Charge> charges_;
};

TEST_F(ConnectionShares, OneUserLeavesRoomForOtherTenantsAndTheReserve) {
  for (const char* greedy : {"system:serviceaccount:a:app", "alice"}) {
    EXPECT_GT(OpenUntilRejected({greedy}), kLimit / 2);
    EXPECT_GT(OpenUntilRejected({"system:serviceaccount:a:other"}), kLimit / 20);
    EXPECT_GT(OpenUntilRejected({"system:serviceaccount:b:app"}), kLimit / 50);
    EXPECT_LE(shares_.total().connections.used(), kLimit * 3 / 4);
    charges_.clear();
  }
}

TEST_F(ConnectionShares, AFewAreLeftForEachClientWhenOthersHaveTakenAll) {
  Charge({"system:anonymous"}).Set(kLimit);  // they are closed only after some seconds
  constexpr size_t kFew = net::Account::kBlamelessConnections;
  EXPECT_EQ(OpenUntilRejected({"alice"}), kFew);
  EXPECT_EQ(OpenUntilRejected({"system:node:n", "", {"system:nodes"}}), kFew);
  EXPECT_EQ(OpenUntilRejected({"system:serviceaccount:a:first"}), kFew);
  EXPECT_EQ(OpenUntilRejected({"system:serviceaccount:a:second"}), 0);
}

}  // namespace
}  // namespace pintle::server::kube
