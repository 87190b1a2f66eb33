package main

import (
	"context"
	"fmt"
	"io"

	"../meter"
	pb "go.etcd.io/etcd/api/etcdserverpb"
	etcd "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// calls has the small requests that the other groups do not send.
func calls() {
	const n = 1000
	follower := connect(1, "")
	defer follower.Close()
	keyOf := func(i int) string { return fmt.Sprint("/c/", i) }
	meter.Row("member-list", n, func(int) error { return meter.Err(client.MemberList(ctx)) })
	meter.Row("alarm-list", n, func(int) error { return meter.Err(client.AlarmList(ctx)) })
	meter.Row("follower-put", n, func(i int) error { return meter.Err(follower.Put(ctx, keyOf(i), text(256))) })
	meter.Row("follower-get", n, func(i int) error { return meter.Err(follower.Get(ctx, keyOf(i))) })
	meter.Row("serializable-get", n, func(i int) error {
		return meter.Err(follower.Get(ctx, keyOf(i), etcd.WithSerializable()))
	})
	meter.Row("txn-nested", n, func(i int) error {
		exists := []etcd.Cmp{etcd.Compare(etcd.Version(keyOf(i)), ">", 0)}
		inner := etcd.OpTxn(exists, []etcd.Op{etcd.OpPut(keyOf(i), text(256))}, nil)
		return meter.Err(client.Txn(ctx).If(exists...).Then(inner, etcd.OpGet(keyOf(i))).Commit())
	})
	meter.Row("txn-compare-1000-keys", 200, func(int) error {
		return meter.Err(client.Txn(ctx).If(etcd.Compare(etcd.Version("/c/"), ">", 0).WithPrefix()).Commit())
	})
	meter.Row("delete-with-previous", n, func(i int) error {
		return meter.Err(client.Delete(ctx, keyOf(i), etcd.WithPrevKV()))
	})
	request("json-member-list", 500, "/v3/cluster/member/list", "{}")
	request("json-status", 500, "/v3/maintenance/status", "{}")
	request("version", 500, "/version", "")
	request("readyz", 500, "/readyz", "")
}

// streams sends many keys, and large values, in several messages.
func streams() {
	meter.Prepare(500, hundred(client, func(i int) etcd.Op {
		return etcd.OpPut(fmt.Sprintf("/s/%05d", i*7919%50000), text(256))
	}))
	meter.Row("range-stream-1k", 100, func(int) error { return streamRange("/s/01", 1000) })
	meter.Row("range-stream-50k", 4, func(int) error { return streamRange("/s/", 50000) })

	const n, watchers = 20, 10
	during, cancel := context.WithCancel(ctx)
	defer cancel()
	meter.Prepare(watchers, func(i int) error { return watch(during, connect(i, ""), "/big/", prefix) })
	before, value := revision(), text(1_000_000)
	meter.RowWithEvents("put-1m-to-10-watches", n, n*watchers, func(i int) error {
		return put(fmt.Sprint("/big/", i), value)
	})
	meter.RowWithEvents("catch-up-1m-in-fragments", 1, n, func(int) error {
		return watch(during, client, "/big/", prefix, etcd.WithRev(before+1), etcd.WithFragment())
	})
	meter.Row("range-stream-of-1m", 4, func(int) error { return streamRange("/big/", n) })
}

// streamRange reads a prefix that has that many keys. Before 3.7, etcd has no RangeStream, and its
// client no method for it. Such a server gets a Range instead.
func streamRange(keys string, count int) error {
	stream := meter.Must(client.ActiveConnection().NewStream(ctx, &grpc.StreamDesc{ServerStreams: true},
		"/etcdserverpb.KV/RangeStream", grpc.MaxCallRecvMsgSize(1<<30)))
	// An error of the stream is reported when it is read.
	_ = stream.SendMsg(&pb.RangeRequest{Key: []byte(keys), RangeEnd: []byte(etcd.GetPrefixRangeEnd(keys))})
	for {
		var message wrapperspb.BytesValue // A RangeStreamResponse has the same field 1.
		switch err := stream.RecvMsg(&message); {
		case status.Code(err) == codes.Unimplemented:
			return meter.Err(client.Get(ctx, keys, prefix))
		case err == io.EOF && count == 0:
			return nil
		case err != nil:
			return fmt.Errorf("with %d keys left: %w", count, err)
		}
		var part pb.RangeResponse
		meter.Check(part.Unmarshal(message.Value))
		count -= len(part.Kvs)
	}
}
