package cli

import (
	"fmt"
	"maps"
	"net"
	"net/http"
	"time"

	"kith/internal/config"
	"kith/internal/legal/processors"
	"kith/internal/llm/fake"
	"kith/internal/service/assistants"
)

// fakeModelPace is the time for one word: slow enough to watch an answer grow, and to stop it.
const fakeModelPace = 40 * time.Millisecond

// fakeAssistant is the model server of `kith dev`. It listens on loopback, so it is called like a
// real one.
type fakeAssistant struct {
	server *http.Server
	url    string
}

// startFakeAssistant serves until stop is called.
func startFakeAssistant() (*fakeAssistant, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen for the stand-in of a model: %w", err)
	}
	s := &fakeAssistant{
		server: &http.Server{Handler: &fake.Server{Pace: fakeModelPace, DiscardRequests: true}, ReadHeaderTimeout: time.Minute},
		url:    "http://" + listener.Addr().String() + "/v1",
	}
	go func() { _ = s.server.Serve(listener) }() // If it fails, each answer says so.
	return s, nil
}

func (a *fakeAssistant) stop() error { return a.server.Close() }

// configure gives a configuration an assistant, and each tenant a translator and a transcriber, unless they have one.
func (a *fakeAssistant) configure(c *config.Config) {
	if len(c.Assistants) == 0 {
		c.Assistants = map[string]assistants.Config{"echo": {
			URL: a.url, Model: fake.Model, Name: "Echo", Provider: "kith dev",
			About: "A stand-in for a model. It only quotes what you let it read. Write “never stop” for an answer without an end.",
		}}
	}
	for name, t := range c.Tenants {
		labels := map[string]processors.Label{}
		maps.Copy(labels, t.Processors)
		if t.Translator.URL == "" {
			t.Translator.URL, labels[processors.TranslatorID] = a.url, processors.Label{Name: processors.FakeName}
		}
		if t.Transcriber.URL == "" {
			t.Transcriber.URL, labels[processors.TranscriberID] = a.url, processors.Label{Name: processors.FakeName}
		}
		t.Processors = labels
		c.Tenants[name] = t
	}
}
