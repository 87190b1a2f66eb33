package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/tools/record"
)

// recordedEvents: what is told twice is one Event with a count; both generations of recorders are known.
func recordedEvents(ctx context.Context, c *cluster) {
	about := must(c.client.CoreV1().ConfigMaps(c.namespace).Create(ctx, configMap("told", ""), metav1.CreateOptions{}))
	broadcaster := record.NewBroadcaster(record.WithContext(ctx))
	broadcaster.StartRecordingToSink(&typedcorev1.EventSinkImpl{Interface: c.client.CoreV1().Events("")})
	recorder := broadcaster.NewRecorder(scheme.Scheme, corev1.EventSource{Component: "judge"})
	for range 3 {
		recorder.Eventf(about, corev1.EventTypeNormal, "Judged", "%s was seen", about.Name)
	}
	eventually(ctx, "an Event with a count of 3", func(ctx context.Context) bool {
		found := must(c.client.CoreV1().Events(c.namespace).SearchWithContext(ctx, scheme.Scheme, about))
		return len(found.Items) == 1 && found.Items[0].Count == 3 && found.Items[0].Source.Component == "judge"
	})

	newer := events.NewBroadcaster(&events.EventSinkImpl{Interface: c.client.EventsV1()})
	done(newer.StartRecordingToSinkWithContext(ctx))
	newer.NewRecorder(scheme.Scheme, "judge.example/newer").Eventf(
		about, nil, corev1.EventTypeWarning, "JudgedAnew", "Judging", "told by the newer recorder")
	eventually(ctx, "an Event of events.k8s.io", func(ctx context.Context) bool {
		found := must(c.client.EventsV1().Events(c.namespace).List(ctx, metav1.ListOptions{}))
		for _, event := range found.Items {
			if event.Reason == "JudgedAnew" && event.Regarding.Name == "told" && event.Note != "" {
				return true
			}
		}
		return false
	})
}
