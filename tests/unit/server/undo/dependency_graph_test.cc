#include "server/undo/history/dependency_graph.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <string>
#include <utility>

namespace pintle::server::undo {
namespace {

class DependencyGraphTest : public testing::Test {
 protected:
  const DependencyNode* Add(DependencyNode node, int64_t deleted = 0) {
    node.key = "/registry/" + node.key;
    if (deleted > 0) node.deletion = DependencyNode::Deletion{deleted};
    graph_.Add(nodes_.emplace_back(std::move(node)));
    return &nodes_.back();
  }

  ObjectKeys keys_;
  std::deque<DependencyNode> nodes_;
  DependencyGraph graph_{keys_};
};

TEST_F(DependencyGraphTest, EarliestDeletionTakesAnObjectThroughThoseNotYetDeleted) {
  Add({.key = "namespaces/shop"}, 7);
  const auto* deployment = Add({.key = "deployments/shop/web", .uid = "d"}, 5);
  const auto* set = Add({.key = "replicasets/shop/web", .uid = "r", .owners = {"d"}});
  const auto* pod = Add({.key = "pods/shop/web", .owners = {"r"}}, 8);
  EXPECT_EQ(graph_.FateOf(*pod).origin, deployment);
  EXPECT_EQ(graph_.FateOf(*pod).taken_by, set);
  EXPECT_EQ(graph_.FateOf(*deployment).taken_by, nullptr);
  graph_.Remove(*set);
  EXPECT_EQ(graph_.FateOf(*pod).origin, &nodes_.front());
}

TEST_F(DependencyGraphTest, ObjectGoesWithTheContainerOfItsOwnTime) {
  const auto* first = Add({.key = "namespaces/shop", .removed = 6}, 4);
  const auto* second = Add({.key = "namespaces/shop", .created = 7}, 9);
  EXPECT_EQ(graph_.FateOf(*Add({.key = "secrets/shop/a", .created = 2}, 5)).origin, first);
  EXPECT_EQ(graph_.FateOf(*Add({.key = "secrets/shop/a", .created = 8}, 10)).origin, second);
}

TEST_F(DependencyGraphTest, TieGoesToTheAncestor) {
  const auto* crd = Add({.key = "apiextensions.k8s.io/customresourcedefinitions/sites.a.com"}, 5);
  const auto* service = Add({.key = "services/specs/shop/web"}, 5);
  EXPECT_EQ(graph_.FateOf(*Add({.key = "a.com/sites/shop/blog"}, 5)).origin, crd);
  EXPECT_EQ(graph_.FateOf(*Add({.key = "services/endpoints/shop/web"}, 5)).origin, service);
}

TEST_F(DependencyGraphTest, OwnersInACycleAgreeOnTheirOrigin) {
  const auto* a = Add({.key = "secrets/shop/a", .uid = "a", .owners = {"b"}}, 5);
  const auto* b = Add({.key = "secrets/shop/b", .uid = "b", .owners = {"a"}}, 5);
  EXPECT_EQ(graph_.FateOf(*a).taken_by, nullptr);
  EXPECT_EQ(graph_.FateOf(*b).taken_by, a);
}

TEST_F(DependencyGraphTest, ReleaseTakesOnlyWhatWasDeletedDuringItsUninstall) {
  const auto* record =
      Add({.key = "secrets/shop/record", .release = "shop/web", .uninstalled = 8}, 5);
  for (const int64_t deleted : {4, 6, 9}) {
    const auto* role = Add({.key = "clusterroles/web", .release = "shop/web"}, deleted);
    EXPECT_EQ(graph_.FateOf(*role).origin, deleted == 6 ? record : role);
    EXPECT_EQ(graph_.Ancestry(*role, /*with_releases=*/false).size(), 1);
  }
}

}  // namespace
}  // namespace pintle::server::undo
