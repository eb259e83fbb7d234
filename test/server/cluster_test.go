package server_test

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/gateway/session"
	"kith.example/internal/erasure"
	"kith.example/internal/server/servertest"
)

// These tests check that a cluster looks like one server to its users. Operator commands are in cluster_operator_test.go.

// wantNumbered checks that a device receives the texts from sendNumbered exactly once and in order.
func (l *tcpDevice) wantNumbered(t *testing.T, s *testServer, sent int) {
	t.Helper()
	for i := range sent {
		if got := nextEvent[pb.MessageSent](t, s, l.events).GetContent().GetText().GetText(); got != fmt.Sprint(i) {
			t.Fatalf("message %d of %d is %q", i, sent, got)
		}
	}
}

func TestCluster_GrowsAndChangesLeaderUnderLoad(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	id := a.OpenDirect(t)
	bob := a.connect(t, "bob", "phone")
	stop := a.connect(t, "ann", "phone").sendNumbered(t, id)
	b, c := a.addTwoNodes(t)
	for _, next := range []*testServer{b, c, a, c} {
		next.makeLeader(t)
	}
	c.Close(t)
	servertest.Eventually(t, "another node leads", func() bool { return a.Host.Leading() != nil || b.Host.Leading() != nil })
	sent := stop()
	bob.wantNumbered(t, a, sent)
	c = c.restart(t).awaitReady(t)
	numbered := 0
	for _, text := range c.History(t, id) {
		if text != "" {
			numbered++
		}
	}
	if numbered != sent || sent == 0 {
		t.Errorf("%d messages were acknowledged, and the history has %d", sent, numbered)
	}
	a.wantEqualStores(t, 3)
}

func TestCluster_EveryNodeServesEveryFeature(t *testing.T) {
	t.Parallel()
	hook := newWebhookEndpoint(t)
	provider := httptest.NewServer(slowModel())
	t.Cleanup(provider.Close)
	a, b, c := startCluster(t, append(hook.settings, "assistants.ask.url="+provider.URL+"/v1", "assistants.ask.model=small")...)
	a.makeLeader(t)
	id := b.OpenDirect(t)
	for name, try := range map[string]func(*testing.T){
		"what one node has acknowledged, all have": func(t *testing.T) {
			for i := range 20 {
				if seq := b.SendText(t, "ann", id, fmt.Sprint("fresh ", i)); c.History(t, id)[seq] == "" {
					t.Fatalf("another node lacks message %d", seq)
				}
			}
		},
		"presence and typing": func(t *testing.T) { checkPresenceAcrossNodes(t, b, c, id) },
		"rooms":               func(t *testing.T) { checkRoomAcrossNodes(t, b, c) },
		"files":               func(t *testing.T) { checkFilesAcrossNodes(t, a, b, c, id) },
		"search": func(t *testing.T) {
			b.sendIndexedOnly(t, "kingfisher")
			for _, s := range []*testServer{a, b, c} {
				s.awaitIndexed(t)
				s.wantFound(t, "kingfisher")
			}
		},
		"signing out": func(t *testing.T) {
			laptop := c.connect(t, "cat", "laptop")
			must(t, b.callWithToken(t, b.DeviceToken(t, "cat", "phone", time.Hour), "Devices.SignOut", `{"device_id":"laptop"}`))
			if code := servertest.Receive(t, laptop.ended); code != uint32(session.SignedOut.Code) {
				t.Errorf("the connection to another node ended with %d", code)
			}
		},
		"assistants": func(t *testing.T) {
			asker := &assistantFixture{testServer: c}
			asker.consent(t, "ann", "assistants")
			asker.chat = asker.createConversation(t, "ann", "Directs.Open", `{"user_id":"`+assistantID+`"}`)
			ann := b.connect(t, "ann", "watch")
			defer ann.Close()
			asker.ask(t, "repeat: "+strings.Repeat("piece by piece ", 20))
			nextEvent[pb.AnswerChunk](t, b, ann.signals)
		},
		"the console": func(t *testing.T) { c.openConsole(t).request("/admin/users", "{}") },
	} {
		t.Run(name, try)
	}
	for _, leader := range []*testServer{b, c, a} { // Webhook delivery moves to each new leader.
		leader.makeLeader(t)
		text := "for the hook of " + leader.Config.Cluster.Name
		c.SendText(t, "ann", id, text)
		hook.await(t, text)
	}
	a.wantEqualStores(t, 3)
}

func checkPresenceAcrossNodes(t *testing.T, b, c *testServer, in json.Number) {
	ann := b.connect(t, "ann", "tablet")
	bob := c.connect(t, "bob", "tablet")
	online := func() bool {
		return strings.Contains(c.clientFor(t, "bob").call("People.Get", `{"user_ids":["ann"]}`).Text, `"online":true`)
	}
	servertest.Eventually(t, "ann is online on another node", online)
	_, err := ann.CallJSON(t.Context(), "Typing.Type", []byte(`{"conversation_id":`+in.String()+`,"activity":"RECORDING"}`))
	must(t, err)
	if got := nextEvent[pb.Typed](t, c, bob.signals); got.Activity != pb.Activity_RECORDING {
		t.Errorf("bob is told %v", got)
	}
	ann.Close()
	servertest.Eventually(t, "ann has left", func() bool { return !online() })
}

func checkRoomAcrossNodes(t *testing.T, b, c *testServer) {
	room := b.clientFor(t, "ann").call("Rooms.Create", `{"request_id":"hall","name":"Hall"}`).Field("conversation_id")
	dan := b.connect(t, "dan", "phone")
	eve := c.connect(t, "eve", "phone")
	must(t, dan.Subscribe(t.Context(), "c:"+room))
	must(t, eve.Subscribe(t.Context(), "c:"+room))
	servertest.Eventually(t, "both are in the room", func() bool {
		return b.clientFor(t, "ann").call("Rooms.Get", `{"conversation_id":%s}`, room).Field("people") == "2"
	})
	servertest.Eventually(t, "the leader knows that dan is there", func() bool {
		_, err := dan.CallJSON(t.Context(), "Rooms.Send", []byte(`{"conversation_id":`+room+`,"content":{"text":{"text":"hello hall"}}}`))
		return err == nil
	})
	if got := nextEvent[pb.RoomMessage](t, c, eve.signals).GetContent().GetText().GetText(); got != "hello hall" {
		t.Errorf("eve hears %q", got)
	}
}

func checkFilesAcrossNodes(t *testing.T, a, b, c *testServer, in json.Number) {
	file := randomBytes(100_000)
	ref := b.clientFor(t, "ann").beginUpload(len(file))
	b.clientFor(t, "ann").patch(ref, 0, file[:40_000]).Want(t, 204, "")
	c.clientFor(t, "ann").patch(ref, c.clientFor(t, "ann").offset(ref), file[c.clientFor(t, "ann").offset(ref):])
	sent := b.clientFor(t, "ann").sendFile(in.String(), "file", ref)
	link := c.clientFor(t, "bob").link(sent)
	for _, s := range []*testServer{a, b, c} {
		s.clientFor(t, "bob").wantFile(sent.path(), file)
		s.anonymousClient(t).wantFile(link, file)
	}
}

func TestClusterFiles_SurviveLossOfUploadNode(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	id := a.OpenDirect(t)
	c.Close(t)
	ref := b.Upload(t, "ann", "letter", "dear bob")
	b.sendContent(t, "ann", id, `{"file":{"media":{"ref":%q}}}`, ref)
	b.Close(t)
	c = c.restart(t).awaitReady(t)
	awaitObjects(t, c.Config.FilesDir(), "dear bob")
}

func TestCluster_ErasureLeavesNoResidue(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	a.makeLeader(t)
	id := b.writeCanaries(t)
	b.sendContent(t, "ann", id, `{"file":{"media":{"ref":%q}}}`, b.Upload(t, "ann", "letter", "canary-word in a file"))
	awaitObjects(t, c.Config.FilesDir(), "canary-word in a file")
	c.Close(t)
	if len(findInFiles(t, filepath.Join(c.Dir, "cluster"), canaries...)) == 0 {
		t.Fatal("the test does not find what the log has")
	}
	b.erase(t, "ann")
	a.AwaitSettled()
	c = c.restart(t).awaitReady(t) // Node c was down during the erasure.
	for _, s := range []*testServer{a, b, c} {
		awaitObjects(t, s.Config.FilesDir())
	}
	a.AwaitSettled()
	for _, s := range []*testServer{a, b, c} {
		must(t, s.Host.CatchUp())
		servertest.Eventually(t, s.Config.Cluster.Name+" has purged", s.AgePurge(erasure.PurgeAfter))
	}
	for _, s := range []*testServer{a, b, c} {
		s.Close(t)
		if left := findInFiles(t, s.Dir, canaries...); len(left) > 0 {
			t.Errorf("%s still has %v", s.Config.Cluster.Name, left)
		}
	}
}

func TestCluster_NodeWithoutQuorumDisconnectsClients(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	id := a.OpenDirect(t)
	ann := a.connect(t, "ann", "phone")
	b.Close(t)
	c.Close(t)
	if code := servertest.Receive(t, ann.ended); code != uint32(session.NoLeader.Code) {
		t.Errorf("the connection ended with %d", code)
	}
	if out, err := a.Call("bob", "Messages.History", `{"conversation_id":`+id.String()+`}`); err == nil {
		t.Errorf("it answers what may be out of date: %s", out)
	}
	httpClient{t: t, url: "http://" + a.InternalPort.Addr().String()}.request("GET", "/readyz", nil).Want(t, 503, "no leader")
	b.restart(t)
	servertest.Eventually(t, "it serves again", func() bool {
		_, err := a.Call("bob", "Messages.History", `{"conversation_id":`+id.String()+`}`)
		return err == nil
	})
}

func TestCluster_NodeWithSkewedClockDoesNotLead(t *testing.T) {
	t.Parallel()
	a, _, c := startCluster(t)
	id := a.OpenDirect(t)
	for _, by := range []time.Duration{59 * time.Minute, -25 * time.Hour} {
		c.Close(t)
		cfg := c.Config
		cfg.Clock = skewedClock{host.SystemClock(), by}
		var err error
		c, err = startWithConfig(t, cfg)
		must(t, err)
		servertest.Eventually(t, "the status names the clock", func() bool { return strings.Contains(a.clusterStatus(), "The clock on c") })
		c.awaitReady(t).SendText(t, "ann", id, "what time is it?")
		servertest.Eventually(t, "c says that it cannot lead", func() bool {
			err := a.Host.TransferLeadership("c")
			return err != nil && strings.Contains(err.Error(), "clock problem")
		})
		for _, s := range []*testServer{a, c} {
			if off := time.Until(s.Host.Now()); off.Abs() > time.Minute {
				t.Errorf("with a clock that is %v ahead, the time of %s is %v ahead", by, s.Config.Cluster.Name, off)
			}
		}
	}
}

func TestCluster_AcceptsWritesWhileMajorityHasSpace(t *testing.T) {
	t.Parallel()
	const full = "storage.min_free_bytes=1024GiB"
	a, b, c := startCluster(t)
	id := a.OpenDirect(t)
	c.Close(t)
	c = c.restart(t, full)
	servertest.Eventually(t, "the status names the disk", func() bool { return strings.Contains(a.clusterStatus(), "Disk space is low on c") })
	servertest.Eventually(t, "c takes a message", func() bool {
		_, err := c.Call("ann", "Messages.Send", `{"conversation_id":`+id.String()+`,"content":{"text":{"text":"room enough"}}}`)
		return err == nil
	})
	b.Close(t)
	servertest.Eventually(t, "messages are refused", func() bool {
		_, err := a.Call("ann", "Messages.Send", `{"conversation_id":`+id.String()+`,"content":{"text":{"text":"one more"}}}`)
		return err != nil && strings.Contains(err.Error(), "disk is nearly full")
	})
}

// skewedClock is a wall clock that is wrong by a fixed offset.
type skewedClock struct {
	host.Clock
	by time.Duration
}

func (c skewedClock) Now() time.Time { return c.Clock.Now().Add(c.by) }
