package server_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync"
	"testing"

	"github.com/golang-jwt/jwt/v5"

	"kith.example/internal/server/servertest"
)

// test/interop/livekit tests media with a real LiveKit server.
func TestLiveKit_AdmitsOnlyJoinedDevices(t *testing.T) {
	t.Parallel()
	livekit := httptest.NewUnstartedServer(nil)
	t.Cleanup(livekit.Close)
	address := livekit.Listener.Addr().String()
	c := servertest.Config(t, t.TempDir(), "tenants.demo.policy.end_to_end_encryption=true")
	c.Calls.LiveKit.URL = "ws://" + address
	c.Calls.LiveKit.APIKey = "key"
	c.Calls.LiveKit.APISecret = strings.Repeat("s", 32)
	s, err := startWithConfig(t, c)
	must(t, err)
	policy := s.Get(t, "/").Header.Get("Content-Security-Policy")
	if want := fmt.Sprintf("connect-src ws://%s http://%[1]s 'self';", address); !strings.Contains(policy, want) {
		t.Errorf("policy = %s, want it to contain %s", policy, want)
	}
	group := s.createGroup(t)
	for _, user := range []string{"dan", "eve"} {
		s.clientFor(t, user).call("Groups.Join", `{"conversation_id":%s}`, group)
	}
	call := s.joinCall(t, json.Number(group), "ann", "bob", "cat", "dan", "eve")
	var access struct {
		Token string `json:"sfu_token"`
	}
	s.MustCall(t, "eve", "Calls.Servers", call, &access)
	var claims struct {
		jwt.RegisteredClaims
		Video struct{ Room string }
	}
	_, _, err = jwt.NewParser().ParseUnverified(access.Token, &claims)
	must(t, err)
	s.MustCall(t, "eve", "Calls.Leave", call, &struct{}{})
	if _, err := s.Call("eve", "Calls.Servers", call); err == nil {
		t.Error("eve got a token after leaving")
	}

	var changes sync.Map
	room := claims.Video.Room
	endedRoom := claims.Video.Room + "0"
	livekit.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var req struct{ Room, Identity string }
		if json.NewDecoder(r.Body).Decode(&req) == nil {
			changes.Store(path.Base(r.URL.Path)+req.Room+req.Identity, true)
		}
		fmt.Fprintf(w, `{"rooms": [{"name": %q}, {"name": %q}], "participants": [{"identity": "1"}, {"identity": %q}]}`, room, endedRoom, claims.Subject)
	})
	livekit.Start()
	saw := func(change string) bool {
		_, ok := changes.Load(change)
		return ok
	}
	servertest.Eventually(t, "eve is removed, and the ended call's room is closed", func() bool {
		return saw("RemoveParticipant"+room+claims.Subject) && saw("DeleteRoom"+endedRoom)
	})
	if saw("RemoveParticipant"+room+"1") || saw("DeleteRoom"+room) {
		t.Error("ann was disconnected")
	}
}
