package main

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/pager"
	watchtools "k8s.io/client-go/tools/watch"
)

func makeMaps(ctx context.Context, c *cluster, count int) {
	for i := range count {
		_ = must(c.client.CoreV1().ConfigMaps(c.namespace).Create(
			ctx, configMap(fmt.Sprintf("map-%03d", i), fmt.Sprint(i)), metav1.CreateOptions{}))
	}
}

func collections(ctx context.Context, c *cluster) {
	maps := c.client.CoreV1().ConfigMaps(c.namespace)
	makeMaps(ctx, c, 5)
	kept := configMap("kept", "")
	kept.Labels = nil
	_ = must(maps.Create(ctx, kept, metav1.CreateOptions{}))
	done(maps.DeleteCollection(ctx, metav1.DeleteOptions{}, metav1.ListOptions{LabelSelector: "app in (judge)"}))
	left := must(maps.List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=kept"}))
	all := must(maps.List(ctx, metav1.ListOptions{LabelSelector: "app"}))
	expect(len(left.Items) == 1 && len(all.Items) == 0, "%d and %d are left", len(left.Items), len(all.Items))
}

func pages(ctx context.Context, c *cluster) {
	maps := c.client.CoreV1().ConfigMaps(c.namespace)
	makeMaps(ctx, c, 25)
	asked := 0
	lister := pager.New(func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
		asked++
		return maps.List(ctx, options)
	})
	lister.PageSize = 10
	seen := map[string]bool{}
	// The selector leaves out what every namespace has.
	done(lister.EachListItem(ctx, metav1.ListOptions{LabelSelector: "app=judge"}, func(object runtime.Object) error {
		seen[object.(*corev1.ConfigMap).Name] = true
		return nil
	}))
	expect(len(seen) == 25 && asked == 3, "%d objects in %d pages", len(seen), asked)
	all := len(must(maps.List(ctx, metav1.ListOptions{})).Items)
	first := must(maps.List(ctx, metav1.ListOptions{Limit: 10}))
	remaining := first.RemainingItemCount
	expect(remaining != nil && *remaining == int64(all-10), "of %d remain %v", all, remaining)
	_, err := maps.List(ctx, metav1.ListOptions{Limit: 10, Continue: "nonsense"})
	expect(apierrors.IsBadRequest(err), "a wrong continue: %v", err)
}

func watches(ctx context.Context, c *cluster) {
	maps := c.client.CoreV1().ConfigMaps(c.namespace)
	list := must(maps.List(ctx, metav1.ListOptions{}))
	watcher := must(watchtools.NewRetryWatcherWithContext(ctx, list.ResourceVersion, &cache.ListWatch{
		WatchFuncWithContext: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			return maps.Watch(ctx, options)
		}}))
	defer watcher.Stop()
	created := must(maps.Create(ctx, configMap("seen", "1"), metav1.CreateOptions{}))
	created.Data["value"] = "2"
	_ = must(maps.Update(ctx, created, metav1.UpdateOptions{}))
	done(maps.Delete(ctx, "seen", metav1.DeleteOptions{}))
	for _, wanted := range []watch.EventType{watch.Added, watch.Modified, watch.Deleted} {
		event := nextOf(ctx, watcher, "seen")
		expect(event.Type == wanted, "%s instead of %s", event.Type, wanted)
	}
}

// nextOf waits for the next event of the ConfigMap of that name.
func nextOf(ctx context.Context, watcher watch.Interface, name string) watch.Event {
	for {
		select {
		case event := <-watcher.ResultChan():
			if found, ok := event.Object.(*corev1.ConfigMap); !ok || found.Name == name {
				return event
			}
		case <-ctx.Done():
			fail("no event of %s", name)
		}
	}
}
