package main

import (
	"encoding/json"
	"sort"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/managedfields"
	"k8s.io/client-go/applyconfigurations"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
)

// judge is upstream's field manager for one kind. Without defaults: those of the server count.
type judge struct {
	is      schema.GroupVersionKind
	manager *managedfields.FieldManager
}

type noDefaults struct{}

func (noDefaults) Default(runtime.Object) {}

func newJudge(is schema.GroupVersionKind) judge {
	version := is.GroupVersion()
	notStatus := fieldpath.NewExcludeSetFilter(fieldpath.NewSet(fieldpath.MakePathOrDie("status")))
	manager, err := managedfields.NewDefaultFieldManager(applyconfigurations.NewTypeConverter(scheme.Scheme), scheme.Scheme,
		noDefaults{}, scheme.Scheme, is, version, "",
		map[fieldpath.APIVersion]fieldpath.Filter{fieldpath.APIVersion(version.String()): notStatus})
	if err != nil {
		panic(err)
	}
	return judge{is, manager}
}

// apply gives the object, or who is in conflict over what.
func (j judge) apply(before, wanted object, manager string, force bool) (object, []string) {
	after, err := j.manager.Apply(j.typed(before), &unstructured.Unstructured{Object: copied(wanted)}, manager, force)
	if err == nil {
		return copied(after), nil
	}
	refused, ok := err.(apierrors.APIStatus)
	if !ok {
		panic(err)
	}
	causes := []string{}
	for _, cause := range refused.Status().Details.Causes {
		causes = append(causes, cause.Message+": "+cause.Field)
	}
	sort.Strings(causes)
	return nil, causes
}

func (j judge) update(before, after object, manager string) object {
	next := j.typed(after)
	next.(metav1.Object).SetManagedFields(nil)
	owned, err := j.manager.Update(j.typed(before), next, manager)
	if err != nil {
		panic(err)
	}
	return copied(owned)
}

func (j judge) typed(from object) runtime.Object {
	made, err := scheme.Scheme.New(j.is)
	if err != nil {
		panic(err)
	}
	text, _ := json.Marshal(from)
	if err := json.Unmarshal(text, made); err != nil {
		panic(err)
	}
	made.GetObjectKind().SetGroupVersionKind(j.is)
	return made
}
