package main

import (
	"context"
	"fmt"

	"../meter"
	etcd "go.etcd.io/etcd/client/v3"
)

// watch returns once the watch is created, and counts its events until the context ends.
func watch(during context.Context, client *etcd.Client, key string, options ...etcd.OpOption) error {
	responses := client.Watch(during, key, append(options, etcd.WithCreatedNotify())...)
	created := <-responses
	go func() {
		for response := range responses {
			meter.Events.Add(int64(len(response.Events)))
		}
	}()
	return created.Err()
}

// watches spreads 200 connections over the members.
func watches() {
	const n = 200
	clients := make([]*etcd.Client, n)
	meter.Row("connect", n, func(i int) error {
		clients[i] = connect(i, "")
		return meter.Err(clients[i].Get(ctx, "none"))
	})
	meter.Row("watch-10000-prefixes", 10000, func(i int) error {
		return watch(ctx, clients[i%n], fmt.Sprintf("/w/%d/", i), prefix)
	})
	meter.RowWithEvents("put-among-10000-watches", 1000, 1000, func(i int) error {
		return put(fmt.Sprintf("/w/%d/a", i*7), "v")
	})
	meter.Row("progress-of-50-watches", 1000, func(i int) error { return clients[i%n].RequestProgress(ctx) })
	meter.Prepare(n, func(i int) error { return watch(ctx, clients[i], "/all") })
	meter.RowWithEvents("put-to-200-connections", 100, 100*n, func(int) error {
		return put("/all", text(1000))
	})
	meter.Row("disconnect-50-watches", n, func(i int) error {
		clients[i].Close() // It reports the watches that it has cancelled as an error.
		return nil
	})
}
