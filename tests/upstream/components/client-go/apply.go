package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	applyapps "k8s.io/client-go/applyconfigurations/apps/v1"
	applycore "k8s.io/client-go/applyconfigurations/core/v1"
	applymeta "k8s.io/client-go/applyconfigurations/meta/v1"
)

func wantedDeployment(c *cluster, image string) *applyapps.DeploymentApplyConfiguration {
	labels := map[string]string{"app": "applied"}
	container := applycore.Container().WithName("app").WithImage(image).
		WithPorts(applycore.ContainerPort().WithContainerPort(80).WithProtocol(corev1.ProtocolTCP))
	return applyapps.Deployment("applied", c.namespace).WithLabels(labels).WithSpec(applyapps.DeploymentSpec().
		WithReplicas(0).
		WithSelector(applymeta.LabelSelector().WithMatchLabels(labels)).
		WithTemplate(applycore.PodTemplateSpec().WithLabels(labels).
			WithSpec(applycore.PodSpec().WithContainers(container))))
}

func typedApply(ctx context.Context, c *cluster) {
	deployments := c.client.AppsV1().Deployments(c.namespace)
	mine := metav1.ApplyOptions{FieldManager: "judge"}
	theirs := metav1.ApplyOptions{FieldManager: "other"}
	created := must(deployments.Apply(ctx, wantedDeployment(c, "registry.example/app:1"), mine))
	again := must(deployments.Apply(ctx, wantedDeployment(c, "registry.example/app:1"), mine))
	expect(again.Generation == created.Generation, "the same applied again changed the spec")

	_, err := deployments.Apply(ctx, wantedDeployment(c, "registry.example/app:2"), theirs)
	expect(apierrors.IsConflict(err), "another's image without force: %v", err)
	causes := err.(apierrors.APIStatus).Status().Details.Causes
	expect(len(causes) == 1 && causes[0].Type == metav1.CauseTypeFieldManagerConflict &&
		causes[0].Field == `.spec.template.spec.containers[name="app"].image`, "causes: %+v", causes)
	theirs.Force = true
	taken := must(deployments.Apply(ctx, wantedDeployment(c, "registry.example/app:2"), theirs))
	expect(taken.Spec.Template.Spec.Containers[0].Image == "registry.example/app:2", "not taken: %+v", taken.Spec)

	// What a controller does: take out of the object what it applied itself, change that, apply it.
	extracted := must(applyapps.ExtractDeployment(taken, "judge"))
	expect(extracted.Spec != nil && extracted.Spec.Template.Spec.Containers[0].Image == nil,
		"the image is still judge's: %+v", extracted.Spec)
	extracted.Labels = nil
	dropped := must(deployments.Apply(ctx, extracted, mine))
	expect(dropped.Labels["app"] == "applied", "a label that another holds went, too")
	applyStatus(ctx, c)
}

func applyStatus(ctx context.Context, c *cluster) {
	_ = must(c.client.CoreV1().Pods(c.namespace).Create(ctx, unscheduled("applied"), metav1.CreateOptions{}))
	condition := applycore.PodCondition().WithType("example.org/judged").WithStatus(corev1.ConditionTrue)
	told := must(c.client.CoreV1().Pods(c.namespace).ApplyStatus(ctx, applycore.Pod("applied", c.namespace).
		WithStatus(applycore.PodStatus().WithConditions(condition)), metav1.ApplyOptions{FieldManager: "judge"}))
	found := false
	for _, one := range told.Status.Conditions {
		found = found || one.Type == "example.org/judged"
	}
	expect(found, "conditions: %+v", told.Status.Conditions)
}

// unscheduled is a pod that no scheduler looks at.
func unscheduled(name string) *corev1.Pod {
	made := pod(name)
	made.Spec.SchedulerName = "nobody"
	return made
}
