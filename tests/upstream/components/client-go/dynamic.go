package main

import (
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/restmapper"
)

var deploymentsResource = appsv1.SchemeGroupVersion.WithResource("deployments")

func dynamicObjects(ctx context.Context, c *cluster) {
	resource := schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}
	maps := c.dynamic.Resource(resource).Namespace(c.namespace)
	object := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "ConfigMap", "metadata": map[string]any{"generateName": "free-"},
		"data": map[string]any{"value": "1"}}}
	created := must(maps.Create(ctx, object, metav1.CreateOptions{}))
	done(unstructured.SetNestedField(created.Object, "2", "data", "value"))
	updated := must(maps.Update(ctx, created, metav1.UpdateOptions{}))
	value, _, _ := unstructured.NestedString(updated.Object, "data", "value")
	expect(value == "2" && updated.GetKind() == "ConfigMap", "updated to %v", updated.Object)

	factory := dynamicinformer.NewFilteredDynamicSharedInformerFactory(c.dynamic, 0, c.namespace, nil)
	lister := factory.ForResource(resource).Lister()
	factory.Start(ctx.Done())
	factory.WaitForCacheSync(ctx.Done())
	cached := must(lister.ByNamespace(c.namespace).Get(created.GetName()))
	expect(must(meta.Accessor(cached)).GetResourceVersion() == updated.GetResourceVersion(), "the cache has %v", cached)
	done(maps.Delete(ctx, created.GetName(), metav1.DeleteOptions{}))
	eventually(ctx, "the cache to forget it", func(context.Context) bool {
		_, err := lister.ByNamespace(c.namespace).Get(created.GetName())
		return apierrors.IsNotFound(err)
	})
}

func discoveryAndMapper(_ context.Context, c *cluster) {
	client := c.client.Discovery()
	version := must(client.ServerVersion())
	expect(version.Major == "1", "version %+v", version)
	lists := must(discovery.ServerPreferredResources(client))
	watchable := discovery.FilteredBy(discovery.SupportsAllVerbs{Verbs: []string{"list", "watch", "delete"}}, lists)
	groups := must(discovery.GroupVersionResources(watchable))
	_, known := groups[deploymentsResource]
	expect(known && len(groups) > 20, "%d resources can be watched", len(groups))

	mapper := restmapper.NewDeferredDiscoveryRESTMapper(memory.NewMemCacheClient(client))
	mapping := must(mapper.RESTMapping(schema.GroupKind{Group: "apps", Kind: "Deployment"}))
	expect(mapping.Resource == deploymentsResource && mapping.Scope.Name() == meta.RESTScopeNameNamespace,
		"Deployment is mapped to %+v", mapping)
	short := restmapper.NewShortcutExpander(mapper, client, func(string) {})
	resource := must(short.ResourceFor(schema.GroupVersionResource{Resource: "deploy"}))
	expect(resource == deploymentsResource, "deploy stands for %v", resource)
	all, _ := restmapper.NewDiscoveryCategoryExpander(client).Expand("all")
	expect(slices.Contains(all, deploymentsResource.GroupResource()), "all stands for %v", all)
	paths := must(client.OpenAPIV3().Paths())
	expect(paths["apis/apps/v1"] != nil, "no OpenAPI v3 of apps/v1")
	expect(len(must(paths["apis/apps/v1"].Schema("application/json"))) > 10000, "an OpenAPI v3 document without content")
}
