package main

import (
	"context"
	"strconv"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/restmapper"
	"k8s.io/client-go/scale"
	"k8s.io/client-go/util/retry"
)

// conflicts: of many that count up at once, none is lost.
func conflicts(ctx context.Context, c *cluster) {
	maps := c.client.CoreV1().ConfigMaps(c.namespace)
	_ = must(maps.Create(ctx, configMap("count", "0"), metav1.CreateOptions{}))
	add := func() error {
		current, err := maps.Get(ctx, "count", metav1.GetOptions{})
		if err != nil {
			return err
		}
		number, _ := strconv.Atoi(current.Data["value"])
		current.Data["value"] = strconv.Itoa(number + 1)
		_, err = maps.Update(ctx, current, metav1.UpdateOptions{})
		return err
	}
	backoff := retry.DefaultBackoff
	backoff.Steps = 50
	backoff.Factor = 1
	errs := make(chan error, 10)
	var all sync.WaitGroup
	for range cap(errs) {
		all.Add(1)
		go func() {
			defer all.Done()
			errs <- retry.RetryOnConflict(backoff, add)
		}()
	}
	all.Wait()
	for range cap(errs) {
		done(<-errs)
	}
	count := must(maps.Get(ctx, "count", metav1.GetOptions{})).Data["value"]
	expect(count == strconv.Itoa(cap(errs)), "counted to %s", count)
}

func scales(ctx context.Context, c *cluster) {
	deployments := c.client.AppsV1().Deployments(c.namespace)
	_ = must(deployments.Create(ctx, deployment("app", 1), metav1.CreateOptions{}))
	client := c.client.Discovery()
	mapper := restmapper.NewDeferredDiscoveryRESTMapper(memory.NewMemCacheClient(client))
	scaler := must(scale.NewForConfig(c.config, mapper, dynamic.LegacyAPIPathResolverFunc,
		scale.NewDiscoveryScaleKindResolver(client))).Scales(c.namespace)
	// The cluster's own controllers write the Deployment, too.
	done(retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		current := must(scaler.Get(ctx, deploymentsResource.GroupResource(), "app", metav1.GetOptions{}))
		expect(current.Spec.Replicas == 1 && current.Status.Selector == "app=app", "scale: %+v", current)
		current.Spec.Replicas = 2
		_, err := scaler.Update(ctx, deploymentsResource.GroupResource(), current, metav1.UpdateOptions{})
		return err
	}))
	_ = must(scaler.Patch(ctx, deploymentsResource, "app", types.MergePatchType, []byte(`{"spec":{"replicas":3}}`),
		metav1.PatchOptions{}))
	typed := must(deployments.GetScale(ctx, "app", metav1.GetOptions{}))
	expect(typed.Spec.Replicas == 3, "typed scale: %+v", typed)
	typed.Spec.Replicas = 0
	typed.ResourceVersion = "" // whatever it is by now
	_ = must(deployments.UpdateScale(ctx, "app", typed, metav1.UpdateOptions{}))
	expect(*must(deployments.Get(ctx, "app", metav1.GetOptions{})).Spec.Replicas == 0, "not scaled")
}

// lifetimes: a finalizer holds an object that is deleted; what it owned goes after it.
func lifetimes(ctx context.Context, c *cluster) {
	maps := c.client.CoreV1().ConfigMaps(c.namespace)
	owner := configMap("owner", "")
	owner.Finalizers = []string{"example.org/judge"}
	owner = must(maps.Create(ctx, owner, metav1.CreateOptions{}))
	owned := configMap("owned", "")
	owned.OwnerReferences = []metav1.OwnerReference{
		{APIVersion: "v1", Kind: "ConfigMap", Name: owner.Name, UID: owner.UID}}
	_ = must(maps.Create(ctx, owned, metav1.CreateOptions{}))

	done(maps.Delete(ctx, "owner", metav1.DeleteOptions{}))
	held := must(maps.Get(ctx, "owner", metav1.GetOptions{}))
	expect(held.DeletionTimestamp != nil, "deleted, but not marked so")
	_ = must(maps.Get(ctx, "owned", metav1.GetOptions{}))
	held.Finalizers = nil
	_ = must(maps.Update(ctx, held, metav1.UpdateOptions{}))
	gone := func(name string) bool {
		_, err := maps.Get(ctx, name, metav1.GetOptions{})
		return apierrors.IsNotFound(err)
	}
	expect(gone("owner"), "it stayed without its finalizer")
	eventually(ctx, "what it owned to be collected", func(context.Context) bool { return gone("owned") })
}
