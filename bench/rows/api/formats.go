package main

import (
	"fmt"
	"strings"

	"../meter"
)

const yaml = "application/yaml"

// formats has the encodings and the kinds of patches that the other groups do not use.
func formats() {
	path := namespace("formats", "")
	eachFormat("pod", path+"pods", 300, pod)
	eachFormat("large-pod", namespace("large-formats", "")+"pods", 100, largePod)
	eachFormat("configmap-1m", path+"configmaps", 8, dashboard)
}

func eachFormat(name, path string, n int, object func(string, int) string) {
	inJSON := must("POST", path+"?dryRun=All", strings.Replace(object("o", firstNumber),
		`"metadata":{`, `"metadata":{"managedFields":[{}],`, 1))
	inYAML := must("POST", path+"?dryRun=All", inJSON, "Accept", yaml)
	meter.Row(name+"-dry-run-strict", n, func(i int) error {
		return call("POST", path+"?dryRun=All&fieldValidation=Strict", renumber(inJSON, "o", i))
	})
	meter.Row(name+"-create-yaml", n, func(i int) error {
		return call("POST", path, renumber(inYAML, "o", i), "Content-Type", yaml)
	})
	each := func(row, method, query string, body func(int) string, headers ...string) {
		meter.Row(name+row, n, func(i int) error {
			return call(method, fmt.Sprint(path, "/o", firstNumber+i, query), body(i), headers...)
		})
	}
	always := func(body string) func(int) string { return func(int) string { return body } }
	each("-get-yaml", "GET", "", always(""), "Accept", yaml)
	each("-get-pretty", "GET", "?pretty=true", always(""))
	get(name+"-list-yaml", 2, path, "Accept", yaml)
	get(name+"-list-gzip", 8, path, "Accept", protobuf, "Accept-Encoding", "gzip")
	get(name+"-list-json-gzip", 8, path, "Accept-Encoding", "gzip")
	each("-merge-patch", "PATCH", "", always(`{"metadata":{"labels":{"a":"b"}}}`), mergePatch...)
	each("-json-patch", "PATCH", "", always(`[{"op":"replace","path":"/metadata/labels/a","value":"c"}]`),
		"Content-Type", "application/json-patch+json")

	typed := format(`{"apiVersion":"v1","kind":"%s",`, field(inJSON, "kind"))
	manifest := strings.Replace(object("applied", firstNumber), "{", typed, 1)
	for _, row := range []string{"-apply-new", "-apply-unchanged"} {
		meter.Row(name+row, n, func(i int) error {
			return call("PATCH", format("%s/applied%d?fieldManager=gitops", path, firstNumber+i),
				renumber(manifest, "applied", i), applyPatch...)
		})
	}
}
