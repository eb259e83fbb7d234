package cli

import (
	"fmt"
	"net"
	"net/http"
	"time"

	"kith/gateway/assist"
	"kith/gateway/models/standin"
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
		server: &http.Server{Handler: &standin.Server{Pace: standInPace, Forgetful: true}, ReadHeaderTimeout: time.Minute},
		url:    "http://" + listener.Addr().String() + "/v1",
	}
	go func() { _ = s.server.Serve(listener) }() // If it fails, each answer says so.
	return s, nil
}

func (s *standIn) stop() error { return s.server.Close() }

// fill gives a configuration an assistant, unless it has one.
func (s *standIn) fill(c *Config) {
	if len(c.Assistants) == 0 {
		c.Assistants = map[string]assist.Config{"echo": {
			URL: s.url, Model: standin.Model, Name: "Echo", Provider: "kith dev",
			About: "A stand-in for a model. It only quotes what you let it read. Write “never stop” for an answer without an end.",
		}}
	}
}
