package main

// The servers that the API server calls, all on one port.

import (
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"../meter"
)

var (
	line       = strings.Repeat("x", 99) + "\n"
	signingKey *rsa.PrivateKey
)

type review struct {
	Request struct {
		UID               string
		DesiredAPIVersion json.RawMessage
		Objects           []map[string]json.RawMessage
	}
}

func startMocks() {
	pair := meter.Must(tls.LoadX509KeyPair(*certificate, *privateKey))
	signingKey = pair.PrivateKey.(*rsa.PrivateKey)
	mocks := &http.Server{
		Handler:   http.HandlerFunc(serveMock),
		TLSConfig: &tls.Config{Certificates: []tls.Certificate{pair}},
		ErrorLog:  log.New(io.Discard, "", 0), // A server may drop a connection that it has just dialed.
	}
	for _, address := range []string{"127.0.0.1", *podAddress} {
		listener := meter.Must(net.Listen("tcp", net.JoinHostPort(address, strconv.Itoa(*mockPort))))
		go func() { meter.Check(mocks.ServeTLS(listener, "", "")) }()
	}
}

func mockURL() string {
	return format("https://127.0.0.1:%d", *mockPort)
}

// clientConfig is that of a webhook.
func clientConfig(path string) string {
	bundle := encode(string(meter.Must(os.ReadFile(*certificate))))
	return format(`{"url":"%s/%s","caBundle":"%s"}`, mockURL(), path, bundle)
}

func serveMock(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	switch {
	case r.URL.Query().Has("tailLines"):
		writeLines(w, r.URL.Query().Get("tailLines"))
	case r.Header.Get("Upgrade") != "":
		serveExec(w, r)
	case r.URL.Path == "/.well-known/openid-configuration":
		fmt.Fprintf(w, `{"issuer":"%[1]s","jwks_uri":"%[1]s/keys"}`, mockURL())
	case r.URL.Path == "/keys":
		fmt.Fprintf(w, `{"keys":[{"kty":"RSA","alg":"RS256","use":"sig","kid":"k","n":"%s","e":"AQAB"}]}`,
			base64.RawURLEncoding.EncodeToString(signingKey.N.Bytes()))
	case r.Method == "GET":
		io.WriteString(w, format(`{
			"kind":"APIResourceList",
			"apiVersion":"v1",
			"groupVersion":"metrics.example.com/v1",
			"resources":[]}`))
	default:
		serveWebhook(w, r)
	}
}

func writeLines(w io.Writer, count string) {
	const linesPerWrite = 300
	for left, _ := strconv.Atoi(count); left > 0; left -= linesPerWrite {
		io.WriteString(w, strings.Repeat(line, min(left, linesPerWrite)))
	}
}

// serveExec takes the command for the number of lines to send.
func serveExec(w http.ResponseWriter, r *http.Request) {
	connection, _, err := http.NewResponseController(w).Hijack()
	meter.Check(err)
	defer connection.Close()
	lines, _ := strconv.Atoi(r.URL.Query().Get("command"))
	io.WriteString(connection, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n"+
		"Upgrade: "+r.Header.Get("Upgrade")+"\r\n\r\n"+strings.Repeat(line, lines))
	io.Copy(io.Discard, connection)
}

func serveWebhook(w http.ResponseWriter, r *http.Request) {
	var body review
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	group, kind, fields := "admission.k8s.io", "AdmissionReview", `"allowed":true`
	if r.URL.Path == "/convert" {
		for _, object := range body.Request.Objects {
			object["apiVersion"] = body.Request.DesiredAPIVersion
		}
		group, kind = "apiextensions.k8s.io", "ConversionReview"
		fields = `"result":{"status":"Success"},"convertedObjects":` +
			string(meter.Must(json.Marshal(body.Request.Objects)))
	} else if strings.HasPrefix(r.URL.Path, "/mutating") {
		patch := format(`[{"op":"add","path":"/metadata/labels%s","value":"yes"}]`, r.URL.Path)
		fields += format(`,"patchType":"JSONPatch","patch":"%s"`, encode(patch))
	}
	fmt.Fprintf(w, `{"apiVersion":"%s/v1","kind":"%s","response":{"uid":"%s",%s}}`,
		group, kind, body.Request.UID, fields)
}

// idToken is signed by the OIDC provider.
func idToken(user string, groups int) string {
	claims := format(`{"iss":"%s","aud":"bench","sub":"%s","exp":%d,"groups":[%s]}`,
		mockURL(), user, time.Now().Add(time.Hour).Unix(),
		repeat(groups, func(i int) string { return format(`"team-%030d"`, i) }))
	encode := base64.RawURLEncoding.EncodeToString
	signed := encode([]byte(`{"alg":"RS256","kid":"k"}`)) + "." + encode([]byte(claims))
	digest := sha256.Sum256([]byte(signed))
	return signed + "." + encode(meter.Must(rsa.SignPKCS1v15(nil, signingKey, crypto.SHA256, digest[:])))
}
