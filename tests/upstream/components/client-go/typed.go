package main

import (
	"context"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

func typedObjects(ctx context.Context, c *cluster) {
	maps := c.client.CoreV1().ConfigMaps(c.namespace)
	created := must(maps.Create(ctx, configMap("one", "1"), metav1.CreateOptions{}))
	expect(created.UID != "" && created.ResourceVersion != "" && !created.CreationTimestamp.IsZero(),
		"metadata is missing: %+v", created.ObjectMeta)
	read := must(maps.Get(ctx, "one", metav1.GetOptions{}))
	expect(equality.Semantic.DeepEqual(created, read), "created %+v, read %+v", created, read)

	read.Data["value"] = "2"
	read.BinaryData = map[string][]byte{"bytes": {0, 1, 255}}
	updated := must(maps.Update(ctx, read, metav1.UpdateOptions{}))
	expect(updated.ResourceVersion != created.ResourceVersion, "the resourceVersion stayed")
	same := must(maps.Update(ctx, updated, metav1.UpdateOptions{}))
	expect(same.ResourceVersion == updated.ResourceVersion, "an update without a change was written")

	_ = must(maps.Create(ctx, configMap("dry", ""), metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}}))
	list := must(maps.List(ctx, metav1.ListOptions{LabelSelector: "app=judge"}))
	expect(len(list.Items) == 1 && string(list.Items[0].BinaryData["bytes"]) == "\x00\x01\xff", "listed %+v", list.Items)
	if c.config.ContentType == protobuf {
		lines := c.requests.with("/configmaps", protobuf)
		expect(len(lines) == len(c.requests.with("/configmaps")), "not all in protobuf: %q", c.requests.with("/configmaps"))
	}

	other := types.UID("another")
	err := maps.Delete(ctx, "one", metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &other}})
	expect(apierrors.IsConflict(err), "delete of another UID: %v", err)
	done(maps.Delete(ctx, "one", metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &created.UID}}))
	_, err = maps.Get(ctx, "one", metav1.GetOptions{})
	expect(apierrors.IsNotFound(err), "after its delete: %v", err)
}

func statuses(ctx context.Context, c *cluster) {
	deployments := c.client.AppsV1().Deployments(c.namespace)
	created := must(deployments.Create(ctx, deployment("app", 0), metav1.CreateOptions{}))
	expect(created.Generation == 1 && *created.Spec.RevisionHistoryLimit == 10, "defaults are missing: %+v", created.Spec)
	// The cluster's own controllers may write the status, too.
	eventually(ctx, "a status that is ours", func(ctx context.Context) bool {
		told := must(deployments.Get(ctx, "app", metav1.GetOptions{}))
		told.Status.Conditions = []appsv1.DeploymentCondition{{Type: "Judged", Status: "True", Reason: "ByHand"}}
		told.Spec.Paused = true
		updated, err := deployments.UpdateStatus(ctx, told, metav1.UpdateOptions{})
		if apierrors.IsConflict(err) {
			return false
		}
		done(err)
		expect(!updated.Spec.Paused && updated.Generation == 1, "a status update changed the spec: %+v", updated.Spec)
		return len(updated.Status.Conditions) == 1 && updated.Status.Conditions[0].Type == "Judged"
	})
}

func patches(ctx context.Context, c *cluster) {
	deployments := c.client.AppsV1().Deployments(c.namespace)
	_ = must(deployments.Create(ctx, deployment("app", 0), metav1.CreateOptions{}))
	patch := func(kind types.PatchType, body string) *appsv1.Deployment {
		return must(deployments.Patch(ctx, "app", kind, []byte(body), metav1.PatchOptions{}))
	}
	patched := patch(types.StrategicMergePatchType,
		`{"spec":{"template":{"spec":{"containers":[{"name":"side","image":"registry.example/side:1"}]}}}}`)
	expect(len(patched.Spec.Template.Spec.Containers) == 2, "a strategic merge did not merge by name")
	patched = patch(types.MergePatchType, `{"metadata":{"labels":{"app":null,"by":"merge"}}}`)
	expect(len(patched.Labels) == 1 && patched.Labels["by"] == "merge", "labels: %v", patched.Labels)
	patched = patch(types.JSONPatchType, `[{"op":"test","path":"/spec/replicas","value":0},
		{"op":"replace","path":"/spec/template/spec/containers/0/image","value":"registry.example/app:2"}]`)
	images := patched.Spec.Template.Spec.Containers[0].Image + patched.Spec.Template.Spec.Containers[1].Image
	expect(strings.Contains(images, "app:2"), "images: %s", images)
	_, err := deployments.Patch(ctx, "app", types.JSONPatchType,
		[]byte(`[{"op":"test","path":"/spec/replicas","value":7}]`), metav1.PatchOptions{})
	expect(apierrors.IsInvalid(err), "a test that does not hold: %v", err)
}

func refusals(ctx context.Context, c *cluster) {
	maps := c.client.CoreV1().ConfigMaps(c.namespace)
	first := must(maps.Create(ctx, configMap("one", "1"), metav1.CreateOptions{}))
	_, err := maps.Create(ctx, configMap("one", "1"), metav1.CreateOptions{})
	expect(apierrors.IsAlreadyExists(err), "a second create: %v", err)
	_ = must(maps.Patch(ctx, "one", types.MergePatchType, []byte(`{"data":{"value":"2"}}`), metav1.PatchOptions{}))
	_, err = maps.Update(ctx, first, metav1.UpdateOptions{})
	expect(apierrors.IsConflict(err), "an update of an old copy: %v", err)

	wrong := deployment("App", -1)
	_, err = c.client.AppsV1().Deployments(c.namespace).Create(ctx, wrong, metav1.CreateOptions{})
	expect(apierrors.IsInvalid(err), "a wrong Deployment: %v", err)
	causes := err.(apierrors.APIStatus).Status().Details.Causes
	fields := map[string]bool{}
	for _, cause := range causes {
		fields[cause.Field] = true
	}
	expect(fields["metadata.name"] && fields["spec.replicas"], "causes: %+v", causes)
	_, err = c.client.CoreV1().ConfigMaps("no-such").Create(ctx, configMap("one", "1"), metav1.CreateOptions{})
	expect(apierrors.IsNotFound(err), "in a namespace that is not there: %v", err)
}
