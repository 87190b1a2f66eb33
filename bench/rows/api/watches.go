package main

import (
	"fmt"
	"io"
	"net/http"

	"../meter"
)

const (
	// Every event has its type as text, also in protobuf.
	modified = "MODIFIED"

	sendInitialEvents = "?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan" +
		"&allowWatchBookmarks=true"
)

var watchClients = func() (clients []*http.Client) {
	for range 20 {
		clients = append(clients, newClient())
	}
	return clients
}()

// watchPath returns the path for watching a collection from now on.
func watchPath(collection string) string {
	version := field(must("GET", collection+"?limit=1", ""), "resourceVersion")
	return collection + "?watch=1&resourceVersion=" + version
}

func openWatch(i int, path string, headers ...string) io.ReadCloser {
	return meter.Must(open(watchClients[i%len(watchClients)], "GET", path, "", headers...))
}

// startWatches counts the changes that n watches report, and returns the function that ends them.
func startWatches(n int, start func(int) io.ReadCloser) func() {
	streams := make([]io.ReadCloser, n)
	for i := range streams {
		streams[i] = start(i)
		go meter.CountEvents(streams[i], modified)
	}
	return func() {
		for _, stream := range streams {
			stream.Close()
		}
	}
}

// watchAll starts n equal watches of a collection.
func watchAll(n int, collection string, headers ...string) func() {
	path := watchPath(collection)
	return startWatches(n, func(i int) io.ReadCloser { return openWatch(i, path, headers...) })
}

// streamingList reads the objects of a collection as a watch's initial events, up to the bookmark.
func streamingList(collection string, headers ...string) meter.Operation {
	return func(int) error {
		stream, err := open(client, "GET", collection+sendInitialEvents, "", headers...)
		if err != nil {
			return err
		}
		defer stream.Close()
		return meter.ReadUntil(stream, "k8s.io/initial-events-end", 1)
	}
}

// watchForms changes an annotation while 20 clients watch, in each form that an event can have.
func watchForms() {
	path := namespace("watched", "")
	watchEachForm("pod", path+"pods", 200, pod)
	watchEachForm("release", path+"secrets", 10, release)
}

func watchEachForm(kind, path string, n int, object func(string, int) string) {
	const watches = 20
	meter.Prepare(n, creator(path, "o", object))
	row := func(form string, stop func()) {
		defer stop()
		meter.Settle()
		meter.RowWithEvents(kind+"-to-20-"+form+"-watches", n, n*watches, func(i int) error {
			patch := format(`{"metadata":{"annotations":{"m":"%s"}}}`, form)
			return call("PATCH", fmt.Sprint(path, "/o", i), patch, strategicPatch...)
		})
	}
	row("protobuf", watchAll(watches, path, asProtobuf...))
	row("json", watchAll(watches, path))
	row("table", watchAll(watches, path, asTable...))
	row("metadata", watchAll(watches, path, "Accept", protobuf+";as=PartialObjectMetadata"+metaV1))
	from := watchPath(path)
	row("websocket", startWatches(watches, func(int) io.ReadCloser {
		return meter.Must(upgrade("GET", from, "websocket"))
	}))
	meter.Row(kind+"-watch-catch-up", 20, func(int) error {
		stream := openWatch(0, from, asProtobuf...)
		defer stream.Close()
		return meter.ReadUntil(stream, modified, n)
	})
}
