package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"kith/actors/cluster"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/client"
	"kith/gateway/httpapi"
	"kith/gateway/socket"
	"kith/internal/server"
)

// tryNode starts a node of a cluster as `kith serve` does.
func tryNode(t *testing.T, dir, name string, set ...string) (*served, error) {
	t.Helper()
	c := configOf(t, dir, append([]string{"cluster.name=" + name}, set...)...)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if err := server.Prepare(ctx, c, slog.New(slog.DiscardHandler)); err != nil {
		return nil, err
	}
	return start(t, c)
}

func aNode(t *testing.T, dir, name string, set ...string) *served {
	t.Helper()
	s, err := tryNode(t, dir, name, set...)
	must(t, err)
	return s
}

// ownAddress returns an address on loopback that nothing else uses, so that the port of a node stays free while it is stopped.
func ownAddress() string { return fmt.Sprintf("127.77.%d.%d:0", rand.IntN(256), 1+rand.IntN(254)) }

// invitation returns the settings with which an empty node joins.
func (s *served) invitation(t *testing.T) []string {
	t.Helper()
	var out bytes.Buffer
	must(t, (&ClusterInviteCmd{clusterFlags{s.admin(), true}, ownAddress()}).run(&out))
	var i httpapi.Invitation
	must(t, json.Unmarshal(out.Bytes(), &i))
	return []string{"cluster.listen=" + ownAddress(), "cluster.join=" + i.Join}
}

// grow adds two nodes to a single server, and returns when all have a vote.
func (s *served) grow(t *testing.T, set ...string) (b, c *served) {
	t.Helper()
	name := s.Config.Cluster.Name[0]
	b = aNode(t, t.TempDir(), string(name+1), append(s.invitation(t), set...)...)
	c = aNode(t, t.TempDir(), string(name+2), append(s.invitation(t), set...)...)
	whole(t, s, b, c)
	return b, c
}

// trio starts a cluster. Tests of one mostly wait, so they run beside each other.
func trio(t *testing.T, set ...string) (a, b, c *served) {
	t.Helper()
	t.Parallel()
	a = aNode(t, t.TempDir(), "a", set...)
	b, c = a.grow(t, set...)
	return a, b, c
}

// whole waits until each node says that any one can be spared.
func whole(t *testing.T, all ...*served) {
	t.Helper()
	defer func() {
		for i := 0; t.Failed() && i < len(all); i++ {
			t.Logf("%+v", all[i].Host.Status())
			if len(all[i].Failed) > 0 {
				t.Log("it has failed:", <-all[i].Failed)
			}
		}
	}()
	for _, s := range all {
		soon(t, "the cluster is whole", func() bool {
			return (&ClusterStatusCmd{clusterFlags{AdminFlags: s.admin()}}).run(new(bytes.Buffer)) == nil
		})
	}
}

func (s *served) ready(t *testing.T) *served {
	t.Helper()
	soon(t, "the node is ready", func() bool { return s.Host.Ready() == nil })
	return s
}

// again starts a stopped node with its folder and its name.
func (s *served) again(t *testing.T, set ...string) *served {
	t.Helper()
	return aNode(t, s.dir, s.Config.Cluster.Name, set...)
}

func (s *served) leads(t *testing.T) {
	t.Helper()
	soon(t, s.Config.Cluster.Name+" leads", func() bool { return s.Host.GiveLead(s.Config.Cluster.Name) == nil && s.Host.Leading() != nil })
}

func (s *served) wantEqualStores(t *testing.T, nodes int) {
	t.Helper()
	var found cluster.Compared
	soon(t, "all nodes are compared", func() bool {
		var err error
		found, err = s.Host.Compare()
		return err == nil && len(slices.Concat(found.Groups...)) == nodes
	})
	if len(found.Groups) != 1 {
		t.Errorf("the stores differ: %v", found.Groups)
	}
}

// fails waits for the error that ends a node, and stops it.
func (s *served) fails(t *testing.T) error {
	t.Helper()
	select {
	case err := <-s.Failed:
		s.end(t)
		return err
	case <-time.After(patience):
		t.Fatal("the node goes on")
		return nil
	}
}

// A listener is a device on raw TCP, which does not reconnect.
type listener struct {
	*client.Client
	events, signals chan *pb.Event
	ended           chan uint32
}

func (s *served) listens(t *testing.T, user, device string) *listener {
	t.Helper()
	l := &listener{events: make(chan *pb.Event, 100_000), signals: make(chan *pb.Event, 1000), ended: make(chan uint32, 1)}
	var err error
	l.Client, err = client.Dial(t.Context(), client.Config{
		URL: "tcp://" + s.Socket.Addr(socket.Stream).String(), Token: s.aToken(t, user, device, time.Hour),
		Event:        func(_ string, e *pb.Event) { l.events <- e },
		Signal:       func(e *pb.Event) { l.signals <- e },
		Disconnected: func(code uint32, _ string) { l.ended <- code },
	})
	must(t, err)
	t.Cleanup(l.Close)
	return l
}

// nextOf returns the next event or signal of a type.
func nextOf[T any, Body interface {
	*T
	UnmarshalVT([]byte) error
}](t *testing.T, s *served, from chan *pb.Event) Body {
	t.Helper()
	want := s.Host.Registry.Signal(entity.Ref{}, time.Time{}, any(Body(new(T))).(entity.Message)).Type.Number
	for {
		if e := receive(t, from); e.Type == want {
			body := Body(new(T))
			must(t, body.UnmarshalVT(e.Body))
			return body
		}
	}
}

func receive[T any](t *testing.T, from chan T) (got T) {
	t.Helper()
	select {
	case got = <-from:
	case <-time.After(patience):
		t.Fatal("nothing arrives")
	}
	return got
}

// talk sends numbered texts without request ids, until stop returns how many were acknowledged.
func (l *listener) talk(t *testing.T, in json.Number) (stop func() int) {
	id, _ := in.Int64() // It is a number.
	ctx, cancel := context.WithCancel(context.Background())
	var talking sync.WaitGroup
	sent := 0
	talking.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
			if err := l.Call(t.Context(), "Messages.Send", &pb.SendRequest{ConversationId: uint64(id), Content: pb.TextContent(fmt.Sprint(sent))}, &pb.SendResponse{}); err != nil {
				t.Errorf("message %d: %v", sent, err)
				return
			}
			sent++
		}
	})
	return func() int {
		cancel()
		talking.Wait()
		return sent
	}
}
