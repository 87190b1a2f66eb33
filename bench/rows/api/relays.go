package main

// Requests that the server passes on to an aggregated API, a kubelet or a pod.

import "../meter"

const apiServices = "/apis/apiregistration.k8s.io/v1/apiservices"

func addNode(name, address string) {
	must("POST", "/api/v1/nodes", format(`{
		"metadata":{"name":"%s"},
		"status":{
			"addresses":[{"type":"InternalIP","address":"%s"}],
			"daemonEndpoints":{"kubeletEndpoint":{"Port":%d}}}}`, name, address, *mockPort))
}

// linesReader reads from an upgraded connection. Both servers relay its bytes without parsing them.
func linesReader(lines int, method, path, protocol string, headers ...string) meter.Operation {
	return func(int) error {
		stream, err := upgrade(method, path, protocol, headers...)
		if err != nil {
			return err
		}
		defer stream.Close()
		return meter.ReadUntil(stream, "\n", lines)
	}
}

func relays() {
	pods := namespace("streams", "") + "pods"
	must("POST", inDefault+"services",
		`{"metadata":{"name":"m"},"spec":{"type":"ExternalName","externalName":"localhost"}}`)
	must("POST", apiServices, format(`{
		"metadata":{"name":"v1.metrics.example.com"},
		"spec":{
			"group":"metrics.example.com",
			"version":"v1",
			"groupPriorityMinimum":100,
			"versionPriority":100,
			"insecureSkipTLSVerify":true,
			"service":{"namespace":"default","name":"m","port":%d}}}`, *mockPort))
	await("/apis/metrics.example.com/v1")
	get("aggregated-1k", 400, "/apis/metrics.example.com/v1/pods?tailLines=10")
	get("aggregated-1m", 100, "/apis/metrics.example.com/v1/pods?tailLines=10000")
	must("DELETE", apiServices+"/v1.metrics.example.com", "")

	addNode("n0", "127.0.0.1")
	must("POST", pods, pod("p", 0))
	get("logs-1k", 400, pods+"/p0/log?tailLines=10")
	get("logs-50m", 4, pods+"/p0/log?tailLines=500000")
	exec := pods + "/p0/exec?command=500000&stdout=true"
	meter.Row("exec-50m", 8, linesReader(500000, "POST", exec, "SPDY/3.1"))
}

// proxies reaches the mocks at the pod's address, since kube-apiserver does not proxy to loopback.
func proxies() {
	path := namespace("proxied", "")
	addNode("n1", *podAddress)
	must("POST", path+"pods", format(`{%s,"spec":{"nodeName":"n1",%s}}`, metadata("p", 0), containers))
	must("PATCH", path+"pods/p0/status", format(`{"status":{"podIP":"%s"}}`, *podAddress), mergePatch...)
	addServiceForPod(path, "proxied")
	for _, target := range []struct{ name, path string }{
		{"node", "/api/v1/nodes/n1"},
		{"pod", format("%spods/https:p0:%d", path, *mockPort)},
		{"service", path + "services/https:s:web"},
	} {
		lines := target.path + "/proxy/lines?tailLines="
		await(lines + "1")
		get(target.name+"-proxy-1k", 400, lines+"10")
		get(target.name+"-proxy-1m", 100, lines+"10000")
	}

	// This is the protocol of the Python client. kubectl's own, v5, falls back to SPDY on Pintle.
	v4 := []string{"Sec-WebSocket-Protocol", "v4.channel.k8s.io"}
	exec := path + "pods/p0/exec?stdout=true&command="
	meter.Row("exec-1k", 200, linesReader(10, "POST", exec+"10", "SPDY/3.1"))
	meter.Row("exec-websocket-1k", 200, linesReader(10, "GET", exec+"10", "websocket", v4...))
	meter.Row("exec-websocket-50m", 8, linesReader(500000, "GET", exec+"500000", "websocket", v4...))
}

// addServiceForPod adds both Endpoints and an EndpointSlice, since releases differ in which they use.
func addServiceForPod(path, namespace string) {
	ports := format(`"ports":[{"name":"web","port":%d}]`, *mockPort)
	target := format(`"targetRef":{"kind":"Pod","namespace":"%s","name":"p0"}`, namespace)
	must("POST", path+"services", format(`{"metadata":{"name":"s"},"spec":{%s}}`, ports))
	must("POST", path+"endpoints", format(`{
		"metadata":{"name":"s"},
		"subsets":[{"addresses":[{"ip":"%s",%s}],%s}]}`, *podAddress, target, ports))
	must("POST", "/apis/discovery.k8s.io/v1/namespaces/"+namespace+"/endpointslices", format(`{
		"metadata":{"name":"s","labels":{"kubernetes.io/service-name":"s"}},
		"addressType":"IPv4",
		"endpoints":[{"addresses":["%s"],%s}],
		%s}`, *podAddress, target, ports))
}
