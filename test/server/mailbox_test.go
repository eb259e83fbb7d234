package server_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"kith.example/internal/server/servertest"
)

// publishAddress gives a user an identity and an address that equals their user ID. more adds request fields.
func publishAddress(t *testing.T, s *testServer, user, more string) {
	t.Helper()
	s.MustCall(t, user, "Keys.SetIdentity", `{"master_key":"m","self_signing_key":"s","user_signing_key":"u","secrets":"eA=="}`, &struct{}{})
	s.MustCall(t, user, "Keys.Publish", `{"address":"`+user+`","master_key":"m","device_keys":"d"`+more+`}`, &struct{}{})
}

// postAs calls a method from the same device as MustCall.
func postAs(t *testing.T, s *testServer, user, method, body string) servertest.Response {
	t.Helper()
	return s.Post(t, method, body, "Authorization", "Bearer "+s.DeviceToken(t, user, "cli", 0))
}

func TestMailbox_SendDeliversAndNotifies(t *testing.T) {
	t.Parallel()
	pushed := make(chan struct{}, 10)
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		pushed <- struct{}{}
		w.WriteHeader(http.StatusCreated)
	}))
	defer service.Close()
	s := startServer(t, t.TempDir(), "tenants.demo.push.insecure_endpoints=true")
	s.OpenDirect(t)
	s.AwaitSettled()
	publishAddress(t, s, "bob", "")
	s.MustCall(t, "bob", "Consents.Give", `{"purpose":"push","version":1}`, &struct{}{})
	s.MustCall(t, "bob", "Push.Register", `{"address":{"provider":"WEB_PUSH","token":"`+service.URL+`/bob","auth":"BTBZMqHH6r4Tts7J_aSIgg",
		"p256dh":"BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"}}`, &struct{}{})

	postAs(t, s, "ann", "Mailbox.Send", `{"envelopes":[{"user_id":"bob","address":"bob","body":"aGVsbG8=","notify":true},
		{"user_id":"nobody","address":"old","body":"eA=="}]}`).Want(t, http.StatusOK, `"missing":[{"user_id":"nobody","address":"old"}]`)
	postAs(t, s, "bob", "Mailbox.Read", `{"address":"bob"}`).Want(t, http.StatusOK, "aGVsbG8=")
	servertest.Receive(t, pushed)

	postAs(t, s, "ann", "Mailbox.Send", `{"envelopes":[{"user_id":"bob","address":"bob"}]}`).Want(t, http.StatusBadRequest, "field_required")
	group := postAs(t, s, "bob", "Groups.Create", `{"request_id":"1","name":"team","encrypted":true}`).Field("conversation_id")
	postAs(t, s, "ann", "Mailbox.Send", `{"conversation_id":`+group+`}`).Want(t, http.StatusNotFound, "conversation_not_found")
}

func TestKeys_ClaimLimitProtectsOneTimeKeys(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	var keys []string
	for i := range 50 {
		keys = append(keys, fmt.Sprintf(`{"id":"%d","key":"once"}`, i))
	}
	publishAddress(t, s, "bob", `,"fallback_key":{"id":"f","key":"fallback"},"one_time_keys":[`+strings.Join(keys, ",")+`]`)
	claim := func(user string) string {
		return postAs(t, s, user, "Keys.Claim", `{"devices":[{"user_id":"bob","address":"bob"}]}`).Want(t, http.StatusOK, "").Field("id")
	}
	claimed := map[string]int{}
	for range 50 {
		claimed[claim("ann")]++
	}
	if claimed["f"] == 0 || len(claimed)-1+claimed["f"] != 50 {
		t.Errorf("50 claims returned %v, want distinct keys and then the fallback key", claimed)
	}
	if got := claim("cat"); got == "f" || claimed[got] != 0 {
		t.Errorf("another user got key %q, want an unclaimed one-time key", got)
	}
}
