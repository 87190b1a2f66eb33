package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"../meter"
	etcd "go.etcd.io/etcd/client/v3"
)

func values() {
	for _, size := range []struct {
		name     string
		bytes, n int
	}{{"100k", 100_000, 200}, {"1m", 1_000_000, 30}} {
		value, keys := text(size.bytes), "/"+size.name+"/"
		meter.Row("put-"+size.name, size.n, func(i int) error { return put(fmt.Sprint(keys, i), value) })
		meter.Row("get-"+size.name, size.n, func(i int) error {
			return meter.Err(client.Get(ctx, fmt.Sprint(keys, i)))
		})
		get("range-of-"+size.name, 4, keys, prefix)
	}
}

// key goes through 100,000 keys, so that neighbours are not written together.
func key(i int) string {
	return fmt.Sprintf("/k/%06d", i*7919%100000)
}

// ranges writes 100,000 keys, and half of them again.
func ranges() {
	empty := revision()
	meter.Row("txn-100-puts", 1000, hundred(client, func(i int) etcd.Op {
		return etcd.OpPut(key(i), text(256))
	}))
	filled := revision()
	meter.Row("txn-100-gets", 300, hundred(client, func(i int) etcd.Op { return etcd.OpGet(key(i)) }))
	meter.Row("txn-100-overwrites", 500, hundred(client, func(i int) etcd.Op {
		return etcd.OpPut(key(i), text(256), etcd.WithPrevKV())
	}))
	eachRange("-1k", "/k/001", 100, filled)
	eachRange("-100k", "/k/", 4, filled)
	meter.Row("get-old-revision", 2000, func(i int) error {
		return meter.Err(client.Get(ctx, key(i), etcd.WithRev(filled)))
	})
	catchUp(empty, filled)
	maintenance()
}

func eachRange(size, keys string, n int, filled int64) {
	get("range"+size, n, keys, prefix)
	get("range-count"+size, n*4, keys, prefix, etcd.WithCountOnly())
	get("range-keys"+size, n, keys, prefix, etcd.WithKeysOnly())
	get("range-limit-10"+size, n*4, keys, prefix, etcd.WithLimit(10))
	get("range-last-key"+size, n, keys, etcd.WithLastKey()...)
	get("range-first-created"+size, n, keys, etcd.WithFirstCreate()...)
	get("range-by-mod"+size, n, keys, prefix, etcd.WithSort(etcd.SortByModRevision, etcd.SortDescend))
	get("range-by-value"+size, n, keys, prefix, etcd.WithSort(etcd.SortByValue, etcd.SortAscend),
		etcd.WithLimit(10))
	get("range-changed-since"+size, n, keys, prefix, etcd.WithMinModRev(filled+490))
	get("range-old-revision"+size, n, keys, prefix, etcd.WithRev(filled))
}

func catchUp(empty, filled int64) {
	during, cancel := context.WithCancel(ctx)
	fromStart := etcd.WithRev(empty + 1)
	meter.RowWithEvents("catch-up-150k-events", 1, 150000, func(int) error {
		return watch(during, client, "/k/", prefix, fromStart)
	})
	meter.RowWithEvents("catch-up-with-previous", 1, 50000, func(int) error {
		return watch(during, client, "/k/", prefix, etcd.WithRev(filled+1), etcd.WithPrevKV())
	})
	meter.RowWithEvents("catch-up-one-key", 1, 2, func(int) error {
		return watch(during, client, key(49999), fromStart)
	})
	meter.RowWithEvents("catch-up-200-keys", 200, 400, func(i int) error {
		return watch(during, client, key(i*250), fromStart)
	})
	meter.RowWithEvents("catch-up-100-prefixes", 100, 100000, func(i int) error {
		return watch(during, client, fmt.Sprintf("/k/%03d", i), prefix, fromStart)
	})
	cancel()
	time.Sleep(time.Second) // The last row does not wait for all of its events.
	meter.Settle()
}

func maintenance() {
	compact := func(int) error {
		return meter.Err(client.Compact(ctx, revision(), etcd.WithCompactPhysical()))
	}
	meter.Row("hashkv", 1, func(int) error { return meter.Err(client.HashKV(ctx, *leader, 0)) })
	meter.Row("snapshot", 1, func(int) error {
		return meter.Err(io.Copy(io.Discard, meter.Must(client.Snapshot(ctx))))
	})
	meter.Row("status", 500, func(int) error { return meter.Err(client.Status(ctx, *leader)) })
	meter.Row("compact-50k", 1, compact)
	meter.Row("delete-100k", 1, func(int) error { return meter.Err(client.Delete(ctx, "/k/", prefix)) })
	get("range-of-deleted-100k", 20, "/k/", prefix)
	meter.Row("compact-100k-deleted", 1, compact)
	meter.Row("defragment", 1, func(int) error { return meter.Err(client.Defragment(ctx, *leader)) })
}
