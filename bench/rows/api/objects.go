package main

// The objects that several groups use, as JSON.

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"regexp"
	"strings"
)

const (
	defaultAccount = `{"metadata":{"name":"default"}}`
	// Names that are numbered from here on have one length, so one can replace another in protobuf.
	firstNumber = 100000
	// One object in a hundred matches.
	byLabel = "?labelSelector=app%3Da7"
)

var withoutLayout = strings.NewReplacer("\n", "", "\t", "")

// format is fmt.Sprintf for a template that is laid out with line breaks and tabs, which it drops.
func format(template string, arguments ...any) string {
	return withoutLayout.Replace(fmt.Sprintf(template, arguments...))
}

func encode(text string) string {
	return base64.StdEncoding.EncodeToString([]byte(text))
}

// repeat joins n items with commas.
func repeat(n int, item func(int) string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = item(i)
	}
	return strings.Join(items, ",")
}

// field returns the first string that has this name in a JSON text, or "" if there is none.
func field(text, name string) string {
	if found := regexp.MustCompile(`"` + name + `":"([^"]*)"`).FindStringSubmatch(text); found != nil {
		return found[1]
	}
	return ""
}

// metadata has "mark-0", by which an object in protobuf can be changed without decoding it.
func metadata(name string, i int) string {
	return format(`"metadata":{"name":"%s%d","labels":{"app":"a%d"},"annotations":{"m":"mark-0"}}`,
		name, i, i%100)
}

// namespace creates one, and returns the start of its paths.
func namespace(name, labels string) string {
	must("POST", "/api/v1/namespaces", format(`{"metadata":{"name":"%s","labels":{%s}}}`, name, labels))
	path := "/api/v1/namespaces/" + name + "/"
	must("POST", path+"serviceaccounts", defaultAccount)
	return path
}

// containers passes the restricted Pod Security Standard.
var containers = format(`"containers":[{
		"name":"app",
		"image":"registry.example/app:1",
		"env":[%s],
		"resources":{"requests":{"cpu":"100m"},"limits":{"memory":"1Gi"}},
		"securityContext":{
			"runAsNonRoot":true,
			"allowPrivilegeEscalation":false,
			"capabilities":{"drop":["ALL"]},
			"seccompProfile":{"type":"RuntimeDefault"}}}]`,
	repeat(40, func(i int) string {
		return format(`{"name":"SETTING_%d","value":"https://service-%d.example.internal/some/path"}`, i, i)
	}))

func pod(name string, i int) string {
	return fmt.Sprintf(`{%s,"spec":{"nodeName":"n0",%s}}`, metadata(name, i), containers)
}

var largeContainers = repeat(2, func(container int) string {
	return format(`{"name":"c%d","image":"registry.example/app:1","env":[%s]}`, container,
		repeat(90, func(i int) string {
			return format(`{"name":"SETTING_%d","value":"https://service-%d.example.internal/%032d"}`,
				i, i, i*7919)
		}))
})

// largePod has 30 kB with its managedFields.
func largePod(name string, i int) string {
	return fmt.Sprintf(`{%s,"spec":{"nodeName":"n0","containers":[%s]}}`, metadata(name, i), largeContainers)
}

func secret(name string, i int) string {
	return format(`{%s,"stringData":{"a":"%s"}}`, metadata(name, i),
		repeat(100, func(int) string { return rand.Text() }))
}

// release is a Secret like Helm's: 300 kB that do not compress.
func release(name string, i int) string {
	data := make([]byte, 300_000)
	rand.Read(data)
	return fmt.Sprintf(`{%s,"data":{"release":"%s"}}`, metadata(name, i), encode(string(data)))
}

// creator posts the objects with that name and their numbers, and asks for protobuf.
func creator(path, name string, object func(string, int) string) func(int) error {
	return func(i int) error { return call("POST", path, object(name, i), asProtobuf...) }
}

// renumber changes the name of an object that was made with firstNumber.
func renumber(object, name string, i int) string {
	return strings.Replace(object, fmt.Sprint(name, firstNumber), fmt.Sprint(name, firstNumber+i), 1)
}
