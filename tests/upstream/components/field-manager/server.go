package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"sort"
)

const (
	jsonType  = "application/json"
	mergeType = "application/merge-patch+json"
	applyType = "application/apply-patch+yaml"
)

type server string

func (s server) call(method, path, contentType string, body object) (int, object) {
	text, _ := json.Marshal(body)
	if body == nil {
		text = nil
	}
	request, err := http.NewRequest(method, string(s)+path, bytes.NewReader(text))
	if err != nil {
		panic(err)
	}
	request.Header.Set("Content-Type", contentType)
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		panic(err)
	}
	defer answer.Body.Close()
	read := object{}
	if err := json.NewDecoder(answer.Body).Decode(&read); err != nil {
		panic(err)
	}
	return answer.StatusCode, read
}

func copied(from any) object {
	text, _ := json.Marshal(from)
	made := object{}
	_ = json.Unmarshal(text, &made)
	return made
}

// owners by name, without their times.
func owners(of object) object {
	made := object{}
	list, _ := of["metadata"].(object)["managedFields"].([]any)
	for _, each := range list {
		entry := copied(each)
		delete(entry, "time")
		made[fmt.Sprint(entry["manager"], " ", entry["operation"])] = entry
	}
	return made
}

// plain is an object without what a server keeps, and without lists and maps that are empty.
func plain(from object) object {
	made := copied(from)
	delete(made, "status")
	metadata, _ := made["metadata"].(object)
	for _, name := range []string{"managedFields", "resourceVersion", "generation", "uid", "creationTimestamp"} {
		delete(metadata, name)
	}
	dropEmptyLists(made)
	return made
}

func dropEmptyLists(value any) {
	switch whole := value.(type) {
	case object:
		for name, each := range whole {
			dropEmptyLists(each)
			if list, ok := each.([]any); ok && len(list) == 0 {
				delete(whole, name)
			}
		}
	case []any:
		for _, each := range whole {
			dropEmptyLists(each)
		}
	}
}

func causesOf(refusal object) []string {
	causes := []string{}
	details, _ := refusal["details"].(object)
	list, _ := details["causes"].([]any)
	for _, each := range list {
		causes = append(causes, fmt.Sprint(each.(object)["message"], ": ", each.(object)["field"]))
	}
	sort.Strings(causes)
	return causes
}

func same(left, right any) bool { return reflect.DeepEqual(left, right) }

// difference in lines: what only one of the two has.
func difference(want, got any) []string {
	wanted, had, lines := map[string]bool{}, map[string]bool{}, []string{}
	flatten("", object{"": want}, wanted)
	flatten("", object{"": got}, had)
	for line := range wanted {
		if !had[line] {
			lines = append(lines, "upstream: "+line)
		}
	}
	for line := range had {
		if !wanted[line] {
			lines = append(lines, "here:     "+line)
		}
	}
	sort.Strings(lines)
	return lines
}

func flatten(path string, value any, lines map[string]bool) {
	text, _ := json.Marshal(value)
	var whole any
	_ = json.Unmarshal(text, &whole)
	switch typed := whole.(type) {
	case object:
		for name, each := range typed {
			flatten(path+"/"+name, each, lines)
		}
		if len(typed) > 0 {
			return
		}
	case []any:
		for i, each := range typed {
			flatten(fmt.Sprint(path, "/", i), each, lines)
		}
		if len(typed) > 0 {
			return
		}
	}
	lines[path+" = "+string(text)] = true
}
