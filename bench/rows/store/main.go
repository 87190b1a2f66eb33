// The generator of bench/costs for etcd's API, with etcd's own client.
package main

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"flag"
	"fmt"
	"strings"
	"time"

	"../meter"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var (
	leader    = flag.String("leader", "", "the leader's client URL")
	followers = flag.String("followers", "", "the other members' client URLs, comma separated")

	ctx      = context.Background()
	prefix   = etcd.WithPrefix()
	trustAll = &tls.Config{InsecureSkipVerify: true}
	// The leader gets all requests of which a row says nothing else.
	client *etcd.Client
)

func main() {
	meter.Main(5*time.Millisecond, start, map[string]func(){
		"auth":    auth,
		"calls":   calls,
		"gateway": gateway,
		"idle":    idle,
		"leases":  leases,
		"locks":   locks,
		"ranges":  ranges,
		"streams": streams,
		"values":  values,
		"watches": watches,
	})
}

func start() {
	client = connect(0, "")
	meter.Prepare(1, func(int) error { return put("first", "v") })
}

func idle() {
	meter.Row("idle-10-seconds", 1, func(int) error {
		time.Sleep(10 * time.Second)
		return nil
	})
}

// connect counts the members from the leader, and round again. A user's password is their name.
func connect(member int, user string) *etcd.Client {
	urls := strings.Split(*leader+","+*followers, ",")
	config := etcd.Config{
		Endpoints:          []string{urls[member%len(urls)]},
		Username:           user,
		Password:           user,
		Logger:             zap.NewNop(),
		MaxCallSendMsgSize: 1 << 24,
	}
	if strings.HasPrefix(*leader, "https") {
		config.TLS = trustAll
	}
	return meter.Must(etcd.New(config))
}

// text looks like configuration: it compresses to about a third.
func text(size int) string {
	var text strings.Builder
	for text.Len() < size {
		fmt.Fprintf(&text, `{"host":"service-%s.example.internal","port":8080,"weight":1},`,
			rand.Text()[:10])
	}
	return text.String()[:size]
}

func put(key, value string, options ...etcd.OpOption) error {
	return meter.Err(client.Put(ctx, key, value, options...))
}

// get is a row of n equal requests.
func get(name string, n int, key string, options ...etcd.OpOption) {
	meter.Row(name, n, func(int) error { return meter.Err(client.Get(ctx, key, options...)) })
}

// hundred sends a hundred operations in each transaction.
func hundred(client *etcd.Client, operation func(int) etcd.Op) meter.Operation {
	return func(i int) error {
		operations := make([]etcd.Op, 100)
		for j := range operations {
			operations[j] = operation(i*100 + j)
		}
		return meter.Err(client.Txn(ctx).Then(operations...).Commit())
	}
}

func revision() int64 {
	return meter.Must(client.Get(ctx, "none")).Header.Revision
}
