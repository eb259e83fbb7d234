package server_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/client"
	"kith.example/internal/server/servertest"
)

// usageOf runs `kith tenant usage` for today, which also stores the node's pending counts.
func (s *testServer) usageOf(t *testing.T, tenant string) (u adminapi.TenantUsage) {
	t.Helper()
	must(t, json.Unmarshal([]byte(s.runTenant(t, "usage --json --days 1 "+tenant)), &u))
	return u
}

func (s *testServer) dialWithToken(t *testing.T, token string) (*client.Client, error) {
	return client.Dial(t.Context(), client.Config{URL: "ws://" + s.WebSocketAddr() + "/connection/websocket", Token: token})
}

func TestQuotas_MessagesFollowPlan(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	plans := []string{"plans.free.policy.tenant_messages_per_day=5", "plans.pro.policy.tenant_messages_per_day=1000"}
	s := startServer(t, t.TempDir(), plans...)
	_, err := s.tryTenant("create acme --plan gold")
	servertest.WantError(t, "an unknown plan", err, "one of free, pro")
	key := s.clientSecret(t, "create acme --plan free --profile bench")
	ann := s.tenantToken(t, "acme", "ann")
	s.wantAccess(t, 200, key)
	room := s.Post(t, "Rooms.Create", `{"request_id":"r","name":"Lobby"}`, bearer(ann)...).Want(t, 200, "").Field("conversation_id")
	direct := s.Post(t, "Directs.Open", `{"user_id":"bob"}`, bearer(ann)...).Field("conversation_id")
	send := func(method, token, conversation, id string) servertest.Response {
		return s.Post(t, method, fmt.Sprintf(`{"conversation_id":%s,%s"content":{"text":{"text":"hi"}}}`, conversation, id), bearer(token)...)
	}
	for range 4 {
		send("Rooms.Send", key, room, "").Want(t, 200, "")
	}
	wantContains(t, "the usage", s.runTenant(t, "usage acme"), "Plan: free", "warning: 80% used")
	seq := send("Messages.Send", ann, direct, `"request_id":"last",`).Want(t, 200, "").Field("seq")
	send("Messages.Send", ann, direct, `"request_id":"last",`).Want(t, 200, "") // A retry is free.
	send("Messages.Send", ann, direct, "").Want(t, 413, "tenant_message_quota")
	send("Rooms.Send", key, room, "").Want(t, 413, "tenant_message_quota")
	s.Post(t, "Messages.Revoke", fmt.Sprintf(`{"conversation_id":%s,"seq":%s}`, direct, seq), bearer(ann)...).Want(t, 200, "")

	s.Close(t)
	s = startServer(t, s.Dir, plans...)
	acme := s.Tenants.Named("acme")
	servertest.Eventually(t, "the quota is full after a restart", func() bool { return !acme.Meter().AllowsMessage(acme.Policy, s.Host.Now()) })
	s.runTenant(t, "set acme plan=pro")
	send("Messages.Send", ann, direct, "").Want(t, 200, "")
	u := s.usageOf(t, "acme")
	if d := u.Days[0]; u.Plan != "pro" || u.Users != 2 || u.Groups != 1 || d.Messages != 6 || d.Requests != 13 ||
		d.Rejected != 2 || d.ActiveUsers != 1 || d.Bytes == 0 {
		t.Errorf("usage = %+v, want plan pro, 2 users, 1 room, 6 messages, 13 requests, 2 rejections and 1 active user", u)
	}
	s.Upload(t, "ann", "a.txt", "12345")
	servertest.Eventually(t, "the file is counted", func() bool { return s.usageOf(t, "demo").FileBytes == 5 })
}

func TestQuotas_RequestsExemptExportAndDeletion(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	key := s.clientSecret(t, "create acme --profile dev")
	ann := s.tenantToken(t, "acme", "ann")
	socket, err := s.dialWithToken(t, ann)
	must(t, err)
	defer socket.Close()
	s.runTenant(t, "set acme policy.tenant_requests_per_minute=1")
	s.wantAccess(t, 200, key)
	s.wantAccess(t, 429, key, ann)
	servertest.WantError(t, "a request over WebSocket",
		socket.Call(t.Context(), "Directs.Open", &pb.OpenDirectRequest{UserId: "bob"}, &pb.OpenDirectResponse{}),
		"request quota")
	s.OpenDirect(t) // Another tenant is not affected.
	s.Post(t, "Accounts.Export", "{}", bearer(ann)...).Want(t, 200, "")
	s.Post(t, "Accounts.Delete", `{"user_id":"bob"}`, append(bearer(key), "Kith-User", "bob")...).Want(t, 200, "")
}

func TestQuotas_ConnectionsAcrossNodes(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	a, b, c := startCluster(t)
	a.clientSecret(t, "create acme")
	a.runTenant(t, "set acme policy.tenant_connections=2")
	ann := a.tenantToken(t, "acme", "ann")
	var last *client.Client
	for _, s := range []*testServer{a, b} {
		must(t, s.Host.CatchUp())
		socket, err := s.dialWithToken(t, ann)
		must(t, err)
		defer socket.Close()
		last = socket
		s.usageOf(t, "acme")
	}
	connected := make(chan error, 1)
	go func() { // Dial retries until it is admitted.
		third, err := b.dialWithToken(t, ann)
		if err == nil {
			third.Close()
		}
		connected <- err
	}()
	servertest.Eventually(t, "a third connection is rejected", func() bool { return b.usageOf(t, "acme").Days[0].Rejected > 0 })
	if got := c.usageOf(t, "acme").Days[0].PeakConnections; got != 2 {
		t.Errorf("peak connections = %d, want 2", got)
	}
	last.Close()
	servertest.Eventually(t, "a closed connection frees its place", func() bool { return len(connected) > 0 })
	must(t, <-connected)
}
