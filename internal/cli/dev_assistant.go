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

// standInPace is the time for one word: slow enough to watch an answer grow, and to stop it.
const standInPace = 40 * time.Millisecond

// A standIn is the assistant of kith dev. It is served on loopback, so that it is reached like a real model.
type standIn struct {
	server *http.Server
	url    string
}

// startStandIn serves until stop is called.
func startStandIn() (*standIn, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen for the stand-in of a model: %w", err)
	}
	s := &standIn{
		server: &http.Server{Handler: &fake.Server{Pace: standInPace, Forgetful: true}, ReadHeaderTimeout: time.Minute},
		url:    "http://" + listener.Addr().String() + "/v1",
	}
	go func() { _ = s.server.Serve(listener) }() // If it fails, each answer says so.
	return s, nil
}

func (s *standIn) stop() error { return s.server.Close() }

// fill gives a configuration an assistant, and each tenant a translator and a transcriber, unless they have one.
func (s *standIn) fill(c *config.Config) {
	if len(c.Assistants) == 0 {
		c.Assistants = map[string]assistants.Config{"echo": {
			URL: s.url, Model: fake.Model, Name: "Echo", Provider: "kith dev",
			About: "A stand-in for a model. It only quotes what you let it read. Write “never stop” for an answer without an end.",
		}}
	}
	for name, t := range c.Tenants {
		labels := map[string]processors.Label{}
		maps.Copy(labels, t.Processors)
		if t.Translator.URL == "" {
			t.Translator.URL, labels[processors.TranslatorID] = s.url, processors.Label{Name: processors.StandIn}
		}
		if t.Transcriber.URL == "" {
			t.Transcriber.URL, labels[processors.TranscriberID] = s.url, processors.Label{Name: processors.StandIn}
		}
		t.Processors = labels
		c.Tenants[name] = t
	}
}
