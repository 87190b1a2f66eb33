package main

import (
	"fmt"
	"math/rand"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

type object = map[string]any

type kind struct {
	path   string
	is     schema.GroupVersionKind
	random func(random) object
	// What a server decides before it answers, and upstream's after it has noted the owners.
	decided []string
}

var kinds = []kind{
	{path: "/apis/apps/v1/namespaces/default/deployments", random: deployment,
		is: schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: "Deployment"}},
	{path: "/api/v1/namespaces/default/configmaps", random: configMap,
		is: schema.GroupVersionKind{Version: "v1", Kind: "ConfigMap"}},
	{path: "/api/v1/namespaces/default/services", random: service, decided: []string{"clusterIPs", "ipFamilies", "ipFamilyPolicy"},
		is: schema.GroupVersionKind{Version: "v1", Kind: "Service"}},
}

func (k kind) url() string { return k.path + "/d" }

func (k kind) asSent(answer object) object {
	sent := copied(answer)
	for _, name := range k.decided {
		delete(sent["spec"].(object), name)
	}
	return sent
}

// random makes values that have no zeros and no empty maps: with those, the two sides differ on purpose
// (docs/decisions/0006-kube-writes.md).
type random struct{ *rand.Rand }

func (r random) once(in int) bool { return r.Intn(in) == 0 }

func (r random) entries(prefix string) object {
	made := object{prefix: fmt.Sprint(r.Intn(2))}
	for i := 0; i < 3; i++ {
		if r.once(2) {
			made[fmt.Sprint(prefix, i)] = fmt.Sprint(r.Intn(2))
		}
	}
	return made
}

// maybe sets a member once in so many times.
func (r random) maybe(in int, to object, name string, value any) {
	if r.once(in) {
		to[name] = value
	}
}

// some items of three, in any order, but at least one.
func (r random) some(make func(i int) object) []any {
	made := []any{}
	for _, i := range r.Perm(3) {
		if len(made) == 0 || r.once(2) {
			made = append(made, make(i))
		}
	}
	return made
}

func (r random) metadata() object {
	made := object{"name": "d", "namespace": "default"}
	r.maybe(2, made, "labels", r.entries("l"))
	r.maybe(2, made, "annotations", r.entries("a"))
	r.maybe(4, made, "finalizers", []any{fmt.Sprintf("example.org/%d", r.Intn(3)), "example.org/all"})
	return made
}

func configMap(r random) object {
	made := object{"apiVersion": "v1", "kind": "ConfigMap", "metadata": r.metadata()}
	r.maybe(2, made, "data", r.entries("k"))
	return made
}

func service(r random) object {
	spec := object{"clusterIP": "None", "ports": r.some(func(i int) object {
		port := object{"port": 80 + i, "name": fmt.Sprint("p", i)}
		r.maybe(2, port, "targetPort", 8000+r.Intn(2))
		r.maybe(2, port, "protocol", "TCP")
		return port
	})}
	r.maybe(2, spec, "selector", r.entries("s"))
	r.maybe(3, spec, "publishNotReadyAddresses", true)
	return object{"apiVersion": "v1", "kind": "Service", "metadata": r.metadata(), "spec": spec}
}

func deployment(r random) object {
	labels := object{"app": "d"}
	pod := object{"containers": r.some(r.container)}
	r.maybe(3, pod, "nodeSelector", r.entries("n"))
	r.maybe(3, pod, "tolerations", []any{object{"key": fmt.Sprint("t", r.Intn(2)), "operator": "Exists"}})
	r.maybe(3, pod, "volumes", []any{object{"name": fmt.Sprint("v", r.Intn(2)), "emptyDir": object{}}})
	r.maybe(4, pod, "terminationGracePeriodSeconds", 30+r.Intn(2))
	r.maybe(5, pod, "securityContext", object{"fsGroup": 1 + r.Intn(2)})
	spec := object{"selector": object{"matchLabels": labels},
		"template": object{"metadata": object{"labels": labels}, "spec": pod}}
	r.maybe(2, spec, "replicas", 1+r.Intn(3))
	r.maybe(4, spec, "minReadySeconds", 1+r.Intn(3))
	r.maybe(4, spec, "strategy", object{"type": "Recreate"})
	return object{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": r.metadata(), "spec": spec}
}

func (r random) container(i int) object {
	made := object{"name": fmt.Sprint("c", i), "image": fmt.Sprint("i:", r.Intn(3))}
	r.maybe(2, made, "args", []any{fmt.Sprint(r.Intn(3)), "x"})
	r.maybe(2, made, "env", r.some(func(i int) object {
		return object{"name": fmt.Sprint("E", i), "value": fmt.Sprint(r.Intn(2))}
	}))
	r.maybe(2, made, "ports", r.some(func(i int) object {
		port := object{"containerPort": 80 + i}
		r.maybe(2, port, "protocol", "TCP")
		r.maybe(3, port, "name", fmt.Sprint("p", i))
		return port
	}))
	r.maybe(3, made, "resources", object{"requests": object{"cpu": fmt.Sprintf("%dm", 100+r.Intn(2))}})
	r.maybe(4, made, "securityContext", object{"runAsUser": 1 + r.Intn(2)})
	r.maybe(4, made, "tty", true)
	return made
}
