// The label selectors and node selectors in objects, as Kubernetes evaluates them. `labels` may be
// null. Pure; any thread.
#pragma once

#include "object/json.h"

namespace pintle::inline object {

// A LabelSelector {matchLabels, matchExpressions} against a map of labels. An empty selector
// matches everything, null nothing; an operator that is not known matches nothing.
bool MatchesLabelSelector(const Json& selector, const Json& labels);
// The same where a null selector matches everything, as in webhook configurations.
bool SelectorMatches(const Json& selector, const Json& labels);
bool IsEmptySelector(const Json& selector);

// A plain map (Service.spec.selector, nodeSelector): every pair must be there.
bool MatchesMap(const Json& wanted, const Json& labels);

// A NodeSelectorRequirement {key, operator, values} with In, NotIn, Exists, DoesNotExist, Gt and
// Lt.
bool MatchesRequirement(const Json& requirement, const Json& labels);

}  // namespace pintle::inline object
