package server

import (
	"context"
	"errors"
	"slices"
	"testing"
)

func TestServices_FailedOpenStopsEarlierServicesByStage(t *testing.T) {
	var stopped []string
	named := func(name string, at stopStage, err error) service {
		return service{Open: func() error { return err }, StopAt: at, Stop: infallible(func() { stopped = append(stopped, name) })}
	}
	n := &Node{Draining: make(chan struct{}), services: []service{
		named("store", stopStores, nil), named("files", stopRequests, nil), named("webhooks", 0, nil), named("push", 0, nil),
		named("host", stopHost, nil), named("clients", stopClients, nil), named("broken", 0, context.Canceled), named("later", 0, nil),
	}}
	err := n.openServices()
	if want := []string{"files", "clients", "push", "webhooks", "host", "store"}; !errors.Is(err, context.Canceled) || !slices.Equal(stopped, want) {
		t.Errorf("stopped %v with error %v, want %v", stopped, err, want)
	}
}
