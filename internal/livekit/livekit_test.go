package livekit

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

var secret = strings.Repeat("s", minSecretBytes)

func clientOf(t *testing.T, serve http.HandlerFunc) Client {
	server := httptest.NewServer(serve)
	t.Cleanup(server.Close)
	return Client{Config: Config{strings.Replace(server.URL, "http", "ws", 1), "key", secret, 32}, Transport: server.Client().Transport}
}

func TestToken_GrantsOneRoomBriefly(t *testing.T) {
	token, err := Config{APIKey: "key", APISecret: secret}.Token(Room{1, 2, 3}, 4)
	if err != nil {
		t.Fatal(err)
	}
	claims := jwt.MapClaims{}
	key := func(*jwt.Token) (any, error) { return []byte(secret), nil }
	if _, err := jwt.ParseWithClaims(token, claims, key, jwt.WithIssuer("key"), jwt.WithSubject("4")); err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprint(claims["video"]), "map[canPublishData:false room:kith-key-1-2-3 roomJoin:true]"; got != want {
		t.Errorf("grant = %s, want %s", got, want)
	}
	later := func() time.Time { return time.Now().Add(TokenTTL) }
	if _, err := jwt.Parse(token, key, jwt.WithTimeFunc(later)); !errors.Is(err, jwt.ErrTokenExpired) {
		t.Errorf("after TokenTTL: got %v, want an expired token", err)
	}
}

func TestSweep_RemovesOnlyWhatHasEnded(t *testing.T) {
	var changes []string
	c := clientOf(t, func(w http.ResponseWriter, r *http.Request) {
		var req struct{ Room, Identity string }
		if err := json.NewDecoder(r.Body).Decode(&req); err != nil {
			t.Error(err)
		}
		switch method := path.Base(r.URL.Path); method {
		case "ListRooms":
			fmt.Fprint(w, `{"rooms": [{"name": "kith-key-1-1-1"}, {"name": "kith-key-1-1-2"}, {"name": "kith-key-1-1-3"},
				{"name": "kith-other-1-1-4"}, {"name": "kith-key-2-1-1-5"}, {"name": "1-1-6"}]}`)
		case "ListParticipants":
			fmt.Fprint(w, `{"participants": [{"identity": "1"}, {"identity": "2"}]}`)
		default:
			changes = append(changes, strings.TrimSpace(method+" "+req.Room+" "+req.Identity))
			http.Error(w, `{"code": "not_found"}`, http.StatusNotFound)
		}
	})
	unreadable := errors.New("overloaded")
	err := c.Sweep(t.Context(), func(_ context.Context, room Room) ([]uint32, error) {
		switch room {
		case Room{1, 1, 1}:
			return nil, unreadable
		case Room{1, 1, 2}:
			return []uint32{2, 3}, nil
		}
		return nil, nil
	})
	if !errors.Is(err, unreadable) {
		t.Errorf("Sweep = %v, want %v", err, unreadable)
	}
	if want := []string{"RemoveParticipant kith-key-1-1-2 1", "DeleteRoom kith-key-1-1-3"}; !slices.Equal(changes, want) {
		t.Errorf("changes = %q, want %q", changes, want)
	}
}

func TestSweep_ReportsAnotherKindOfServer(t *testing.T) {
	if err := clientOf(t, http.NotFound).Sweep(t.Context(), nil); !strings.Contains(fmt.Sprint(err), "ListRooms: status 404") {
		t.Errorf("Sweep = %v, want status 404", err)
	}
}

func TestConfig_Validate(t *testing.T) {
	for c, want := range map[Config]string{
		{}:                                       "<nil>",
		{"wss://a.example/", "k", secret, 32}:    "<nil>",
		{"ws://127.0.0.1:7880", "k", secret, 32}: "<nil>",
		{"ws://a.example", "k", secret, 32}:      "url must start with wss://",
		{"wss://a.example;b", "k", secret, 32}:   "url must be a WebSocket URL",
		{"", "k", secret, 32}:                    "url must be a WebSocket URL",
		{"wss://a.example", "", secret, 32}:      "api_key is required",
		{"wss://a.example", "k", "secret", 32}:   "api_secret must have",
		{"wss://a.example", "k", secret, 51}:     "max_participants is 51",
	} {
		if got := fmt.Sprint(c.Validate()); !strings.HasPrefix(got, want) {
			t.Errorf("%v: got %s, want %s", c, got, want)
		}
	}
}
