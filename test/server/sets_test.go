package server_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
)

// openDirectIn opens a direct conversation that belongs to a replica set, between two users of the given sets.
func (s *testServer) openDirectIn(t *testing.T, set, annSet, bobSet uint16) (id json.Number, ann, bob string) {
	t.Helper()
	tenant, _ := s.Host.Tenant("demo")
	for i := 0; ; i++ {
		ann = s.userIn(t, annSet, fmt.Sprintf("ann%d-%d-", set, i))
		bob = s.userIn(t, bobSet, fmt.Sprintf("bob%d-%d-", set, i))
		if number := entity.Secret(s.DB.Secret()).DirectNumber(tenant, ann, bob); entity.Conversation(tenant, number).Shard() == set {
			s.MustCall(t, ann, "Directs.Open", `{"user_id":"`+bob+`"}`, &struct{}{})
			s.MustCall(t, bob, "Directs.Open", `{"user_id":"`+ann+`"}`, &struct{}{})
			return json.Number(fmt.Sprint(number)), ann, bob
		}
	}
}

// wantOnlyOwnRows checks that a node has no entity of another replica set.
func (s *testServer) wantOnlyOwnRows(t *testing.T) {
	t.Helper()
	lower, upper := entity.AllShards.Keys()
	must(t, s.DB.Scan(lower, upper, false, func(key, _ []byte) bool {
		own := s.Host.Owned().Has(binary.BigEndian.Uint16(key)) || entity.TenantOfKey(key) == 0
		if !own {
			t.Errorf("%s owns the shards %v, but has the row %x", s.Host.Name(), s.Host.Owned(), key)
		}
		return own
	}))
}

// The messages have no request IDs, and the devices never reconnect.
func TestSplit_GrowsToFourSetsUnderLoad(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	g := a.startGateway(t, "g", a.inviteGateways(t))
	b := a.addLearner(t, "b")
	connect := []func(*testing.T, string, string) *tcpDevice{g.connect, b.connect, a.connect, g.connect, b.connect}
	var receivers []*tcpDevice
	var stops []func() int
	for i := range uint16(4) {
		id, ann, bob := a.openDirectIn(t, 16*i, 48-16*i, 32)
		receivers = append(receivers, connect[i+1](t, bob, "phone"))
		stops = append(stops, connect[i](t, ann, "phone").sendNumbered(t, id))
	}
	a.splitOnto(t, b)
	nodes := []*testServer{a, a.splitOff(t, "c"), b, b.splitOff(t, "d")}
	for i, s := range nodes {
		awaitProgress(t, s)
		receivers[i].wantNumbered(t, a, stops[i]())
		if want := (entity.ShardRange{First: 16 * uint16(i), End: 16 * uint16(i+1)}); s.Host.Owned() != want {
			t.Errorf("%s owns %v, want %v", s.Host.Name(), s.Host.Owned(), want)
		}
		s.wantOnlyOwnRows(t)
	}
}

func TestSplit_KeepsTokensAndPositionsValid(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	invitation := a.inviteGateways(t)
	id, ann, bob := a.openDirectIn(t, 32, 0, 0)
	a.SendText(t, ann, id, "before")
	a.AwaitSettled()
	device := a.connect(t, bob, "phone")
	var synced pb.SyncResponse
	must(t, device.Call(t.Context(), "Dialogs.Sync", &pb.SyncRequest{}, &synced))
	known := device.Positions()
	device.Close()

	b := a.splitOff(t, "b")
	g := a.startGateway(t, "g", invitation) // The gateway knows only node a's address.
	for i := range 3 {
		b.SendText(t, ann, id, fmt.Sprint(i))
		device = dialDevice(t, g.Socket, a.DeviceToken(t, bob, "phone", time.Hour), known)
		device.wantNumbered(t, a, i+1)
		for _, want := range []int{1, 0} {
			token := synced.Token
			synced = pb.SyncResponse{}
			must(t, device.Call(t.Context(), "Dialogs.Sync", &pb.SyncRequest{Token: token}, &synced))
			if len(synced.Dialogs) != want || synced.Reset_ {
				t.Fatalf("sync %d = %v, want %d dialogs and no reset", i, &synced, want)
			}
		}
	}
	for i := range 16 { // The gateway cannot compute these conversations' shards by itself.
		must(t, g.connect(t, fmt.Sprint("user", i), "phone").Call(t.Context(), "Groups.Create",
			&pb.CreateGroupRequest{RequestId: "1", Name: "Club"}, &pb.CreateGroupResponse{}))
	}
}

func TestSplit_RejectsBadRequests(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	servertest.WantError(t, "a single server", a.Host.Split(0, []string{"b"}), "single server")
	b := a.addLearner(t, "b")
	servertest.WantError(t, "local files", (&cli.ClusterSplitCmd{ClusterFlags: a.clusterFlags(), Onto: []string{"b"}}).Execute(io.Discard), "files.s3")
	servertest.WantError(t, "an unknown set", a.Host.Split(32, []string{"b"}), "no replica set 32")
	servertest.WantError(t, "a voter", b.Host.Split(0, []string{"a"}), "not a learner")
	servertest.WantError(t, "too many nodes", a.Host.Split(0, []string{"b", "c"}), "as the set has voters: 1")
	b.Close(t)
	servertest.WantError(t, "a stopped learner", a.Host.Split(0, []string{"b"}), "b is unreachable")

	b = b.restart(t).awaitReady(t)
	servertest.Eventually(t, "one of two concurrent splits succeeds", func() bool {
		second := make(chan error)
		go func() { second <- b.Host.Split(0, []string{"b"}) }()
		return (a.Host.Split(0, []string{"b"}) == nil) != (<-second == nil)
	})
	if got := a.Host.Sets(); len(got) != 2 {
		t.Errorf("sets = %v, want two", got)
	}
	_, err := tryStartNode(t, t.TempDir(), "b", a.invite(t)...)
	servertest.WantError(t, "a name of another set", err, "b is in replica set 32")
}

func TestSets_OthersContinueWhileOneIsDown(t *testing.T) {
	t.Parallel()
	a, b := startTwoSets(t)
	g := a.startGateway(t, "g", a.inviteGateways(t))
	id, ann, bob := a.openDirectIn(t, 0, 0, 0)
	remoteID, cat, dan := a.openDirectIn(t, 32, 32, 0)
	annPhone := g.connect(t, ann, "phone")
	bobPhone := a.connect(t, bob, "phone")
	catPhone := g.connect(t, cat, "phone")
	danPhone := g.connect(t, dan, "phone")
	a.AwaitSettled()
	b.AwaitSettled()

	b.Close(t)
	servertest.Receive(t, catPhone.ended)
	stop := annPhone.sendNumbered(t, id)
	awaitProgress(t, a)
	bobPhone.wantNumbered(t, a, stop())
	danLaptop := g.connect(t, dan, "laptop") // One of his chats is unavailable.
	must(t, danLaptop.Call(t.Context(), "Devices.List", &pb.ListDevicesRequest{}, &pb.ListDevicesResponse{}))
	a.awaitOutage(t, 32)
	if synced := annPhone.sync(t, ""); synced.Partial || len(synced.Dialogs) != 1 {
		t.Errorf("a sync that needs only the running set = %v, want its chat", synced)
	}
	var list pb.ListDialogsResponse
	must(t, danPhone.Call(t.Context(), "Dialogs.List", &pb.ListDialogsRequest{People: true}, &list))
	partial := danPhone.sync(t, "")
	if !list.Partial || !partial.Partial {
		t.Errorf("the list is %v and the sync is %v, want both to be partial", &list, partial)
	}

	b.restart(t).awaitReady(t).SendText(t, cat, remoteID, "0")
	danPhone.wantNumbered(t, a, 1)
	danLaptop.wantNumbered(t, a, 1)
	servertest.Eventually(t, "a sync returns the missing chat", func() bool {
		synced := danPhone.sync(t, partial.Token)
		return !synced.Partial && len(synced.Dialogs) == 1
	})
}

func TestSets_SignInNeedsOnlyTheAccountsSet(t *testing.T) {
	t.Parallel()
	a, b := startTwoSets(t, "tenants.demo.accounts=kith")
	const request = `{"installation":{"secret":"%032d"},"request_id":"1","sign_up":%t,"proof":{"name":%q,"answer":"correct horse"}}`
	tenant, _ := a.Host.Tenant("demo")
	var names []string
	for i := 0; len(names) < 5; i++ {
		name := fmt.Sprint("gardener", i)
		id := a.Post(t, "SignIn.Finish", fmt.Sprintf(request, 1, true, name)).Want(t, 200, "created").Field("user_id")
		if entity.User(tenant, id).Shard() < 32 {
			names = append(names, name)
		}
	}
	a.AwaitSettled()
	b.AwaitSettled()
	b.Close(t)
	a.awaitOutage(t, 32)

	for _, name := range names {
		a.Post(t, "SignIn.Finish", fmt.Sprintf(request, 2, false, name)).Want(t, 200, "access_token")
	}
}

// A device receives two messages from one process, and reconnects to another while their set is down.
func TestSets_PositionsOutlastAnOutage(t *testing.T) {
	t.Parallel()
	a, b := startTwoSets(t)
	remoteID, cat, dan := a.openDirectIn(t, 32, 32, 0)
	b.AwaitSettled()
	phone := b.connect(t, dan, "phone")
	b.SendText(t, cat, remoteID, "0")
	phone.wantNumbered(t, a, 1)
	known := phone.Positions()
	phone.Close()
	b.SendText(t, cat, remoteID, "missed")
	b.Close(t)
	a.awaitOutage(t, 32)

	phone = dialDevice(t, a.Socket, a.DeviceToken(t, dan, "phone", time.Hour), known)
	channel := fmt.Sprint("c:", remoteID)
	stranger := dialDevice(t, a.Socket, a.DeviceToken(t, a.userIn(t, 0, "eve"), "phone", time.Hour), map[string]client.Position{channel: known[channel]})
	b.restart(t).awaitReady(t).SendText(t, cat, remoteID, "new")
	for _, want := range []string{"missed", "new"} {
		if got := nextEvent[pb.MessageSent](t, a, phone.events).GetContent().GetText().GetText(); got != want {
			t.Fatalf("the device received %q, want %q", got, want)
		}
	}
	servertest.Eventually(t, "the stranger is unsubscribed", func() bool { return stranger.Positions()[channel].Epoch == "" })
	for len(stranger.events) > 0 {
		if e := <-stranger.events; e.Channel == channel {
			t.Errorf("a stranger with a member's position received %v", e)
		}
	}
}

func TestSets_NodeHoldsPresenceOnlyForItsUsers(t *testing.T) {
	t.Parallel()
	a, b := startTwoSets(t)
	follower := b.addLearner(t, "c")
	g := a.startGateway(t, "g", a.inviteGateways(t))
	id, ann, bob := a.openDirectIn(t, 32, 0, 0)
	tenant, _ := a.Host.Tenant("demo")
	user := entity.User(tenant, bob)
	bobPhone := g.connect(t, bob, "phone")
	servertest.Eventually(t, "the other set learns from bob's set that he is online", func() bool { return b.Host.Online(user) })
	if b.Host.Reader.Online(user) || follower.Host.Reader.Online(user) {
		t.Error("a node tracks a user of another set")
	}
	stop := b.connect(t, ann, "phone").sendNumbered(t, id)
	for range 2 { // The gateway's feed moves to the leader, and back.
		awaitProgress(t, b)
		follower.Close(t)
		awaitProgress(t, b)
		follower = follower.restart(t).awaitReady(t)
	}
	bobPhone.wantNumbered(t, a, stop())
}

func TestSets_GatewayStartsWhileFirstSetIsDown(t *testing.T) {
	t.Parallel()
	a, b := startTwoSets(t)
	invitation := a.inviteGateways(t) // It has only the address of a.
	id, ann, bob := a.openDirectIn(t, 32, 32, 32)
	dir := t.TempDir()
	g := b.startGatewayIn(t, dir, "g", invitation)
	servertest.Eventually(t, "the gateway has saved the nodes", func() bool { return slices.Contains(filesIn(dir), filepath.Join(dir, datadir.NodesFile)) })
	g.close(t)
	a.Close(t)

	g = b.startGatewayIn(t, dir, "g", invitation)
	bobPhone := g.connect(t, bob, "phone")
	stop := g.connect(t, ann, "phone").sendNumbered(t, id)
	awaitProgress(t, b)
	bobPhone.wantNumbered(t, b, stop())
	must(t, client.PostProto(t.Context(), g.httpURL(), b.DeviceToken(t, bob, "phone", time.Hour), "Dialogs.List", &pb.ListDialogsRequest{}, &pb.ListDialogsResponse{}))
}

// logHook is a log's writer that calls do for each line with the given text.
type logHook struct {
	text string
	do   func()
}

func (h logHook) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(h.text)) {
		h.do()
	}
	return len(line), nil
}

func TestSplit_AbsentLearnerFetchesNewSet(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs six nodes")
	}
	t.Parallel()
	var absent atomic.Pointer[testServer]
	log := slog.New(slog.NewTextHandler(logHook{"splitting the replica set", func() { absent.Load().Close(t) }}, nil))
	first, err := servertest.StartWithLog(t, servertest.Config(t, t.TempDir(), "cluster.name=a"), log)
	must(t, err)
	a := &testServer{first}
	a.addTwoNodes(t)
	d := a.addLearner(t, "d")
	e := a.addLearner(t, "e")
	f := a.addLearner(t, "f")
	absent.Store(f)
	a.makeLeader(t)
	a.splitOnto(t, d, e, f)
	id, ann, _ := a.openDirectIn(t, 32, 0, 0)
	a.SendText(t, ann, id, "while f is away")

	f = f.restart(t)
	if !errors.Is(f.awaitFailure(t), cluster.ErrBehind) {
		t.Fatal("f did not ask for a snapshot")
	}
	f = f.restart(t).awaitReady(t)
	if f.Host.Owned() != d.Host.Owned() {
		t.Errorf("f owns %v, want %v", f.Host.Owned(), d.Host.Owned())
	}
	f.wantOnlyOwnRows(t)
	f.makeLeader(t)
}

func TestClusterView_MatchesOwnersStore(t *testing.T) {
	t.Parallel()
	a, b := startTwoSets(t)
	id, ann, _ := b.openDirectIn(t, 32, 32, 32)
	for i := range 50 {
		b.SendText(t, ann, id, fmt.Sprint(i))
	}
	scan := func(rows entity.Reader, lower, upper []byte, reverse bool) (keys [][]byte) {
		must(t, rows.Scan(lower, upper, reverse, func(key, _ []byte) bool {
			keys = append(keys, bytes.Clone(key))
			return true
		}))
		return keys
	}
	lower, upper := b.Host.Owned().Keys()
	keys := slices.DeleteFunc(scan(b.DB, lower, upper, false), func(key []byte) bool { return fmt.Sprint(entity.RefOfKey(key).ID) != id.String() })
	view := a.Host.ClusterView()
	defer view.Close()
	for _, r := range [][2]int{{10, 12}, {11, 42}, {42, 43}, {0, 49}, {5, 5}} { // These are events, which do not change.
		for _, reverse := range []bool{false, true} {
			got, want := scan(view, keys[r[0]], keys[r[1]], reverse), scan(b.DB, keys[r[0]], keys[r[1]], reverse)
			if !slices.EqualFunc(got, want, bytes.Equal) {
				t.Errorf("rows %v (reverse: %v) = %x, want %x", r, reverse, got, want)
			}
		}
	}
}
