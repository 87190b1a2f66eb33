package main

// Reads of objects that are not stored as they are served: Secrets, which a setting may encrypt,
// and pods that kube-apiserver has stored as protobuf.

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"../meter"
)

func secrets() {
	path := namespace("vault", "") + "secrets"
	meter.Row("secret-create", 1500, creator(path, "s", secret))
	meter.Row("secret-get", 1500, func(i int) error {
		return call("GET", fmt.Sprint(path, "/s", i), "", inProtobuf...)
	})
	get("secret-list", 20, path, inProtobuf...)
	get("secret-list-metadata", 20, path, asMetadataList...)
	get("secret-list-by-label", 100, path+byLabel, inProtobuf...)

	path = namespace("releases", "") + "secrets"
	meter.Row("release-create", 60, creator(path, "s", release))
	get("release-list", 8, path, inProtobuf...)
	get("release-list-metadata", 40, path, asMetadataList...)
	get("release-list-table", 40, path, asTable...)
}

func migrated() {
	path := migratePods("migrated", 2000, pod)
	get("migrated-list-first", 1, path, inProtobuf...)
	get("migrated-list-again", 8, path, inProtobuf...)
	get("migrated-list-json", 8, path)
	get("migrated-list-table", 8, path, asTable...)
	get("migrated-list-metadata-first", 1, path, asMetadataList...)
}

// migratePods fills a new namespace with pods in protobuf, through the store's JSON gateway.
// It returns their path.
func migratePods(name string, n int, object func(string, int) string) string {
	path := namespace(name, "") + "pods"
	encoded := must("POST", path+"?dryRun=All", object("p", firstNumber), asProtobuf...)
	meter.Prepare(n, func(i int) error {
		key := format("/registry/pods/%s/p%d", name, firstNumber+i)
		put := format(`{"key":"%s","value":"%s"}`, encode(key), encode(renumber(encoded, "p", i)))
		response, err := http.Post(*store+"/v3/kv/put", "application/json", strings.NewReader(put))
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return errors.New("the store's gateway: " + response.Status)
		}
		return meter.Err(io.Copy(io.Discard, response.Body))
	})
	return path
}

func podReads() {
	const running = "status.phase=Running"
	readEachWay("pods", fill("pods-read", "pods", 2000, pod), 2000, running)
	readEachWay("migrated", migratePods("migrated-read", 2000, pod), 2000, running)
	readEachWay("migrated-large", migratePods("migrated-large", 500, largePod), 500, running)
}

func secretReads() {
	const certificates = "type=kubernetes.io/tls"
	readEachWay("secrets", fill("vault-read", "secrets", 1500, secret), 1500, certificates)
	readEachWay("releases", fill("releases-read", "secrets", 60, release), 60, certificates)
}

// fill creates a namespace with n objects that are numbered from firstNumber, and returns their path.
func fill(name, resource string, n int, object func(string, int) string) string {
	path := namespace(name, "") + resource
	create := creator(path, "p", object)
	meter.Prepare(n, func(i int) error { return create(firstNumber + i) })
	return path
}

// readEachWay reads n objects that were listed once before, and then changes each.
// No object matches the field selector, so only the search is timed.
func readEachWay(name, path string, n int, selector string) {
	meter.Prepare(1, getter(path, asProtobuf...))
	each := func(row, method, body string, headers ...string) {
		meter.Row(name+row, n, func(i int) error {
			return call(method, fmt.Sprint(path, "/p", firstNumber+i), body, headers...)
		})
	}
	each("-get", "GET", "", asProtobuf...)
	each("-get-json", "GET", "")
	each("-get-table", "GET", "", asTable...)
	meter.Row(name+"-ten-pages", 4, func(int) error { return readPages(path, n/10) })
	meter.Row(name+"-ten-table-pages", 4, func(int) error { return readPages(path, n/10, asTable...) })
	get(name+"-by-field", 100, path+"?fieldSelector="+url.QueryEscape(selector), asProtobuf...)
	get(name+"-by-name", 400, format("%s?fieldSelector=metadata.name%%3Dp%d", path, firstNumber), asProtobuf...)
	get(name+"-by-absent-label", 100, path+"?labelSelector=!app", asProtobuf...)
	get(name+"-metadata", 20, path, asMetadataList...)
	meter.Row(name+"-streaming-list", 4, streamingList(path, asProtobuf...))
	each("-patch", "PATCH", `{"metadata":{"labels":{"a":"b"}}}`, strategicPatch...)
	each("-delete", "DELETE", `{"gracePeriodSeconds":0}`, asProtobuf...)
}

func readPages(path string, limit int, headers ...string) error {
	for next := ""; ; {
		var page string
		query := format("?limit=%d&continue=%s", limit, url.QueryEscape(next))
		if err := into(&page, "GET", path+query, "", headers...); err != nil {
			return err
		}
		if next = field(page, "continue"); next == "" {
			return nil
		}
	}
}
