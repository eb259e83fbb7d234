package server_test

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/session"
	"kith.example/internal/server/servertest"
)

// A tcpDevice does not reconnect, so these tests fail if a gateway disconnects it.

// readRepeatedly reads a conversation's history until stop is called, and fails the test if a read fails or
// goes back in time.
func (l *tcpDevice) readRepeatedly(t *testing.T, conversation uint64) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var reading sync.WaitGroup
	reading.Go(func() {
		for newest := uint64(0); ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
			var page pb.HistoryResponse
			if err := l.Call(t.Context(), "Messages.History", &pb.HistoryRequest{ConversationId: conversation, Limit: 1}, &page); err != nil {
				t.Errorf("history: %v", err)
				return
			}
			for _, e := range page.Events {
				if e.Seq < newest {
					t.Errorf("history ends at %d, after it ended at %d", e.Seq, newest)
				}
				newest = e.Seq
			}
		}
	})
	return func() {
		cancel()
		reading.Wait()
	}
}

// awaitProgress waits until more messages have been committed.
func awaitProgress(t *testing.T, s *testServer) {
	t.Helper()
	from := s.Host.Applied()
	servertest.Eventually(t, "messages flow", func() bool { return s.Host.Applied() > from+20 })
}

func TestGateway_NodeRestartsDisconnectNobody(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	invitation := a.inviteGateways(t)
	g1 := a.startGateway(t, "g1", invitation)
	g2 := a.startGateway(t, "g2", invitation)
	id := a.OpenDirect(t)
	number, _ := id.Int64() // The ID is always an integer.
	ann := g1.connect(t, "ann", "phone")
	bob := g2.connect(t, "bob", "phone")
	stopSending := ann.sendNumbered(t, id)
	stopReading := bob.readRepeatedly(t, uint64(number))
	nodes := []*testServer{a, b, c}
	for i := range nodes { // This stops the leader, and every feed, at least once.
		nodes[i].Close(t)
		awaitProgress(t, nodes[(i+1)%3])
		nodes[i] = nodes[i].restart(t)
		awaitHealthy(t, nodes...)
	}
	stopReading()
	bob.wantNumbered(t, nodes[0], stopSending())
}

// While c lags, the results of ann's commands exist only in the other nodes' logs.
func TestGateway_LeavesLaggingNode(t *testing.T) {
	t.Parallel()
	a, c, lag := startClusterWithLag(t)
	invitation := a.inviteGateways(t)
	var g *testGateway
	for i := 0; g == nil; i++ { // A gateway picks one of the two followers at random.
		started := a.startGateway(t, fmt.Sprint("g", i), invitation)
		servertest.Eventually(t, "a follower feeds the gateway", func() bool { return started.feed(a) == "b" || started.feed(a) == "c" })
		if started.feed(a) == "c" {
			g = started
		} else {
			started.close(t)
		}
	}
	id := a.OpenDirect(t)
	ann, bob := g.connect(t, "ann", "phone"), g.connect(t, "bob", "phone")
	stop := ann.sendNumbered(t, id)
	awaitProgress(t, c)
	lag.Lock()
	defer lag.Unlock()
	servertest.Eventually(t, "the gateway has left c", func() bool { return g.feed(a) == "b" || g.feed(a) == "a" })
	awaitProgress(t, a)
	bob.wantNumbered(t, a, stop())
}

func TestGateway_RejectsClientsWithoutCluster(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	g := a.startGateway(t, "g", a.inviteGateways(t))
	id := a.OpenDirect(t)
	bob := g.connect(t, "bob", "phone")
	web := g.clientFor(t, "bob")
	a.Close(t)
	if code := servertest.Receive(t, bob.ended); code != uint32(session.NoLeader.Code) {
		t.Errorf("the connection ended with %d, want %d", code, session.NoLeader.Code)
	}
	web.tryCall("Dialogs.List", "{}").Want(t, http.StatusServiceUnavailable, "cluster_unreachable")
	httpClient{t: t, url: "http://" + g.InternalPort.Addr().String()}.request(http.MethodGet, "/readyz", nil).
		Want(t, http.StatusServiceUnavailable, "cannot reach")

	a = a.restart(t).awaitReady(t)
	a.SendText(t, "ann", id, "0")
	servertest.Eventually(t, "the gateway is ready again", func() bool { return g.Cluster.Ready() == nil })
	dialDevice(t, g.Socket, a.DeviceToken(t, "bob", "phone", time.Hour), bob.Positions()).wantNumbered(t, a, 1)
	web.call("Dialogs.List", "{}")
}

func TestGateway_UsersGoOfflineWithIt(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	g := a.startGateway(t, "g", a.inviteGateways(t))
	online := func() bool { return a.Host.Online(entity.User(a.Tenants.Named("demo").Number, "ann")) }
	g.connect(t, "ann", "phone")
	servertest.Eventually(t, "ann is online", online)
	g.close(t)
	servertest.Eventually(t, "ann is offline", func() bool { return !online() && len(a.Host.Status().Gateways) == 0 })
}

func TestGateway_NewOneTakesLoadFromFullOne(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	invitation := a.inviteGateways(t)
	full := a.startGateway(t, "full", invitation, "max_connections=8", "max_unauthenticated=8")
	ended := make(chan uint32, 7)
	for i := range cap(ended) {
		device := full.connect(t, fmt.Sprint("user", i), "phone")
		go func() {
			select {
			case code := <-device.ended:
				ended <- code
			case <-t.Context().Done():
			}
		}()
	}
	a.startGateway(t, "new", invitation, "max_connections=8", "max_unauthenticated=8")
	for range 3 {
		if code := servertest.Receive(t, ended); code != uint32(session.Rebalanced.Code) {
			t.Errorf("a connection ended with %d, want %d", code, session.Rebalanced.Code)
		}
	}
}
