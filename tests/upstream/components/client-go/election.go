package main

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

// stand lets a candidate run until the context ends; the channel says when it leads.
func stand(ctx context.Context, c *cluster, identity string) <-chan struct{} {
	leads := make(chan struct{})
	lock := must(resourcelock.New(resourcelock.LeasesResourceLock, c.namespace, "judge", c.client.CoreV1(),
		c.client.CoordinationV1(), resourcelock.ResourceLockConfig{Identity: identity}))
	elector := must(leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: lock, LeaseDuration: 3 * time.Second, RenewDeadline: 2 * time.Second, RetryPeriod: 200 * time.Millisecond,
		ReleaseOnCancel: true, Name: "judge",
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(context.Context) { close(leads) }, OnStoppedLeading: func() {}}}))
	go elector.Run(ctx)
	return leads
}

func election(ctx context.Context, c *cluster) {
	first, resign := context.WithCancel(ctx)
	defer resign()
	waitFor(ctx, "the first leader", stand(first, c, "first"))
	second := stand(ctx, c, "second")
	select {
	case <-second:
		expect(false, "two lead at once")
	case <-time.After(time.Second):
	}
	resign()
	waitFor(ctx, "the second leader", second)
	lease := must(c.client.CoordinationV1().Leases(c.namespace).Get(ctx, "judge", metav1.GetOptions{}))
	expect(*lease.Spec.HolderIdentity == "second" && *lease.Spec.LeaseTransitions >= 1, "the lease says %+v", lease.Spec)
}

func waitFor(ctx context.Context, what string, happened <-chan struct{}) {
	select {
	case <-happened:
	case <-ctx.Done():
		fail("waited in vain for %s", what)
	}
}
