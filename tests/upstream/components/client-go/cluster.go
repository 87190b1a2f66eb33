package main

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
)

const protobuf = "application/vnd.kubernetes.protobuf"

type cluster struct {
	config    *rest.Config
	client    kubernetes.Interface
	dynamic   dynamic.Interface
	namespace string
	requests  *requestLog
}

func connect(server, format string) *cluster {
	log := &requestLog{}
	config := &rest.Config{Host: server, QPS: 200, Burst: 400}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return log.over(next) })
	if format == "protobuf" {
		config.ContentType = protobuf
		config.AcceptContentTypes = protobuf + ",application/json"
	}
	return &cluster{
		config:   config,
		client:   kubernetes.NewForConfigOrDie(config),
		dynamic:  dynamic.NewForConfigOrDie(config),
		requests: log,
	}
}

func (c *cluster) makeNamespace(ctx context.Context, name string) {
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{GenerateName: "judge-" + name + "-"}}
	c.namespace = must(c.client.CoreV1().Namespaces().Create(ctx, namespace, metav1.CreateOptions{})).Name
}

func (c *cluster) dropNamespace() {
	// What it answers is no matter of the check.
	_ = c.client.CoreV1().Namespaces().Delete(context.Background(), c.namespace, metav1.DeleteOptions{})
}

// eventually asks again until it is so.
func eventually(ctx context.Context, what string, ask func(context.Context) bool) {
	err := wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, 30*time.Second, true,
		func(ctx context.Context) (bool, error) { return ask(ctx), nil })
	if err != nil {
		fail("waited in vain for %s", what)
	}
}

// requestLog remembers what was asked for and how it was answered.
type requestLog struct {
	mutex sync.Mutex
	lines []string // method, URI, media type of the answer
}

type loggedTransport struct {
	log  *requestLog
	next http.RoundTripper
}

func (l *requestLog) over(next http.RoundTripper) http.RoundTripper { return loggedTransport{l, next} }

func (t loggedTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	answer, err := t.next.RoundTrip(request)
	if err == nil {
		t.log.mutex.Lock()
		defer t.log.mutex.Unlock()
		t.log.lines = append(t.log.lines,
			request.Method+" "+request.URL.RequestURI()+" "+answer.Header.Get("Content-Type"))
	}
	return answer, err
}

// with gives the lines that contain all of these words.
func (l *requestLog) with(words ...string) (found []string) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	for _, line := range l.lines {
		all := true
		for _, word := range words {
			all = all && strings.Contains(line, word)
		}
		if all {
			found = append(found, line)
		}
	}
	return found
}
