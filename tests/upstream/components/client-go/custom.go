package main

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/dynamic"
)

var definitions = schema.GroupVersionResource{
	Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"}

const definition = `{"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition",
 "metadata":{"name":"%[1]ss.judge.example"},
 "spec":{"group":"judge.example","scope":"Namespaced",
  "names":{"plural":"%[1]ss","singular":"%[1]s","kind":"%[2]s","shortNames":["%[1]sx"]},
  "versions":[{"name":"v1","served":true,"storage":true,
   "subresources":{"status":{},"scale":{"specReplicasPath":".spec.size","statusReplicasPath":".status.size"}},
   "additionalPrinterColumns":[{"name":"Size","type":"integer","jsonPath":".spec.size"}],
   "schema":{"openAPIV3Schema":{"type":"object","properties":{
    "spec":{"type":"object","required":["size"],"properties":{
     "size":{"type":"integer","minimum":0,"maximum":9},"color":{"type":"string","default":"red"}}},
    "status":{"type":"object","properties":{"size":{"type":"integer"}}}}}}}]}}`

// define makes a kind of its own and waits until it is served; the function takes it away.
func define(ctx context.Context, c *cluster, singular, kind string) (dynamic.ResourceInterface, func()) {
	object := &unstructured.Unstructured{}
	done(json.Unmarshal(fmt.Appendf(nil, definition, singular, kind), &object.Object))
	client := c.dynamic.Resource(definitions)
	_ = client.Delete(ctx, object.GetName(), metav1.DeleteOptions{}) // of a run that was cut short
	eventually(ctx, "the definition to be taken", func(ctx context.Context) bool {
		_, err := client.Create(ctx, object, metav1.CreateOptions{})
		return !apierrors.IsAlreadyExists(err) && must(true, err)
	})
	eventually(ctx, "the definition to be established", func(ctx context.Context) bool {
		found := must(client.Get(ctx, object.GetName(), metav1.GetOptions{}))
		conditions, _, _ := unstructured.NestedSlice(found.Object, "status", "conditions")
		for _, one := range conditions {
			if condition := one.(map[string]any); condition["type"] == "Established" && condition["status"] == "True" {
				return true
			}
		}
		return false
	})
	resource := schema.GroupVersionResource{Group: "judge.example", Version: "v1", Resource: singular + "s"}
	return c.dynamic.Resource(resource).Namespace(c.namespace), func() {
		_ = client.Delete(context.Background(), object.GetName(), metav1.DeleteOptions{})
	}
}

func custom(kind, name string, size int64) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "judge.example/v1", "kind": kind, "metadata": map[string]any{"name": name},
		"spec": map[string]any{"size": size}}}
}

func specOf(object *unstructured.Unstructured, field string) any {
	value, _, _ := unstructured.NestedFieldNoCopy(object.Object, "spec", field)
	return value
}

func customResources(ctx context.Context, c *cluster) {
	cubes, drop := define(ctx, c, "cube", "Cube")
	defer drop()
	created := must(cubes.Create(ctx, custom("Cube", "one", 1), metav1.CreateOptions{}))
	expect(specOf(created, "color") == "red" && created.GetGeneration() == 1, "defaults are missing: %v", created.Object)
	_, err := cubes.Create(ctx, custom("Cube", "huge", 10), metav1.CreateOptions{})
	expect(apierrors.IsInvalid(err), "a size above its maximum: %v", err)

	done(unstructured.SetNestedField(created.Object, int64(5), "status", "size"))
	told := must(cubes.UpdateStatus(ctx, created, metav1.UpdateOptions{}))
	expect(told.GetGeneration() == 1, "a status changed the generation")
	patched := must(cubes.Patch(ctx, "one", types.MergePatchType, []byte(`{"spec":{"size":2}}`), metav1.PatchOptions{}))
	size, _, _ := unstructured.NestedInt64(patched.Object, "status", "size")
	expect(patched.GetGeneration() == 2 && size == 5, "patched to %v", patched.Object)
	scale := must(cubes.Get(ctx, "one", metav1.GetOptions{}, "scale"))
	expect(scale.GetKind() == "Scale" && specOf(scale, "replicas") == int64(2), "scale: %v", scale.Object)

	applied := custom("Cube", "two", 3)
	_ = must(cubes.Apply(ctx, "two", applied, metav1.ApplyOptions{FieldManager: "judge"}))
	done(unstructured.SetNestedField(applied.Object, int64(4), "spec", "size"))
	_, err = cubes.Apply(ctx, "two", applied, metav1.ApplyOptions{FieldManager: "other"})
	expect(apierrors.IsConflict(err), "another's field without force: %v", err)
	list := must(cubes.List(ctx, metav1.ListOptions{}))
	expect(len(list.Items) == 2 && list.GetKind() == "CubeList", "listed %v", list)
	done(cubes.DeleteCollection(ctx, metav1.DeleteOptions{}, metav1.ListOptions{}))
	expect(len(must(cubes.List(ctx, metav1.ListOptions{})).Items) == 0, "some are left")
}
