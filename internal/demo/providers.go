package demo

import (
	"fmt"
	"maps"
	"net"
	"net/http"
	"time"

	"kith.example/internal/config"
	"kith.example/internal/demo/fakemodel"
	"kith.example/internal/demo/fakepayment"
	"kith.example/internal/legal/processors"
	"kith.example/internal/service/assistants"
)

// fakeModelPace is the delay per word. It is slow enough to watch an answer stream and cancel it.
const fakeModelPace = 40 * time.Millisecond

// FakeAssistant is the fake model server of `kith dev`. It serves HTTP on loopback, so requests take the
// same code path as for a real model.
type FakeAssistant struct {
	server *http.Server
	URL    string
}

// StartFakeAssistant serves until Stop is called.
func StartFakeAssistant() (*FakeAssistant, error) {
	server, url, err := serveOnLoopback(&fakemodel.Server{Pace: fakeModelPace, DiscardRequests: true})
	if err != nil {
		return nil, fmt.Errorf("start the fake model server: %w", err)
	}
	return &FakeAssistant{server: server, URL: url + "/v1"}, nil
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

// Stop closes the server.
func (a *FakeAssistant) Stop() error { return a.server.Close() }

// Configure uses the fake model for any assistant, translator or transcriber that c leaves unset.
func (a *FakeAssistant) Configure(c *config.Config) {
	if len(c.Assistants) == 0 {
		c.Assistants = map[string]assistants.Config{"echo": {
			URL: a.URL, Model: fakemodel.Model, Name: "Echo", Provider: "kith dev",
			About: "A demo assistant that only quotes what you let it read. Send “never Stop” to get an endless answer.",
		}}
	}
	for _, name := range c.ChatTenants() {
		t := c.Tenants[name]
		labels := map[string]processors.Label{}
		maps.Copy(labels, t.Processors)
		if t.Translator.URL == "" {
			t.Translator.URL = a.URL
			labels[processors.TranslatorID] = processors.Label{Name: processors.FakeName}
		}
		if t.Transcriber.URL == "" {
			t.Transcriber.URL = a.URL
			labels[processors.TranscriberID] = processors.Label{Name: processors.FakeName}
		}
		t.Processors = labels
		c.Tenants[name] = t
	}
}

// StartFakePayments serves the fake payment provider until the server is closed.
func StartFakePayments() (_ *http.Server, url string, _ error) {
	server, url, err := serveOnLoopback(fakepayment.New())
	if err != nil {
		return nil, "", fmt.Errorf("start the fake payment provider: %w", err)
	}
	return server, url, nil
}

// premiumPrice is $4.99.
const premiumPrice = 499

// OfferPremium sells premium through the fake payment provider in each tenant that does not configure it.
func OfferPremium(c *config.Config) {
	for name, t := range c.Tenants {
		if !t.Premium.Enabled && t.Premium.StripeSecret == "" && !c.IsPortalTenant(name) {
			t.Premium.Enabled = true
			t.Premium.Price = premiumPrice
			c.Tenants[name] = t
		}
	}
}
