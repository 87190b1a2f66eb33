package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"../meter"
	pb "go.etcd.io/etcd/api/etcdserverpb"
	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

func grant(seconds int64) etcd.LeaseID {
	return meter.Must(client.Grant(ctx, seconds)).ID
}

func leases() {
	const n = 2000
	ids := make([]etcd.LeaseID, n)
	attach := func(i int, id etcd.LeaseID) error { return put(fmt.Sprint("/l/", i), "v", etcd.WithLease(id)) }
	meter.Row("lease-grant", n, func(i int) error {
		ids[i] = grant(600)
		return nil
	})
	meter.Row("lease-put", n, func(i int) error { return attach(i, ids[i]) })
	throughFollower(ids)
	meter.Row("lease-list-2000", 100, func(int) error { return meter.Err(client.Leases(ctx)) })
	meter.Row("lease-revoke", n, func(i int) error { return meter.Err(client.Revoke(ctx, ids[i])) })

	during, cancel := context.WithCancel(ctx)
	defer cancel()
	meter.Check(watch(during, client, "/l/", prefix, etcd.WithFilterPut()))
	// All leases end within two seconds after the row has begun.
	begin := time.Now().Add(15 * time.Second)
	meter.Prepare(n, func(i int) error { return attach(i, grant(int64(time.Until(begin).Seconds())+2)) })
	time.Sleep(time.Until(begin))
	meter.RowWithEvents("lease-expiry", n, n, func(int) error { return nil })
}

// throughFollower has the calls that a follower must pass on to the leader.
func throughFollower(ids []etcd.LeaseID) {
	follower := connect(1, "")
	defer follower.Close()
	stream := meter.Must(pb.NewLeaseClient(follower.ActiveConnection()).LeaseKeepAlive(ctx))
	var oneAtATime sync.Mutex
	meter.Row("lease-keep-alive", len(ids), func(i int) error {
		oneAtATime.Lock()
		defer oneAtATime.Unlock()
		if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(ids[i])}); err != nil {
			return err
		}
		return meter.Err(stream.Recv())
	})
	meter.Row("lease-time-to-live", 1000, func(i int) error {
		return meter.Err(follower.TimeToLive(ctx, ids[i], etcd.WithAttachedKeys()))
	})
}

func locks() {
	for _, n := range []int{1, 100} {
		sessions := make([]*concurrency.Session, n)
		meter.Prepare(n, func(i int) (err error) {
			sessions[i], err = concurrency.NewSession(client)
			return err
		})
		takeTurns("lock", sessions, func(session *concurrency.Session) error {
			mutex := concurrency.NewMutex(session, "/lock")
			return errors.Join(mutex.Lock(ctx), mutex.Unlock(ctx))
		})
		takeTurns("elect", sessions, func(session *concurrency.Session) error {
			election := concurrency.NewElection(session, "/elect")
			return errors.Join(election.Campaign(ctx, "v"), election.Resign(ctx))
		})
		meter.Prepare(n, func(i int) error { return sessions[i].Close() })
	}
}

// takeTurns is a row whose one operation is 300 turns of all the sessions together.
func takeTurns(name string, sessions []*concurrency.Session, turn func(*concurrency.Session) error) {
	const turns = 300
	meter.Row(fmt.Sprintf("%s-%d-turns-of-%d", name, turns, len(sessions)), 1, func(int) error {
		failures := make([]error, len(sessions))
		var group sync.WaitGroup
		for i, session := range sessions {
			group.Go(func() {
				for left := turns / len(sessions); left > 0 && failures[i] == nil; left-- {
					failures[i] = turn(session)
				}
			})
		}
		group.Wait()
		return errors.Join(failures...)
	})
}
