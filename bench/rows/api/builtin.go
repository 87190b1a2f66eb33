package main

import (
	"encoding/json"
	"fmt"
	"strings"

	"../meter"
)

// builtin writes in protobuf, as client-go does.
func builtin() {
	lifecycle("pod", 400, inDefault+"pods", pod)
	get("pod-list-30", 100, inDefault+"pods?limit=30", inProtobuf...)
	lifecycle("lease", 1000, "/apis/coordination.k8s.io/v1/namespaces/default/leases", lease)
	lifecycle("node", 300, "/api/v1/nodes", node)
	heartbeat := format(`{"status":{
			"$setElementOrder/conditions":[%s],
			"conditions":[{"type":"C1","lastHeartbeatTime":"2026-01-01T00:00:00Z"}]}}`,
		repeat(5, func(i int) string { return format(`{"type":"C%d"}`, i) }))
	meter.Row("node-status-patch", 300, func(i int) error {
		path := format("/api/v1/nodes/node%d/status", firstNumber+i)
		return call("PATCH", path, heartbeat, strategicPatch...)
	})
	for _, endpoints := range []int{100, 1000} {
		lifecycle(format("slice-%d", endpoints), 20000/endpoints,
			"/apis/discovery.k8s.io/v1/namespaces/default/endpointslices",
			func(name string, i int) string { return endpointSlice(name, i, endpoints) })
	}
	lifecycle("configmap-1m", 16, inDefault+"configmaps", dashboard)
	get("configmap-1m-list", 8, inDefault+"configmaps", inProtobuf...)
	get("configmap-1m-list-table", 20, inDefault+"configmaps", asTable...)
	meter.Row("pods-deletecollection", 1, func(int) error {
		return call("DELETE", inDefault+"pods?gracePeriodSeconds=0", "", inProtobuf...)
	})
}

// lifecycle creates, updates and gets n objects. The server itself encodes the body, in a dry run.
func lifecycle(name string, n int, path string, object func(string, int) string) {
	unmanaged := strings.Replace(object(name, firstNumber),
		`"metadata":{`, `"metadata":{"managedFields":[{}],`, 1)
	encoded := must("POST", path+"?dryRun=All", unmanaged, asProtobuf...)
	pathOf := func(i int) string { return fmt.Sprint(path, "/", name, firstNumber+i) }
	created := make([]string, n)
	meter.Row(name+"-create", n, func(i int) error {
		return into(&created[i], "POST", path, renumber(encoded, name, i), inProtobuf...)
	})
	meter.Row(name+"-update", n, func(i int) error {
		changed := strings.Replace(created[i], "mark-0", "mark-1", 1)
		return call("PUT", pathOf(i), changed, inProtobuf...)
	})
	meter.Row(name+"-get", n, func(i int) error { return call("GET", pathOf(i), "", inProtobuf...) })
}

func lease(name string, i int) string {
	return format(`{%s,"spec":{
		"holderIdentity":"a",
		"leaseDurationSeconds":40,
		"renewTime":"2026-01-01T00:00:00.000000Z"}}`, metadata(name, i))
}

func node(name string, i int) string {
	conditions := repeat(5, func(i int) string {
		return format(`{"type":"C%d","status":"True","reason":"Fine"}`, i)
	})
	images := repeat(50, func(i int) string {
		return format(`{
			"names":["registry.example/app%d@sha256:%064d","registry.example/app%d:1"],
			"sizeBytes":1000000}`, i, i, i)
	})
	return format(`{%s,"status":{
		"capacity":{"cpu":"64","memory":"256Gi"},
		"conditions":[%s],
		"images":[%s]}}`, metadata(name, i), conditions, images)
}

func endpointSlice(name string, i, endpoints int) string {
	return format(`{%s,"addressType":"IPv4","ports":[{"port":80}],"endpoints":[%s]}`,
		metadata(name, i), repeat(endpoints, func(i int) string {
			return format(`{
				"addresses":["10.1.%d.%d"],
				"conditions":{"ready":true,"serving":true,"terminating":false},
				"nodeName":"n%d",
				"zone":"a",
				"targetRef":{"kind":"Pod","namespace":"default","name":"p%d","uid":"%036d"}}`,
				i/200, i%200+1, i, i, i)
		}))
}

// dashboard is a ConfigMap with a megabyte of JSON, so that its own JSON is full of escapes.
func dashboard(name string, i int) string {
	panels := repeat(11000, func(i int) string {
		query := fmt.Sprintf(`sum(rate(requests_total{job=\"app-%d\"}[5m])) > 0`, i*7919)
		return fmt.Sprintf("{\n  \"id\": %d,\n  \"expr\": \"%s\"\n}", i, query)
	})
	return format(`{%s,"data":{"a":%s}}`, metadata(name, i), meter.Must(json.Marshal(panels)))
}

// large follows kube-apiserver's write-throughput test: it patches the status of large pods, while
// ten informers watch them in protobuf.
func large() {
	const n, informers = 3000, 10
	path := namespace("large", "") + "pods"
	meter.Row("large-pod-create", n, creator(path, "p", largePod))
	defer watchAll(informers, path, asProtobuf...)()
	meter.RowWithEvents("large-pod-status-patch", 2*n, 2*n*informers, func(i int) error {
		patch := format(`{"status":{"conditions":[{"type":"Ready","status":"False","reason":"R%d"}]}}`, i)
		return call("PATCH", format("%s/p%d/status", path, i%n), patch, strategicPatch...)
	})
}
