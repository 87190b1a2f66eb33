package main

import (
	"fmt"
	"time"

	"../meter"
)

const (
	registration = "/apis/admissionregistration.k8s.io/v1/"
	podRules     = `[{"apiGroups":[""],"apiVersions":["v1"],"operations":["CREATE","UPDATE"],` +
		`"resources":["pods"]}]`
)

var policyChecks = []string{
	`variables.all.all(c, c.image.startsWith('registry.example/') && !c.image.endsWith(':latest'))`,
	`variables.all.all(c, has(c.resources.limits) && ` +
		`quantity(c.resources.limits.memory).isLessThan(quantity('8Gi')))`,
	`variables.all.all(c, !has(c.env) || c.env.all(e, !e.name.matches('(?i)password|token')))`,
	`'app' in object.metadata.labels && !object.spec.?hostNetwork.orValue(false)`,
	`variables.all.all(c, c.securityContext.capabilities.drop.exists(d, d == 'ALL'))`,
}

// admission creates pods in one namespace for each kind of check.
func admission() {
	admitPods("admit-plain", namespace("plain", ""))
	admitPods("admit-pod-security", namespace("secure", format(`
		"pod-security.kubernetes.io/enforce":"restricted",
		"pod-security.kubernetes.io/warn":"restricted"`)))

	path := namespace("quota", "")
	const hard = `{"pods":"9000","requests.cpu":"9000","limits.memory":"9000Gi"}`
	must("POST", path+"resourcequotas", format(`{"metadata":{"name":"q"},"spec":{"hard":%s}}`, hard))
	must("PATCH", path+"resourcequotas/q/status", format(`{"status":{
		"hard":%s,
		"used":{"pods":"0","requests.cpu":"0","limits.memory":"0"}}}`, hard), mergePatch...)
	admitPods("admit-quota", path)

	for _, kind := range []string{"validating", "mutating"} {
		must("POST", registration+kind+"webhookconfigurations", threeWebhooks(kind))
		admitPods("admit-3-"+kind+"-webhooks", namespace(kind, ""))
	}
	meter.Prepare(50, addPolicy)
	admitPods("admit-50-policies", namespace("policed", ""))
}

func admitPods(name, path string) {
	time.Sleep(1500 * time.Millisecond) // kube-apiserver's informers must get the settings.
	must("POST", path+"pods", pod("warm", 0))
	meter.Row(name, 200, creator(path+"pods", "p", pod))
}

func namespaceSelector(name string) string {
	return format(`"namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"%s"}}`, name)
}

// threeWebhooks apply in the namespace that is named after their kind.
func threeWebhooks(kind string) string {
	return format(`{"metadata":{"name":"w"},"webhooks":[%s]}`, repeat(3, func(i int) string {
		return format(`{
			"name":"w%d.example.com",
			"sideEffects":"None",
			"admissionReviewVersions":["v1"],
			"rules":%s,
			%s,
			"clientConfig":%s}`, i, podRules, namespaceSelector(kind), clientConfig(fmt.Sprint(kind, i)))
	}))
}

func addPolicy(i int) error {
	must("POST", registration+"validatingadmissionpolicybindings", format(`{
			"metadata":{"name":"p%d"},
			"spec":{"policyName":"p%d","validationActions":["Deny"],"matchResources":{%s}}}`,
		i, i, namespaceSelector("policed")))
	return call("POST", registration+"validatingadmissionpolicies", format(`{
		"metadata":{"name":"p%d"},
		"spec":{
			"matchConstraints":{"resourceRules":%s},
			"variables":[{
				"name":"all",
				"expression":"object.spec.containers + object.spec.?initContainers.orValue([])"}],
			"validations":[{"expression":"%s"}]}}`, i, podRules, policyChecks[i%len(policyChecks)]))
}
