package main

import (
	"context"
	"strings"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/metadata/metadatainformer"
	"k8s.io/client-go/tools/cache"
)

// counts of what a handler was told.
type counts struct{ added, updated, deleted atomic.Int32 }

func (n *counts) handler() cache.ResourceEventHandlerFuncs {
	return cache.ResourceEventHandlerFuncs{
		AddFunc:    func(any) { n.added.Add(1) },
		UpdateFunc: func(any, any) { n.updated.Add(1) },
		DeleteFunc: func(any) { n.deleted.Add(1) },
	}
}

func informersOfFactory(ctx context.Context, c *cluster) {
	makeMaps(ctx, c, 20)
	factory := informers.NewSharedInformerFactoryWithOptions(c.client, 0, informers.WithNamespace(c.namespace))
	maps := factory.Core().V1().ConfigMaps()
	_ = factory.Apps().V1().Deployments().Informer()
	_ = factory.Core().V1().Pods().Informer()
	told := &counts{}
	_ = must(maps.Informer().AddEventHandler(told.handler()))
	stop := make(chan struct{})
	defer factory.Shutdown()
	defer close(stop)
	factory.Start(stop)
	for kind, synced := range factory.WaitForCacheSync(ctx.Done()) {
		expect(synced, "no list of %v", kind)
	}
	found := must(maps.Lister().ConfigMaps(c.namespace).List(labels.SelectorFromSet(labels.Set{"app": "judge"})))
	expect(len(found) == 20, "%d in the cache", len(found))
	expectStreamed(c, "/configmaps")

	client := c.client.CoreV1().ConfigMaps(c.namespace)
	_ = must(client.Patch(ctx, "map-000", types.MergePatchType, []byte(`{"data":{"value":"new"}}`), metav1.PatchOptions{}))
	done(client.Delete(ctx, "map-001", metav1.DeleteOptions{}))
	eventually(ctx, "the informer to be told", func(context.Context) bool {
		return told.added.Load() >= 20 && told.updated.Load() >= 1 && told.deleted.Load() == 1
	})
	changed := must(maps.Lister().ConfigMaps(c.namespace).Get("map-000"))
	expect(changed.Data["value"] == "new", "the cache has %v", changed.Data)
}

// expectStreamed: an informer's first list came as events of its watch, not as a list of its own.
func expectStreamed(c *cluster, collection string) {
	streamed := c.requests.with("GET", collection, "sendInitialEvents=true")
	expect(len(streamed) > 0, "no streamed list of %s: %q", collection, c.requests.with("GET", collection))
	for _, line := range c.requests.with("GET", collection) {
		expect(strings.Contains(line, "watch=true"), "fell back to %s", line)
	}
}

func metadataOnly(ctx context.Context, c *cluster) {
	maps := corev1.SchemeGroupVersion.WithResource("configmaps")
	makeMaps(ctx, c, 3)
	client := must(metadata.NewForConfig(c.config))
	one := must(client.Resource(maps).Namespace(c.namespace).Get(ctx, "map-000", metav1.GetOptions{}))
	expect(one.Labels["app"] == "judge", "got %+v", one)
	list := must(client.Resource(maps).Namespace(c.namespace).List(ctx, metav1.ListOptions{}))
	expect(len(list.Items) >= 3, "%d listed", len(list.Items))

	factory := metadatainformer.NewFilteredSharedInformerFactory(client, 0, c.namespace, nil)
	informer := factory.ForResource(maps)
	told := &counts{}
	_ = must(informer.Informer().AddEventHandler(told.handler()))
	factory.Start(ctx.Done())
	factory.WaitForCacheSync(ctx.Done())
	_ = must(client.Resource(maps).Namespace(c.namespace).Patch(ctx, "map-000", types.MergePatchType,
		[]byte(`{"metadata":{"annotations":{"a":"b"}}}`), metav1.PatchOptions{}))
	eventually(ctx, "the metadata informer to be told", func(context.Context) bool {
		return told.added.Load() >= 3 && told.updated.Load() >= 1
	})
	cached := must(informer.Lister().ByNamespace(c.namespace).Get("map-000")).(*metav1.PartialObjectMetadata)
	expect(cached.Annotations["a"] == "b", "the cache has %+v", cached.ObjectMeta)
}
