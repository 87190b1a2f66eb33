package main

import (
	"crypto/rand"
	"fmt"
	"io"
	"strings"
	"time"

	"../meter"
)

// A customKind has the versions v1 and v2, and 300 kB of schema.
type customKind struct {
	name       string
	conversion string
}

func (kind customKind) definition() string {
	return definition("example.com", kind.name, 30, 2, kind.conversion)
}

func (kind customKind) definitionPath() string {
	return format("%s/%ss.example.com", definitions, strings.ToLower(kind.name))
}

func (kind customKind) path(version int) string {
	return format("/apis/example.com/v%d/namespaces/default/%ss", version, strings.ToLower(kind.name))
}

func (kind customKind) install() {
	must("POST", definitions, kind.definition())
	time.Sleep(3 * time.Second) // kube-apiserver delays the creations of the first two seconds.
	meter.Prepare(1, getter(kind.path(2)))
}

// object has about 250 bytes for each route.
func (kind customKind) object(version, i, routes int, note string) string {
	route := func(route int) string {
		return format(`{
			"name":"route-%[1]d",
			"host":"service-%[1]d.team-%[2]d.example.com",
			"port":%[3]d,
			"timeout":"30s",
			"headers":[
				{"name":"x-tenant","value":"tenant-%[2]d"},
				{"name":"x-forwarded-prefix","value":"/api/v1/some/longer/path/of/service-%[1]d"}]}`,
			route, i, 1000+route)
	}
	return format(`{
			"apiVersion":"example.com/v%d",
			"kind":"%s",
			%s,
			"spec":{"class":"c%d","note":"%s","routes":[%s]}}`,
		version, kind.name, metadata("o", i), i%100, note, repeat(routes, route))
}

func statusPatcher(path string) meter.Operation {
	return func(i int) error {
		patch := format(`{"status":{"phase":"%s"}}`, rand.Text())
		return call("PATCH", format("%s/o%d/status", path, i), patch, mergePatch...)
	}
}

func custom() {
	for _, objects := range []struct {
		size      string
		n, routes int
	}{{"3k", 400, 12}, {"100k", 12, 400}} {
		kind := customKind{name: "Plain" + objects.size}
		kind.install()
		writeCustom(kind, "-"+objects.size, objects.n, objects.routes)
		readCustom(kind, "-"+objects.size, objects.n)
	}
}

func writeCustom(kind customKind, size string, n, routes int) {
	path := kind.path(1)
	meter.Row("cr-create"+size, n, func(i int) error {
		return call("POST", path, kind.object(1, i, routes, "a"))
	})
	latest := make([]string, n)
	each := func(name string, n int, method, suffix string, body func(int) string, headers ...string) {
		meter.Row(name+size, n, func(i int) error {
			return into(&latest[i], method, fmt.Sprint(path, "/o", i, suffix), body(i), headers...)
		})
	}
	each("cr-get", n, "GET", "", func(int) string { return "" })
	each("cr-update", n/4, "PUT", "", func(i int) string {
		return strings.Replace(latest[i], `"note":"a"`, `"note":"b"`, 1)
	})
	each("cr-status-update", n/4, "PUT", "/status", func(i int) string {
		return strings.Replace(latest[i], "{", `{"status":{"phase":"Up"},`, 1)
	})
	for _, name := range []string{"cr-apply", "cr-apply-unchanged"} {
		each(name, n/4, "PATCH", "?fieldManager=gitops&force=true",
			func(i int) string { return kind.object(1, i, routes, "c") }, applyPatch...)
	}
}

func readCustom(kind customKind, size string, n int) {
	path := kind.path(1)
	get("cr-list"+size, 8, path)
	get("cr-list-table"+size, 8, path, asTable...)
	get("cr-list-metadata"+size, 8, path, asMetadataList...)
	get("cr-list-by-label"+size, 100, path+byLabel)
	get("cr-list-by-field"+size, 100, path+"?fieldSelector=spec.class%3Dc7")
	get("cr-list-other-version"+size, 4, kind.path(2))
	meter.Row("cr-streaming-list"+size, 4, streamingList(path))
	stop := watchAll(20, path)
	meter.RowWithEvents("cr-to-20-watches"+size, n/4, n/4*20, statusPatcher(path))
	stop()

	// An operator's upgrade adds a field with a default, and the stored objects stay as they are.
	upgraded := strings.ReplaceAll(kind.definition(),
		`"note":`, `"added":{"type":"string","default":"x"},"note":`)
	must("PATCH", kind.definitionPath(), upgraded, mergePatch...)
	time.Sleep(time.Second)
	meter.Prepare(1, getter(path))
	get("cr-list-after-upgrade"+size, 4, path)
	get("cr-metadata-after-upgrade"+size, 1, path, asMetadataList...)
	meter.Row("cr-deletecollection"+size, 1, func(int) error { return call("DELETE", path, "") })
}

// convert uses v2, which a webhook converts to and from the stored v1. It has 500 objects of 3 kB
// at first, and then 700 more of 200 kB.
func convert() {
	kind := customKind{"Hooked", format(`"conversion":{
		"strategy":"Webhook",
		"webhook":{"conversionReviewVersions":["v1"],"clientConfig":%s}},`, clientConfig("convert"))}
	kind.install()
	stored, converted := kind.path(1), kind.path(2)
	meter.Prepare(400, func(i int) error { return call("POST", stored, kind.object(1, 100+i, 12, "a")) })
	meter.Row("converted-create", 100, func(i int) error {
		return call("POST", converted, kind.object(2, i, 12, "a"))
	})
	meter.Row("converted-status-patch", 100, statusPatcher(converted))
	get("converted-list-first", 1, converted)
	get("converted-list-again", 8, converted)
	get("converted-list-by-label", 40, converted+byLabel)
	from := watchPath(converted)
	stop := startWatches(200, func(i int) io.ReadCloser {
		return openWatch(i, format("%s&labelSelector=app%%3Da%d", from, i%100))
	})
	meter.RowWithEvents("converted-to-200-selectors", 60, 120, statusPatcher(stored))
	stop()

	meter.Prepare(700, func(i int) error {
		object := kind.object(1, 500+i, 1, "a")
		return call("POST", stored, strings.Replace(object, "mark-0", strings.Repeat("x", 200_000), 1))
	})
	meter.Prepare(1, getter(converted))
	get("converted-140m-list-again", 1, converted)
	get("converted-140m-no-match", 1, converted+"?labelSelector=none")
	must("DELETE", kind.definitionPath(), "")
	meter.Settle()
}
