package server_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/centrifugal/centrifuge-go"
	"github.com/gorilla/websocket"

	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/client"
	"kith.example/gateway/session"
	"kith.example/gateway/socket"
	"kith.example/gateway/wire"
	"kith.example/internal/server/servertest"
)

// These tests check that clients cannot tell a gateway from a node. Failures are in gateway_failover_test.go.

func TestGateway_ServesEveryFeature(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a", "tenants.demo.policy.large_above=2", "tenants.demo.policy.small_below=1")
	invitation := a.inviteGateways(t)
	g1 := a.startGateway(t, "g1", invitation)
	g2 := a.startGateway(t, "g2", invitation, "trusted_proxies=127.0.0.1")
	id := a.OpenDirect(t)
	for name, try := range map[string]func(*testing.T){
		"typing":            func(t *testing.T) { checkTypingAcrossGateways(t, g1, g2, id) },
		"recovery":          func(t *testing.T) { checkRecoveryOnGateway(t, g1) },
		"cards":             func(t *testing.T) { checkCardsAcrossGateways(t, g1, g2) },
		"first reply":       func(t *testing.T) { checkCardAfterFirstReply(t, g1, g2) },
		"rooms":             func(t *testing.T) { checkRoomAcrossGateways(t, g1, g2) },
		"large groups":      func(t *testing.T) { checkLargeGroupOnGateway(t, g1) },
		"tenants":           func(t *testing.T) { checkTenantsOnGateway(t, g1) },
		"client addresses":  func(t *testing.T) { checkClientAddressOnGateway(t, g1, g2) },
		"files":             func(t *testing.T) { checkFilesOnGateway(t, g1, g2) },
		"reused connection": func(t *testing.T) { checkUpgradeOnGateway(t, g2) },
		"signing out": func(t *testing.T) {
			laptop := g1.connect(t, "cat", "laptop")
			g2.clientFor(t, "cat").call("Devices.SignOut", `{"device_id":"laptop"}`)
			if code := servertest.Receive(t, laptop.ended); code != uint32(session.SignedOut.Code) {
				t.Errorf("the connection ended with %d", code)
			}
		},
	} {
		t.Run(name, try)
	}
	if _, err := os.Stat(g1.Config.DataDir); err == nil {
		t.Error("the gateway created a data directory")
	}
}

func checkTypingAcrossGateways(t *testing.T, g1, g2 *testGateway, in json.Number) {
	ann := g1.connect(t, "ann", "tablet")
	bob := g2.connect(t, "bob", "tablet")
	_, err := ann.CallJSON(t.Context(), "Typing.Type", []byte(`{"conversation_id":`+in.String()+`,"activity":"RECORDING"}`))
	must(t, err)
	if got := nextEvent[pb.Typed](t, g1.node, bob.signals); got.Activity != pb.Activity_RECORDING {
		t.Errorf("bob is told %v", got)
	}
}

func checkRecoveryOnGateway(t *testing.T, g *testGateway) {
	fay := g.connect(t, "fay", "phone")
	var opened pb.OpenDirectResponse // The conversation's number depends on the store's secret, which the gateway lacks.
	must(t, fay.Call(t.Context(), "Directs.Open", &pb.OpenDirectRequest{UserId: "gus"}, &opened))
	id := json.Number(g.node.clientFor(t, "gus").call("Directs.Open", `{"user_id":"fay"}`).Field("conversation_id"))
	if id.String() != fmt.Sprint(opened.ConversationId) {
		t.Fatalf("fay opened %d, but gus opened %s", opened.ConversationId, id)
	}
	g.node.SendText(t, "gus", id, "before")
	nextEvent[pb.MessageSent](t, g.node, fay.events)
	fay.Close()
	const missed = 100 // More than one page.
	for i := range missed {
		g.node.SendText(t, "gus", id, fmt.Sprint(i))
	}
	dialDevice(t, g.Socket, g.node.DeviceToken(t, "fay", "phone", time.Hour), fay.Positions()).wantNumbered(t, g.node, missed)
}

func checkCardsAcrossGateways(t *testing.T, g1, g2 *testGateway) {
	g1.node.clientFor(t, "hal").call("Directs.Open", `{"user_id":"ida"}`)
	g1.node.clientFor(t, "ida").call("Directs.Open", `{"user_id":"hal"}`)
	cards := subscribeToCard(t, g1, "hal", "ida")
	servertest.Receive(t, cards)
	g2.connect(t, "ida", "phone")
	for !strings.Contains(servertest.Receive(t, cards), `"online":true`) {
	}
	g1.node.clientFor(t, "ida").call("Profiles.Change", `{"first_name":"Ida Renamed"}`)
	for !strings.Contains(servertest.Receive(t, cards), "Ida Renamed") {
	}
}

// A first reply makes two users acquainted, which reveals their presence.
func checkCardAfterFirstReply(t *testing.T, g1, g2 *testGateway) {
	id := json.Number(g1.node.clientFor(t, "kim").call("Directs.Open", `{"user_id":"lee"}`).Field("conversation_id"))
	g1.node.SendText(t, "kim", id, "hello")
	lee := g2.connect(t, "lee", "phone")
	cards := subscribeToCard(t, g1, "kim", "lee")
	card := servertest.Receive(t, cards)
	g1.node.clientFor(t, "lee").call("Profiles.Change", `{"first_name":"Lee Renamed"}`)
	for !strings.Contains(card, "Lee Renamed") { // No earlier change remains that could refresh the card.
		card = servertest.Receive(t, cards)
	}
	if strings.Contains(card, `"online":true`) {
		t.Fatalf("before the reply, kim sees %s", card)
	}
	_, err := lee.CallJSON(t.Context(), "Messages.Send", []byte(`{"conversation_id":`+id.String()+`,"request_id":"r","content":{"text":{"text":"hi"}}}`))
	must(t, err)
	for !strings.Contains(servertest.Receive(t, cards), `"online":true`) {
	}
}

func subscribeToCard(t *testing.T, g *testGateway, viewer, user string) chan string {
	client := centrifuge.NewJsonClient("ws://"+g.Socket.Addr(socket.WebSocket).String()+wire.SocketPath,
		centrifuge.Config{Token: g.node.DeviceToken(t, viewer, "phone", time.Hour)})
	t.Cleanup(client.Close)
	card, err := client.NewSubscription("p:" + user)
	must(t, err)
	cards := make(chan string, 100)
	card.OnSubscribed(func(e centrifuge.SubscribedEvent) { cards <- string(e.Data) })
	card.OnPublication(func(e centrifuge.PublicationEvent) { cards <- string(e.Data) })
	must(t, client.Connect())
	must(t, card.Subscribe())
	return cards
}

func checkRoomAcrossGateways(t *testing.T, g1, g2 *testGateway) {
	room := g1.clientFor(t, "ann").call("Rooms.Create", `{"request_id":"hall","name":"Hall"}`).Field("conversation_id")
	dan := g1.connect(t, "dan", "phone")
	eve := g2.connect(t, "eve", "phone")
	joe := g1.node.connect(t, "joe", "phone")
	for _, device := range []*tcpDevice{dan, eve, joe} {
		must(t, device.Subscribe(t.Context(), "c:"+room))
	}
	for nextEvent[pb.RoomOccupancy](t, g1.node, eve.signals).People != 3 {
	}
	_, err := dan.CallJSON(t.Context(), "Rooms.Send", []byte(`{"conversation_id":`+room+`,"content":{"text":{"text":"hello hall"}}}`))
	must(t, err)
	if got := nextEvent[pb.RoomMessage](t, g1.node, eve.signals).GetContent().GetText().GetText(); got != "hello hall" {
		t.Errorf("eve hears %q", got)
	}
	dan.Close()
	joe.Close()
	for nextEvent[pb.RoomOccupancy](t, g1.node, eve.signals).People != 1 {
	}
}

// A large group's events name no recipients, so the node cannot filter them by the gateway's users.
func checkLargeGroupOnGateway(t *testing.T, g *testGateway) {
	id := g.node.clientFor(t, "kim").call("Groups.Create", `{"request_id":"g","name":"Crowd","join_rule":"OPEN"}`).Field("conversation_id")
	for _, user := range []string{"lea", "max", "ned"} {
		g.node.clientFor(t, user).call("Groups.Join", `{"conversation_id":%s}`, id)
	}
	ned := g.connect(t, "ned", "phone")
	must(t, ned.Subscribe(t.Context(), "c:"+id))
	g.node.SendText(t, "kim", json.Number(id), "0")
	ned.wantNumbered(t, g.node, 1)
	if err := g.connect(t, "oli", "phone").Subscribe(t.Context(), "c:"+g.node.OpenDirect(t).String()); err == nil {
		t.Error("a stranger subscribed to a direct chat")
	}
}

func checkTenantsOnGateway(t *testing.T, g *testGateway) {
	g.node.runTenant(t, "create acme --profile bench")
	token := g.node.tenantToken(t, "acme", "ann")
	servertest.Eventually(t, "the gateway knows the tenant", func() bool { return g.Tenants.Named("acme") != nil })
	ann := dialDevice(t, g.Socket, token, nil)
	g.node.runTenant(t, "set acme policy.max_sessions=3")
	servertest.Eventually(t, "the gateway has the new limit", func() bool { return session.MaxSessions.Of(g.Tenants.Named("acme").Policy) == 3 })
	g.node.runTenant(t, "suspend acme")
	servertest.Receive(t, ann.ended)
	g.node.runTenant(t, "delete acme --yes")
	servertest.Eventually(t, "the gateway has forgotten the tenant", func() bool { return g.Tenants.Named("acme") == nil })
}

// Only the gateway named proxied trusts the X-Forwarded-For header of this test's requests.
func checkClientAddressOnGateway(t *testing.T, direct, proxied *testGateway) {
	local := direct.node.runKey(t, adminapi.KeysRequest{Create: "local", Scopes: allScopes, From: []string{"127.0.0.1"}}, "")
	remote := direct.node.runKey(t, adminapi.KeysRequest{Create: "remote", Scopes: allScopes, From: []string{"192.0.2.7"}}, "")
	for _, test := range []struct {
		through *testGateway
		key     string
		status  int
	}{{direct, local, 200}, {direct, remote, 403}, {proxied, local, 403}, {proxied, remote, 200}} {
		backend := httpClient{t, test.through.httpURL(), append(bearer(test.key), "X-Forwarded-For", "192.0.2.7")}
		backend.tryCall("Users.Create", `{"user_id":"pat"}`).Want(t, test.status, "")
	}
}

func checkFilesOnGateway(t *testing.T, g1, g2 *testGateway) {
	file := randomBytes(3 << 20) // Larger than the flow control windows.
	ref, err := client.Upload(t.Context(), g1.httpURL(), g1.node.DeviceToken(t, "quin", "phone", time.Minute),
		"big.bin", int64(len(file)), bytes.NewReader(file))
	must(t, err)
	if got := g2.clientFor(t, "quin").request(http.MethodGet, "/v1/files/"+ref, nil).Want(t, 200, "").Text; got != string(file) {
		t.Errorf("downloaded %d bytes that differ from the %d uploaded", len(got), len(file))
	}
	stranger := httpClient{t: t, url: g1.httpURL()}
	stranger.request(http.MethodPost, "/v1/Dialogs.List", []byte("{}"), "Content-Type", "application/json").Want(t, 401, "token")
}

// A reverse proxy may open a WebSocket on a connection that it has used for other requests.
func checkUpgradeOnGateway(t *testing.T, g *testGateway) {
	addr := g.Socket.Addr(socket.WebSocket).String()
	conn, err := net.Dial("tcp", addr)
	must(t, err)
	defer conn.Close()
	_, err = fmt.Fprintf(conn, "GET /v1/ HTTP/1.1\r\nHost: %s\r\n\r\n", addr)
	must(t, err)
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	must(t, err)
	_, err = io.Copy(io.Discard, resp.Body)
	must(t, err)
	dialer := websocket.Dialer{NetDial: func(string, string) (net.Conn, error) { return conn, nil }}
	ws, _, err := dialer.Dial((&url.URL{Scheme: "ws", Host: addr, Path: wire.SocketPath}).String(), nil)
	must(t, err)
	must(t, ws.WriteJSON(map[string]any{"id": 1, "connect": map[string]string{"token": g.node.DeviceToken(t, "ray", "phone", time.Hour)}}))
	_, reply, err := ws.ReadMessage()
	must(t, err)
	wantContains(t, "the reply to connect", string(reply), `"client":`)
}

// A node must know a gateway's user before it reads their positions, or it would withhold the next event.
func TestGateway_LoginMissesNoMessage(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	g := a.startGateway(t, "g", a.inviteGateways(t))
	var pairs sync.WaitGroup
	for i := range 20 {
		sender, receiver := fmt.Sprint("sender", i), fmt.Sprint("receiver", i)
		a.clientFor(t, sender).call("Directs.Open", `{"user_id":%q}`, receiver)
		id := json.Number(a.clientFor(t, receiver).call("Directs.Open", `{"user_id":%q}`, sender).Field("conversation_id"))
		before := a.connect(t, receiver, "phone")
		before.Close()
		pairs.Go(func() { a.SendText(t, sender, id, "0") }) // Nothing follows it, so no later event reveals a gap.
		dialDevice(t, g.Socket, a.DeviceToken(t, receiver, "phone", time.Hour), before.Positions()).wantNumbered(t, a, 1)
	}
	pairs.Wait()
}

func TestGateway_ReportsUsageWhenItStops(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	g := a.startGateway(t, "g", a.inviteGateways(t))
	ann := g.connect(t, "ann", "phone")
	for range 7 {
		must(t, ann.Call(t.Context(), "Dialogs.List", &pb.ListDialogsRequest{}, &pb.ListDialogsResponse{}))
	}
	ann.Close()
	g.close(t)
	wantContains(t, "usage", a.runTenant(t, "usage demo --json"), `"requests":7`)
}
