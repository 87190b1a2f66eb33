package main

// Authentication and authorization.

import "../meter"

const (
	roles          = "/apis/rbac.authorization.k8s.io/v1/"
	authentication = "/apis/authentication.k8s.io/v1/"
	authorization  = "/apis/authorization.k8s.io/v1/"
)

func addReaderRole(name string) {
	must("POST", roles+"clusterroles", format(`{
		"metadata":{"name":"%s"},
		"rules":[{"apiGroups":[""],"resources":["serviceaccounts"],"verbs":["get"]}]}`, name))
}

// binding gives a role to the user u<i>, and to one of a hundred groups.
func binding(name, role string, i int) string {
	return format(`{
		"metadata":{"name":"%s%d"},
		"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"%s"},
		"subjects":[{"kind":"User","name":"u%d"},{"kind":"Group","name":"g%d"}]}`, name, i, role, i, i%100)
}

func rbac() {
	addReaderRole("reader")
	meter.Prepare(200, func(i int) error {
		return call("POST", "/api/v1/namespaces", format(`{"metadata":{"name":"t%d"}}`, i))
	})
	meter.Row("rbac-bind", 4000, func(i int) error {
		path := format("%snamespaces/t%d/rolebindings", roles, i%200)
		return call("POST", path, binding("b", "reader", i))
	})
	bind := func(i int) error { return call("POST", roles+"clusterrolebindings", binding("b", "reader", i)) }
	meter.Row("rbac-bind-cluster", 1000, bind)
	read := func(i int) error {
		return call("GET", inDefault+"serviceaccounts/default", "", "Impersonate-User", format("u%d", i%1000))
	}
	meter.Row("rbac-allowed-get", 1000, read)
	meter.Row("rbac-bind-then-get", 200, func(i int) error {
		meter.Check(bind(5000 + i))
		return read(i)
	})
	get("rbac-list-bindings", 8, roles+"rolebindings", inProtobuf...)
}

// reviews asks what a kubelet, an aggregated API or `kubectl auth` asks, with 1,000 bindings.
func reviews() {
	const n = 1000
	addReaderRole("reviewed")
	meter.Prepare(n, func(i int) error {
		return call("POST", roles+"clusterrolebindings", binding("r", "reviewed", i))
	})
	tokens := make([]string, n)
	meter.Row("token-request", n, func(i int) error {
		// Each has its own lifetime, so that no two are equal.
		request := format(`{"spec":{"expirationSeconds":%d}}`, 3600+i)
		return into(&tokens[i], "POST", inDefault+"serviceaccounts/default/token", request)
	})
	for i, response := range tokens {
		tokens[i] = field(response, "token")
	}
	reviewTokens("token", tokens)

	review := func(verb, allowed string) meter.Operation {
		return func(i int) error {
			body := format(`{"spec":{
				"user":"u%d",
				"resourceAttributes":{"namespace":"default","resource":"serviceaccounts","verb":"%s"}}}`,
				i, verb)
			return expect(`"allowed":`+allowed, "POST", authorization+"subjectaccessreviews", body)
		}
	}
	meter.Row("access-review-allowed", n, review("get", "true"))
	meter.Row("access-review-denied", n, review("delete", "false"))
	meter.Row("rules-review", n, func(i int) error {
		return expect("serviceaccounts", "POST", authorization+"selfsubjectrulesreviews",
			`{"spec":{"namespace":"default"}}`, "Impersonate-User", format("u%d", i))
	})
}

// reviewTokens has each token reviewed twice, of which the second time may use a cache.
func reviewTokens(name string, tokens []string) {
	for _, row := range []string{"-review", "-review-again"} {
		meter.Row(name+row, len(tokens), func(i int) error {
			return expect(`"authenticated":true`, "POST", authentication+"tokenreviews",
				format(`{"spec":{"token":"%s"}}`, tokens[i]))
		})
	}
}

// idTokens needs a server that trusts the mock's OIDC provider.
func idTokens() {
	const n = 300
	await("/api", "Authorization", "Bearer "+idToken("first", 1))
	for _, groups := range []int{2, 200} {
		tokens := make([]string, 2*n)
		for i := range tokens {
			tokens[i] = idToken(format("user-%d", i), groups)
		}
		name := format("token-of-%d-groups", groups)
		for _, row := range []string{"-use", "-use-again"} {
			meter.Row(name+row, n, func(i int) error {
				return expect("user-", "POST", authentication+"selfsubjectreviews", "{}",
					"Authorization", "Bearer "+tokens[i])
			})
		}
		reviewTokens(name, tokens[n:])
	}
}
