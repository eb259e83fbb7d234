package cli

import (
	"fmt"
	"maps"
	"net"
	"net/http"
	"time"

	"kith.example/internal/config"
	"kith.example/internal/legal/processors"
	"kith.example/internal/llm/fake"
	"kith.example/internal/service/assistants"
)

// fakeModelPace is the delay per word. It is slow enough to watch an answer stream and cancel it.
const fakeModelPace = 40 * time.Millisecond

// fakeAssistant is the fake model server of `kith dev`. It serves HTTP on loopback, so requests take the
// same code path as for a real model.
type fakeAssistant struct {
	server *http.Server
	url    string
}

// startFakeAssistant serves until stop is called.
func startFakeAssistant() (*fakeAssistant, error) {
	server, url, err := serveOnLoopback(&fake.Server{Pace: fakeModelPace, DiscardRequests: true})
	if err != nil {
		return nil, fmt.Errorf("start the fake model server: %w", err)
	}
	return &fakeAssistant{server: server, url: url + "/v1"}, nil
}

// serveOnLoopback serves h on a free port until the server is closed.
func serveOnLoopback(h http.Handler) (_ *http.Server, url string, _ error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, "", err
	}
	server := &http.Server{Handler: h, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // A failure surfaces as errors in requests.
	return server, "http://" + listener.Addr().String(), nil
}

func (a *fakeAssistant) stop() error { return a.server.Close() }

// configure uses the fake model for any assistant, translator or transcriber that c leaves unset.
func (a *fakeAssistant) configure(c *config.Config) {
	if len(c.Assistants) == 0 {
		c.Assistants = map[string]assistants.Config{"echo": {
			URL: a.url, Model: fake.Model, Name: "Echo", Provider: "kith dev",
			About: "A demo assistant that only quotes what you let it read. Send “never stop” to get an endless answer.",
		}}
	}
	for _, name := range c.ChatTenants() {
		t := c.Tenants[name]
		labels := map[string]processors.Label{}
		maps.Copy(labels, t.Processors)
		if t.Translator.URL == "" {
			t.Translator.URL = a.url
			labels[processors.TranslatorID] = processors.Label{Name: processors.FakeName}
		}
		if t.Transcriber.URL == "" {
			t.Transcriber.URL = a.url
			labels[processors.TranscriberID] = processors.Label{Name: processors.FakeName}
		}
		t.Processors = labels
		c.Tenants[name] = t
	}
}
