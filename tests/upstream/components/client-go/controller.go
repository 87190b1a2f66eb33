package main

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/workqueue"
)

// smallController runs a controller as one begins: for each Crate a ConfigMap that it owns, out of an informer and a queue.
func smallController(ctx context.Context, c *cluster) {
	crates, drop := define(ctx, c, "crate", "Crate")
	defer drop()
	queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[string]())
	defer queue.ShutDown()
	enqueue := func(object any) {
		if key, err := cache.DeletionHandlingMetaNamespaceKeyFunc(object); err == nil {
			queue.Add(key)
		}
	}
	factory := dynamicinformer.NewFilteredDynamicSharedInformerFactory(c.dynamic, 0, c.namespace, nil)
	informer := factory.ForResource(schema.GroupVersionResource{Group: "judge.example", Version: "v1", Resource: "crates"})
	_ = must(informer.Informer().AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc: enqueue, UpdateFunc: func(_, object any) { enqueue(object) }, DeleteFunc: enqueue}))
	factory.Start(ctx.Done())
	factory.WaitForCacheSync(ctx.Done())
	go work(ctx, c, queue, informer.Lister())

	for i := range 10 {
		_ = must(crates.Create(ctx, custom("Crate", fmt.Sprintf("crate-%d", i), int64(i)), metav1.CreateOptions{}))
	}
	owned := func(count int) func(context.Context) bool {
		return func(ctx context.Context) bool {
			maps := must(c.client.CoreV1().ConfigMaps(c.namespace).List(ctx, metav1.ListOptions{LabelSelector: "app=judge"}))
			return len(maps.Items) == count
		}
	}
	eventually(ctx, "a ConfigMap for each", owned(10))
	done(crates.Delete(ctx, "crate-3", metav1.DeleteOptions{}))
	eventually(ctx, "the ConfigMap of the one that was deleted to be collected", owned(9))
}

func work(ctx context.Context, c *cluster, queue workqueue.TypedRateLimitingInterface[string], lister cache.GenericLister) {
	for {
		key, stopped := queue.Get()
		if stopped {
			return
		}
		if err := reconcile(ctx, c, key, lister); err != nil {
			queue.AddRateLimited(key)
		} else {
			queue.Forget(key)
		}
		queue.Done(key)
	}
}

func reconcile(ctx context.Context, c *cluster, key string, lister cache.GenericLister) error {
	found, err := lister.Get(key)
	if apierrors.IsNotFound(err) {
		return nil // the garbage collector does the rest
	} else if err != nil {
		return err
	}
	crate := found.(*unstructured.Unstructured)
	wanted := configMap(crate.GetName(), fmt.Sprint(specOf(crate, "size")))
	wanted.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(crate, crate.GroupVersionKind())}
	_, err = c.client.CoreV1().ConfigMaps(c.namespace).Create(ctx, wanted, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		return nil
	}
	return err
}
