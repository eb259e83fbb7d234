package server_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"kith.example/internal/server/servertest"
)

func TestWebPush_GeneratedKeySurvivesRestart(t *testing.T) {
	t.Parallel()
	signed := make(chan string, 10)
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // internal/service/push tests the payload.
		signed <- r.Header.Get("Authorization")
		w.WriteHeader(http.StatusCreated)
	}))
	defer service.Close()
	dir := t.TempDir()
	settings := []string{"tenants.demo.push.insecure_endpoints=true", "tenants.demo.push.wait=1ms"}
	s := startServer(t, dir, settings...)
	var offer struct {
		Key string `json:"vapid_key"`
	}
	s.MustCall(t, "bob", "Push.Get", `{}`, &offer)
	s.MustCall(t, "bob", "Consents.Give", `{"purpose":"push","version":1}`, &struct{}{})
	s.MustCall(t, "bob", "Push.Register", `{"address":{"provider":"WEB_PUSH","token":"`+service.URL+`/bob","auth":"BTBZMqHH6r4Tts7J_aSIgg",
		"p256dh":"BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"}}`, &struct{}{})
	id := s.OpenDirect(t)
	s.Close(t)

	startServer(t, dir, settings...).SendText(t, "ann", id, "Lunch?")
	select {
	case got := <-signed:
		if offer.Key == "" || !strings.HasSuffix(got, ", k="+offer.Key) {
			t.Errorf("Authorization = %q, want the key %q", got, offer.Key)
		}
	case <-time.After(servertest.Timeout):
		t.Fatal("nothing was pushed")
	}
}
