// Rules of roles: from and to documents, what one allows, and what some lack that others give.
// Pure functions; any thread.
#pragma once

#include <string>

#include "object/model/kinds/resource.h"
#include "server/kube/authorization/attributes.h"
#include "server/kube/authorization/authorizer.h"

namespace pintle::server::kube {

// `rules` of a Role or ClusterRole.
PolicyRules RulesIn(const Json& role);
Json ToJson(const PolicyRule& rule);

bool Allows(const PolicyRule& rule, const Attributes& wanted);

// The parts of `wanted`, each a verb on a resource or path, that no rule of `held` gives. A rule of
// more parts than can be looked at one by one (10,000) is given as a whole or not at all.
PolicyRules Missing(const PolicyRules& held, const PolicyRules& wanted);

// One a line, sorted, as people are told of them:
// {APIGroups:[""], Resources:["pods"], Verbs:["get" "list"]}. Verbs of one resource come together.
std::string Describe(const PolicyRules& missing);

// What cluster-admin may do.
PolicyRules RulesForEverything();

}  // namespace pintle::server::kube
