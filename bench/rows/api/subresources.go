package main

import (
	"fmt"
	"strings"

	"../meter"
)

// subresources has the requests of the scheduler, the autoscalers and `kubectl drain`.
func subresources() {
	podSubresources("pod", 300, containers)
	podSubresources("large-pod", 100, `"containers":[`+largeContainers+`]`)
	deployments("deployment", 300, containers)
	deployments("large-deployment", 100, `"containers":[`+largeContainers+`]`)
}

// forEach is a row that sends one request for each of the objects o0, o1 and so on. Its body has
// NAME in place of the object's name.
func forEach(name string, n int, method, path, subresource, body string, headers ...string) {
	meter.Row(name, n, func(i int) error {
		object := fmt.Sprint("o", i)
		return call(method, path+"/"+object+subresource, strings.Replace(body, "NAME", object, 1), headers...)
	})
}

func podSubresources(name string, n int, containers string) {
	path := namespace(name+"-subresources", "") + "pods"
	meter.Prepare(n, func(i int) error {
		return call("POST", path, format(`{%s,"spec":{%s}}`, metadata("o", i), containers))
	})
	forEach(name+"-binding", n, "POST", path, "/binding", `{"metadata":{"name":"NAME"},"target":{"name":"n0"}}`)
	forEach(name+"-running", n, "PATCH", path, "/status",
		`{"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}}`, strategicPatch...)
	forEach(name+"-ephemeral-container", n, "PATCH", path, "/ephemeralcontainers",
		`{"spec":{"ephemeralContainers":[{"name":"debug","image":"registry.example/debug:1"}]}}`,
		strategicPatch...)

	// As in a cluster, each budget covers the few pods of one application.
	budgets := format("/apis/policy/v1/namespaces/%s-subresources/poddisruptionbudgets", name)
	meter.Prepare(100, func(i int) error {
		must("POST", budgets, format(`{
			"metadata":{"name":"b%d"},
			"spec":{"minAvailable":0,"selector":{"matchLabels":{"app":"a%d"}}}}`, i, i))
		return call("PATCH", format("%s/b%d/status", budgets, i),
			`{"status":{"observedGeneration":1,"disruptionsAllowed":10,"currentHealthy":10}}`, mergePatch...)
	})
	forEach(name+"-eviction", n, "POST", path, "/eviction",
		`{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"NAME"}}`)
}

func deployments(name string, n int, containers string) {
	namespace(name, "")
	path := "/apis/apps/v1/namespaces/" + name + "/deployments"
	meter.Row(name+"-create", n, func(i int) error {
		return call("POST", path, format(`{%s,"spec":{
			"selector":{"matchLabels":{"app":"a"}},
			"template":{"metadata":{"labels":{"app":"a"}},"spec":{%s}}}}`, metadata("o", i), containers))
	})
	forEach(name+"-scale-get", n, "GET", path, "/scale", "")
	forEach(name+"-scale-update", n, "PUT", path, "/scale",
		`{"metadata":{"name":"NAME"},"spec":{"replicas":2}}`)
	forEach(name+"-scale-patch", n, "PATCH", path, "/scale", `{"spec":{"replicas":3}}`, mergePatch...)
	forEach(name+"-restart", n, "PATCH", path, "",
		`{"spec":{"template":{"metadata":{"annotations":{"restartedAt":"now"}}}}}`, strategicPatch...)
	forEach(name+"-delete", n, "DELETE", path, "", "")
}
