package server_test

import (
	"errors"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/client"
	"kith.example/gateway/socket"
)

func TestSanctions_LimitAppliesOnEveryTransport(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	token := s.DeviceToken(t, "eve", "phone", 0)
	key := s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: allScopes}, "")
	var sessions []*client.Client
	connect := func(url string) {
		c, err := client.Dial(t.Context(), client.Config{URL: url, Token: token})
		must(t, err)
		t.Cleanup(c.Close)
		sessions = append(sessions, c)
	}
	group := s.clientFor(t, "eve").call("Groups.Create", `{"request_id":"1","name":"Open","join_rule":"OPEN"}`).Field("conversation_id")
	message := `{"conversation_id":` + group + `,"content":{"text":{"text":"hi"}}}`
	wantEverywhere := func(status int, reason string) {
		t.Helper()
		// A command's reply precedes its events. Run another command on the user to wait until the events are
		// published.
		s.Post(t, "Users.Create", `{"user_id":"eve"}`, bearer(key)...).Want(t, 200, "")
		for _, credentials := range [][]string{bearer(token), bearer(token), bearer(key, "eve")} { // The second is cached.
			s.Post(t, "Messages.Send", message, credentials...).Want(t, status, reason)
		}
		for i, c := range sessions {
			refusal := &client.Error{}
			if _, err := c.CallJSON(t.Context(), "Messages.Send", []byte(message)); err != nil && !errors.As(err, &refusal) || refusal.Reason != reason {
				t.Errorf("session %d: error = %v, want reason %q", i, err, reason)
			}
		}
	}
	connect("ws://" + s.WebSocketAddr() + "/connection/websocket")
	wantEverywhere(200, "")

	eve := entity.UserCaller(s.Tenants.Named("demo").Number, "eve", "")
	_, err := s.CallAs(eve, "Sanctions.Impose", &pb.ImposeSanctionRequest{Sanction: &pb.Sanction{Kind: pb.Sanction_LIMITED, CaseId: 1, Automated: true}})
	must(t, err)
	connect("tcp://" + s.Socket.Addr(socket.Stream).String())
	wantEverywhere(403, "account_limited")

	_, err = s.CallAs(eve, "Sanctions.MarkLifted", &pb.MarkSanctionLiftedRequest{ClosedCaseId: 1})
	must(t, err)
	wantEverywhere(200, "")
}
