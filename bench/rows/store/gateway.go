package main

// The JSON gateway and the other HTTP endpoints.

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"../meter"
)

var (
	keptConnections = &http.Client{
		Transport: &http.Transport{TLSClientConfig: trustAll, MaxIdleConnsPerHost: 8}}
	newConnections = &http.Client{
		Transport: &http.Transport{TLSClientConfig: trustAll, DisableKeepAlives: true}}
	allRoutes = fmt.Sprintf(`{"key":"%s","range_end":"%s"}`, encode("/routes/"), encode("/routes0"))
)

func encode(text string) string {
	return base64.StdEncoding.EncodeToString([]byte(text))
}

// open posts the body, or sends a get if that is empty.
func open(client *http.Client, path, body string) (io.ReadCloser, error) {
	method := "POST"
	if body == "" {
		method = "GET"
	}
	response, err := client.Do(meter.Must(http.NewRequest(method, *leader+path, strings.NewReader(body))))
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		response.Body.Close()
		return nil, fmt.Errorf("%s: %s", path, response.Status)
	}
	return response.Body, nil
}

func send(client *http.Client, path, body string) error {
	response, err := open(client, path, body)
	if err != nil {
		return err
	}
	defer response.Close()
	return meter.Err(io.Copy(io.Discard, response))
}

// request is a row of n equal requests.
func request(name string, n int, path, body string) {
	meter.Row(name, n, func(int) error { return send(keptConnections, path, body) })
}

func putRoute(i int) error {
	return send(keptConnections, "/v3/kv/put",
		fmt.Sprintf(`{"key":"%s","value":"%s"}`, encode(fmt.Sprint("/routes/", i)), encode(text(1000))))
}

func gateway() {
	key := encode("/routes/1")
	oneRoute := fmt.Sprintf(`{"key":"%s"}`, key)
	meter.Row("json-put", 2000, putRoute)
	request("json-get", 2000, "/v3/kv/range", oneRoute)
	request("json-range-2000", 20, "/v3/kv/range", allRoutes)
	request("json-txn", 500, "/v3/kv/txn", fmt.Sprintf(
		`{"compare":[{"key":"%[1]s","target":"CREATE","create_revision":0}],`+
			`"failure":[{"request_put":{"key":"%[1]s","value":"%[1]s"}}]}`, key))
	lease := grant(600)
	request("json-keep-alive", 1000, "/v3/lease/keepalive", fmt.Sprintf(`{"ID":"%d"}`, lease))
	meter.Row("json-lock-unlock", 300, func(i int) error {
		name := fmt.Sprint("/j", i)
		lock := fmt.Sprintf(`{"name":"%s","lease":"%d"}`, encode(name), lease)
		unlock := fmt.Sprintf(`{"key":"%s"}`, encode(fmt.Sprintf("%s/%x", name, lease)))
		return errors.Join(send(keptConnections, "/v3/lock/lock", lock),
			send(keptConnections, "/v3/lock/unlock", unlock))
	})
	meter.Row("json-get-new-connection", 500, func(int) error {
		return send(newConnections, "/v3/kv/range", oneRoute)
	})
	request("health", 500, "/health", "")
	request("metrics", 50, "/metrics", "")
	gatewayWatches()
}

func gatewayWatches() {
	const n = 50
	var streams [n]io.ReadCloser
	meter.Row("json-watch", n, func(i int) error {
		streams[i] = meter.Must(open(keptConnections, "/v3/watch", `{"create_request":`+allRoutes+`}`))
		return meter.ReadUntil(streams[i], `"created"`, 1)
	})
	for _, stream := range streams {
		defer stream.Close()
		go meter.CountEvents(stream, `"kv"`)
	}
	meter.RowWithEvents("json-put-to-50-watches", 200, 200*n, putRoute)
}
