package server_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/client"
	"kith.example/gateway/socket"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

// tryStartNode starts a node of a cluster as `kith serve` does.
func tryStartNode(t *testing.T, dir, name string, set ...string) (*testServer, error) {
	t.Helper()
	s, err := servertest.StartNode(t, dir, name, set...)
	return &testServer{s}, err
}

func startNode(t *testing.T, dir, name string, set ...string) *testServer {
	t.Helper()
	s, err := tryStartNode(t, dir, name, set...)
	must(t, err)
	return s
}

// invite returns the settings with which an empty node joins.
func (s *testServer) invite(t *testing.T) []string {
	t.Helper()
	var out bytes.Buffer
	must(t, (&cli.ClusterInviteCmd{ClusterFlags: cli.ClusterFlags{AdminFlags: s.adminFlags(), JSON: true}, Listen: servertest.UniqueAddr()}).Execute(&out))
	var i adminapi.Invitation
	must(t, json.Unmarshal(out.Bytes(), &i))
	return []string{"cluster.listen=" + servertest.UniqueAddr(), "cluster.join=" + i.Join}
}

// addTwoNodes adds two nodes to a single server, and waits until all three are voters.
func (s *testServer) addTwoNodes(t *testing.T, set ...string) (b, c *testServer) {
	t.Helper()
	name := s.Config.Cluster.Name[0]
	b = startNode(t, t.TempDir(), string(name+1), append(s.invite(t), set...)...)
	c = startNode(t, t.TempDir(), string(name+2), append(s.invite(t), set...)...)
	awaitHealthy(t, s, b, c)
	return b, c
}

// startCluster starts three nodes and waits until all three are voters.
func startCluster(t *testing.T, set ...string) (a, b, c *testServer) {
	t.Helper()
	a = startNode(t, t.TempDir(), "a", set...)
	b, c = a.addTwoNodes(t, set...)
	return a, b, c
}

// awaitHealthy waits until each node reports that the cluster would survive the loss of any one
// node.
func awaitHealthy(t *testing.T, all ...*testServer) {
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
		servertest.Eventually(t, "the cluster is whole", func() bool {
			return (&cli.ClusterStatusCmd{ClusterFlags: s.clusterFlags()}).Execute(new(bytes.Buffer)) == nil
		})
	}
}

func (s *testServer) awaitReady(t *testing.T) *testServer {
	t.Helper()
	servertest.Eventually(t, "the node is ready", func() bool { return s.Host.Ready() == nil })
	return s
}

// restart starts a stopped node with the same data directory and name.
func (s *testServer) restart(t *testing.T, set ...string) *testServer {
	t.Helper()
	return startNode(t, s.Dir, s.Config.Cluster.Name, set...)
}

func (s *testServer) makeLeader(t *testing.T) {
	t.Helper()
	servertest.Eventually(t, s.Config.Cluster.Name+" leads", func() bool {
		return s.Host.TransferLeadership(s.Config.Cluster.Name) == nil && s.Host.Leading() != nil
	})
}

// wantEqualStores compares the nodes of the replica set of s.
func (s *testServer) wantEqualStores(t *testing.T, nodes int) {
	t.Helper()
	var found cluster.ComparisonResult
	servertest.Eventually(t, "all nodes are compared", func() bool {
		all, err := s.Host.Compare()
		for _, set := range all.BySet() {
			if set.Set == s.Host.Owned().First {
				found = set
			}
		}
		return err == nil && len(slices.Concat(found.Groups...)) == nodes
	})
	if len(found.Groups) != 1 {
		t.Errorf("the stores differ: %v", found.Groups)
	}
}

// awaitFailure waits for a node's fatal error, stops the node, and returns the error.
func (s *testServer) awaitFailure(t *testing.T) error {
	t.Helper()
	select {
	case err := <-s.Failed:
		s.Close(t)
		return err
	case <-time.After(servertest.Timeout):
		t.Fatal("the node goes on")
		return nil
	}
}

// A tcpDevice is a device on raw TCP, which does not reconnect.
type tcpDevice struct {
	*client.Client
	events, signals chan *pb.Event
	ended           chan uint32
}

func (s *testServer) connect(t *testing.T, user, device string) *tcpDevice {
	t.Helper()
	return dialDevice(t, s.Socket, s.DeviceToken(t, user, device, time.Hour), nil)
}

// dialDevice connects to a node or a gateway, and recovers from the known positions.
func dialDevice(t *testing.T, to *socket.Server, token string, known map[string]client.Position) *tcpDevice {
	t.Helper()
	l := &tcpDevice{events: make(chan *pb.Event, 100_000), signals: make(chan *pb.Event, 1000), ended: make(chan uint32, 1)}
	var err error
	l.Client, err = client.Dial(t.Context(), client.Config{
		URL: "tcp://" + to.Addr(socket.Stream).String(), Token: token, Known: known,
		Event:        func(_ string, e *pb.Event) { l.events <- e },
		Signal:       func(e *pb.Event) { l.signals <- e },
		Disconnected: func(code uint32, _ string) { l.ended <- code },
	})
	must(t, err)
	t.Cleanup(l.Close)
	return l
}

// nextEvent returns the next event or signal of a type.
func nextEvent[T any, Body interface {
	*T
	proto.Message
}](t *testing.T, s *testServer, from chan *pb.Event) Body {
	t.Helper()
	want := s.Host.Registry.Signal(entity.Ref{}, time.Time{}, Body(new(T))).Type.Number
	for {
		if e := servertest.Receive(t, from); e.Type == want {
			body := Body(new(T))
			must(t, proto.Unmarshal(e.Body, body))
			return body
		}
	}
}

// sendNumbered sends numbered texts without request IDs until stop is called. stop returns the number of acknowledged
// messages.
func (l *tcpDevice) sendNumbered(t *testing.T, in json.Number) (stop func() int) {
	id, _ := in.Int64() // The ID is always an integer.
	ctx, cancel := context.WithCancel(context.Background())
	var talking sync.WaitGroup
	sent := 0
	talking.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
			err := l.Call(t.Context(), "Messages.Send",
				&pb.SendRequest{ConversationId: uint64(id), Content: pb.TextContent(fmt.Sprint(sent))}, &pb.SendResponse{})
			if err != nil {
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

func (s *testServer) clusterFlags() cli.ClusterFlags {
	return cli.ClusterFlags{AdminFlags: s.adminFlags()}
}
