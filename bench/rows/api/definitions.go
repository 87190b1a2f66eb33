package main

// CustomResourceDefinitions and the documents that describe them.

import (
	"strings"
	"time"

	"../meter"
)

const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"

func stringSchema(more string) string {
	return `{"type":"string","maxLength":253` + more + `}`
}

var routeSchema = format(`{
		"type":"object",
		"required":["name"],
		"x-kubernetes-validations":[
			{"rule":"self.protocol != 'UDP' || !has(self.timeout)"},
			{"rule":"!has(self.headers) || self.headers.all(h, !h.name.startsWith('x-internal'))"}],
		"properties":{
			"name":%[1]s,
			"host":%[2]s,
			"timeout":%[3]s,
			"protocol":%[4]s,
			"port":{"type":"integer","minimum":1,"maximum":65535},
			"weight":{"type":"integer","default":1},
			"headers":{
				"type":"array",
				"maxItems":16,
				"x-kubernetes-list-type":"map",
				"x-kubernetes-list-map-keys":["name"],
				"items":{"type":"object","required":["name"],"properties":{"name":%[1]s,"value":%[1]s}}}}}`,
	stringSchema(""),
	stringSchema(`,"pattern":"^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"`),
	stringSchema(`,"pattern":"^([0-9]{1,5}(h|m|s|ms)){1,4}$"`),
	stringSchema(`,"enum":["TCP","UDP"],"default":"TCP"`))

// sectionSchema has about 10 kB, with descriptions, defaults and a CEL rule.
func sectionSchema(kind string, section int) string {
	const parts, fields = 6, 7
	fieldSchema := func(part, i int) string {
		more := format(`,"description":"Field %d of part %d of section %d of a %s selects the \"key\"`+
			` of a secret in the same namespace.\nIt must be a valid key.`+
			` More info: https://example.com/docs/%x"`,
			i, part, section, kind, ((section*parts+part)*fields+i)*2654435761)
		if i == 0 {
			more += `,"default":"none"`
		}
		return format(`"field%d":%s`, i, stringSchema(more))
	}
	partSchema := func(part int) string {
		return format(`"part%d":{"type":"object","properties":{%s}}`,
			part, repeat(fields, func(i int) string { return fieldSchema(part, i) }))
	}
	return format(`"section%[1]d":{
		"type":"object",
		"x-kubernetes-validations":[
			{"rule":"!has(self.part0) || !has(self.part1) || self.part0.field0 != 'v%[1]d'"}],
		"properties":{%[2]s}}`, section, repeat(parts, partSchema))
}

func objectSchema(kind string, sections int) string {
	return format(`{"type":"object","properties":{
			"spec":{
				"type":"object",
				"x-kubernetes-validations":[{"rule":"self.class == oldSelf.class"}],
				"properties":{
					"class":%[1]s,
					"note":%[1]s,
					"routes":{
						"type":"array",
						"maxItems":1000,
						"x-kubernetes-list-type":"map",
						"x-kubernetes-list-map-keys":["name"],
						"items":%[2]s},
					%[3]s}},
			"status":{"type":"object","properties":{"phase":%[1]s}}}}`,
		stringSchema(""), routeSchema,
		repeat(sections, func(section int) string { return sectionSchema(kind, section) }))
}

// definition stores v1. All versions have the same schema. conversion is empty, or a field and a comma.
func definition(group, kind string, sections, versions int, conversion string) string {
	schema := objectSchema(kind, sections)
	version := func(i int) string {
		return format(`{
			"name":"v%d",
			"served":true,
			"storage":%t,
			"subresources":{"status":{}},
			"selectableFields":[{"jsonPath":".spec.class"}],
			"additionalPrinterColumns":[{"name":"Phase","type":"string","jsonPath":".status.phase"}],
			"schema":{"openAPIV3Schema":%s}}`, i+1, i == 0, schema)
	}
	return format(`{
		"apiVersion":"apiextensions.k8s.io/v1",
		"kind":"CustomResourceDefinition",
		"metadata":{"name":"%[1]ss.%[2]s"},
		"spec":{
			"group":"%[2]s",
			"scope":"Namespaced",
			"names":{"plural":"%[1]ss","kind":"%[3]s"},
			%[4]s
			"versions":[%[5]s]}}`, strings.ToLower(kind), group, kind, conversion, repeat(versions, version))
}

// cloudDefinition has 30 kB, like a cloud provider's.
func cloudDefinition(i int) string {
	return definition(format("g%d.cloud.example.com", i/7), format("K%d", i), 3, 1, "")
}

// applyOperatorDefinition applies 600 kB, like an operator's.
func applyOperatorDefinition(i int) error {
	group := format("g%d.operator.example.com", i/5)
	return call("PATCH", format("%s/k%ds.%s?fieldManager=gitops", definitions, i, group),
		definition(group, format("K%d", i), 60, 1, ""), applyPatch...)
}

func manyDefinitions() {
	const n = 70
	meter.Row("crd-install-30k", n, func(i int) error {
		return call("POST", definitions, cloudDefinition(i))
	})
	meter.Row("crd-install-600k", 5, applyOperatorDefinition)
	meter.Row("crd-apply-unchanged-600k", 4, applyOperatorDefinition)
	meter.Row("crd-first-list", n, func(i int) error {
		return call("GET", format("/apis/g%d.cloud.example.com/v1/k%ds", i/7, i), "")
	})
	get("crd-list", 2, definitions)
	get("crd-list-protobuf", 2, definitions, "Accept", protobuf+",application/json")
	get("crd-list-table", 20, definitions, asTable...)
	get("discovery", 200, "/apis",
		"Accept", "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList")
	openAPI(cloudDefinition(n))
	meter.Row("namespace-sweep-one-kind", n, func(i int) error {
		path := format("/apis/g%d.cloud.example.com/v1/namespaces/default/k%ds", i/7, i)
		return call("DELETE", path, "")
	})
	get("metrics", 4, "/metrics", "Accept", "text/plain")
}

func openAPI(newDefinition string) {
	v2 := getter("/openapi/v2",
		"Accept", "application/com.github.proto-openapi.spec.v2@v1.0+protobuf", "Accept-Encoding", "gzip")
	get("openapi-v3-index-first", 1, "/openapi/v3")
	get("openapi-v3-group", 20, "/openapi/v3/apis/g0.operator.example.com/v1", "Accept-Encoding", "gzip")
	meter.Row("openapi-v2-first", 1, v2)
	meter.Row("openapi-v2-again", 4, v2)

	must("PATCH", definitions+"/k0s.g0.cloud.example.com", `{"metadata":{"labels":{"a":"b"}}}`, mergePatch...)
	meter.Settle()
	meter.Row("openapi-v2-after-label", 1, v2)

	must("POST", definitions, newDefinition)
	time.Sleep(2 * time.Second) // kube-apiserver establishes it in the background.
	meter.Settle()
	meter.Row("openapi-v2-after-new-crd", 1, v2)
}
