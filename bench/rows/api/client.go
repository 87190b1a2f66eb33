package main

// Requests over HTTP/2. Headers are given as pairs of a name and a value.

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"../meter"
)

const (
	protobuf  = "application/vnd.kubernetes.protobuf"
	inDefault = "/api/v1/namespaces/default/"
	metaV1    = ";g=meta.k8s.io;v=v1"
)

var (
	inProtobuf     = []string{"Content-Type", protobuf, "Accept", protobuf}
	asProtobuf     = []string{"Accept", protobuf}
	asTable        = []string{"Accept", "application/json;as=Table" + metaV1}
	asMetadataList = []string{"Accept", protobuf + ";as=PartialObjectMetadataList" + metaV1}
	mergePatch     = []string{"Content-Type", "application/merge-patch+json"}
	applyPatch     = []string{"Content-Type", "application/apply-patch+yaml"}
	strategicPatch = []string{
		"Content-Type", "application/strategic-merge-patch+json", "Accept", protobuf}

	// All requests but watches share one connection.
	client = newClient()
)

func newClient() *http.Client {
	return &http.Client{Transport: &http.Transport{
		ForceAttemptHTTP2:  true,
		DisableCompression: true,
		TLSClientConfig:    &tls.Config{InsecureSkipVerify: true},
	}}
}

// open returns the body of a successful response.
func open(client *http.Client, method, path, body string, headers ...string) (io.ReadCloser, error) {
	request := meter.Must(http.NewRequest(method, *server+path, strings.NewReader(body)))
	request.Header.Set("Authorization", "Bearer "+*token)
	request.Header.Set("Accept", "application/json")
	request.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode < 300 {
		return response.Body, nil
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	if bytes.Contains(text, []byte("(re)initializing")) { // kube-apiserver is filling its cache.
		time.Sleep(30 * time.Millisecond)
		return open(client, method, path, body, headers...)
	}
	return nil, fmt.Errorf("%s %s: %s %q", method, path, response.Status, text)
}

// upgrade returns the connection that the server has switched to another protocol, SPDY/3.1 or
// websocket.
func upgrade(method, path, protocol string, headers ...string) (io.ReadCloser, error) {
	http1 := &http.Client{Transport: &http.Transport{
		DisableCompression: true,
		TLSClientConfig:    &tls.Config{InsecureSkipVerify: true},
	}}
	headers = append(headers, "Connection", "Upgrade", "Upgrade", protocol)
	if protocol == "websocket" {
		headers = append(headers, "Origin", *server, "Sec-WebSocket-Version", "13",
			"Sec-WebSocket-Key", encode("0123456789abcdef"))
	}
	return open(http1, method, path, "", headers...)
}

func copyResponse(to io.Writer, method, path, body string, headers ...string) error {
	response, err := open(client, method, path, body, headers...)
	if err != nil {
		return err
	}
	defer response.Close()
	return meter.Err(io.Copy(to, response))
}

// call discards the response.
func call(method, path, body string, headers ...string) error {
	return copyResponse(io.Discard, method, path, body, headers...)
}

// into stores the response.
func into(response *string, method, path, body string, headers ...string) error {
	var text strings.Builder
	err := copyResponse(&text, method, path, body, headers...)
	*response = text.String()
	return err
}

// expect fails unless the response contains a text, for requests that report a refusal with 2xx.
func expect(text, method, path, body string, headers ...string) error {
	var response string
	err := into(&response, method, path, body, headers...)
	if err == nil && !strings.Contains(response, text) {
		return fmt.Errorf("%s %s: no %s in %q", method, path, text, response)
	}
	return err
}

// must returns the response to a request that prepares a row.
func must(method, path, body string, headers ...string) (response string) {
	meter.Check(into(&response, method, path, body, headers...))
	return response
}

// await repeats a get until it succeeds, for what a server sets up in the background.
func await(path string, headers ...string) {
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(time.Second) {
		if call("GET", path, "", headers...) == nil {
			return
		}
	}
	must("GET", path, "", headers...)
}

func getter(path string, headers ...string) meter.Operation {
	return func(int) error { return call("GET", path, "", headers...) }
}

// get is a row of n equal requests.
func get(name string, n int, path string, headers ...string) {
	meter.Row(name, n, getter(path, headers...))
}
