package main

import (
	"fmt"
	"net/http"
	"strings"
)

// trial is what happens to one object named "d".
type trial struct {
	server server
	kind   kind
	random random
	judge  judge
	seen   *tally
}

func (t *trial) run() {
	for i := 0; i < writesPerKind; i++ {
		status, before := t.server.call("GET", t.kind.url(), jsonType, nil)
		if status != http.StatusOK {
			before = nil
		}
		switch {
		case before != nil && t.random.once(15):
			t.remove()
		case t.random.once(2):
			t.apply(before)
		default:
			t.update(before)
		}
	}
	t.remove()
}

func (t *trial) remove() {
	t.server.call("PATCH", t.kind.url(), mergeType, object{"metadata": object{"finalizers": nil}})
	t.server.call("DELETE", t.kind.url(), jsonType, nil)
}

func (t *trial) apply(before object) {
	wanted := t.kind.random(t.random)
	manager, force := fmt.Sprintf("applier-%d", t.random.Intn(3)), t.random.once(2)
	what := fmt.Sprintf("apply by %s, force %v", manager, force)
	status, got := t.server.call("PATCH", fmt.Sprintf("%s?fieldManager=%s&force=%v", t.kind.url(), manager, force), applyType, wanted)
	expected, conflicts := t.judge.apply(before, wanted, manager, force)
	switch {
	case status == http.StatusUnprocessableEntity:
		t.seen.refused++
	case conflicts != nil:
		t.seen.conflicts++
		if told := causesOf(got); status != http.StatusConflict || !same(conflicts, told) {
			t.seen.differ(t.kind, what+": conflicts", conflicts, told)
		}
	case status >= http.StatusMultipleChoices:
		t.seen.differ(t.kind, what, "no refusal", got["message"])
	case !same(owners(expected), owners(got)):
		t.seen.differ(t.kind, what+": managedFields", owners(expected), owners(got))
	default:
		t.seen.applies++
		// Defaults are the server's to add.
		_, full := t.server.call("PUT", t.kind.url()+"?dryRun=All", jsonType, plain(expected))
		if !same(plain(full), plain(got)) {
			t.seen.differ(t.kind, what+": the object", plain(full), plain(got))
		}
	}
}

func (t *trial) update(before object) {
	manager := fmt.Sprintf("updater-%d", t.random.Intn(13)) // more than are kept
	method, url, form := "PUT", t.kind.url(), jsonType
	if before == nil {
		method, url = "POST", t.kind.path
	} else if t.random.once(2) {
		method, form = "PATCH", mergeType
	}
	status, got := t.server.call(method, url+"?fieldManager="+manager, form, t.kind.random(t.random))
	if status >= http.StatusMultipleChoices {
		t.seen.refused++
		return
	}
	after := got
	if before == nil {
		after = t.kind.asSent(got)
	}
	t.seen.updates++
	if expected := t.judge.update(before, after, manager); !same(owners(expected), owners(got)) {
		t.seen.differ(t.kind, strings.ToLower(method)+" by "+manager+": managedFields", owners(expected), owners(got))
	}
}
