// The generator of bench/costs for the Kubernetes API. Webhooks, the kubelet, an aggregated API and
// an OIDC provider are mocks in this process.
package main

import (
	"flag"
	"time"

	"../meter"
)

var (
	server      = flag.String("server", "", "the API's URL")
	token       = flag.String("token", "", "an administrator's token")
	store       = flag.String("store", "", "the URL of the store's JSON gateway")
	mockPort    = flag.Int("mock-port", 0, "the port on which the mocks listen")
	podAddress  = flag.String("pod-address", "", "an address of this machine that a pod may have")
	certificate = flag.String("certificate", "", "the mocks' self-signed certificate, for 127.0.0.1")
	privateKey  = flag.String("key", "", "its RSA key")
)

func main() {
	meter.Main(8*time.Millisecond, start, map[string]func(){
		"admission":    admission,
		"builtin":      builtin,
		"convert":      convert,
		"crds":         manyDefinitions,
		"custom":       custom,
		"formats":      formats,
		"id-tokens":    idTokens,
		"large":        large,
		"migrated":     migrated,
		"pod-reads":    podReads,
		"proxies":      proxies,
		"rbac":         rbac,
		"relays":       relays,
		"reviews":      reviews,
		"secret-reads": secretReads,
		"secrets":      secrets,
		"subresources": subresources,
		"watch-forms":  watchForms,
	})
}

func start() {
	startMocks()
	must("POST", inDefault+"serviceaccounts", defaultAccount)
	meter.Settle()
}
