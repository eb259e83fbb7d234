package servertest

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/auth"
	"kith.example/gateway/client"
)

// Token returns a token that is valid for a day after issuedAt.
func (s *Server) Token(tenant, user, device string, issuedAt time.Time) (string, error) {
	key, err := auth.ReadOwnKey(s.Config.Keyring, auth.OwnKeyPath(s.Dir, tenant))
	if err != nil {
		return "", err
	}
	return auth.Mint(key, auth.Claims{
		User: user, Tenant: tenant, Device: device, IssuedAt: issuedAt.Unix(), Expires: issuedAt.Add(24 * time.Hour).Unix(),
	})
}

// UserToken returns a new token for user, with the device ID "test".
func (s *Server) UserToken(user string) (string, error) {
	return s.Token("demo", user, "test", s.Host.Now())
}

// DeviceToken returns a token for a device, with its issue time backdated by ago.
func (s *Server) DeviceToken(t testing.TB, user, device string, ago time.Duration) string {
	t.Helper()
	token, err := s.Token("demo", user, device, time.Now().Add(-ago))
	must(t, err)
	return token
}

// Call calls a method over HTTP and returns the JSON reply. Like kith call, it uses the device "cli" and adds a request id
// to a command that has none.
func (s *Server) Call(user, method, request string) (string, error) {
	now := time.Now()
	if s.Config.Clock != nil {
		now = s.Host.Now()
	}
	token, err := s.Token("demo", user, "cli", now)
	if err != nil {
		return "", err
	}
	body, err := withRequestID(s.Host.Registry.ByName(method), []byte(request))
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	reply, err := client.Post(ctx, s.HTTPURL(), token, method, body)
	return string(reply), err
}

func withRequestID(m *entity.Method, request []byte) ([]byte, error) {
	if m == nil || m.ReadOnly() || m.New().ProtoReflect().Descriptor().Fields().ByName("request_id") == nil {
		return request, nil
	}
	fields := map[string]json.RawMessage{"request_id": json.RawMessage(strconv.Quote(rand.Text()))}
	if err := json.Unmarshal(request, &fields); err != nil {
		return nil, err
	}
	return json.Marshal(fields)
}

// MustCall is Call for a request that must succeed. It decodes the JSON reply into reply.
func (s *Server) MustCall(t testing.TB, user, method, request string, reply any) {
	t.Helper()
	out, err := s.Call(user, method, request)
	must(t, err)
	must(t, json.Unmarshal([]byte(out), reply))
}

// OpenDirect opens the direct conversation of ann and bob from both sides, and returns its id.
func (s *Server) OpenDirect(t testing.TB) json.Number {
	t.Helper()
	var opened struct {
		ID json.Number `json:"conversation_id"`
	}
	s.MustCall(t, "ann", "Directs.Open", `{"user_id":"bob"}`, &opened)
	s.MustCall(t, "bob", "Directs.Open", `{"user_id":"ann"}`, &opened)
	return opened.ID
}

// SendText sends a text message and returns its seq.
func (s *Server) SendText(t *testing.T, user string, conversation json.Number, text string) uint64 {
	t.Helper()
	var sent struct{ Seq uint64 }
	quoted, err := json.Marshal(text)
	must(t, err)
	s.MustCall(t, user, "Messages.Send", `{"conversation_id":`+conversation.String()+`,"content":{"text":{"text":`+string(quoted)+`}}}`, &sent)
	return sent.Seq
}

// History returns the text of each message in a conversation by seq, as seen by bob.
func (s *Server) History(t *testing.T, conversation json.Number) map[uint64]string {
	t.Helper()
	texts := map[uint64]string{}
	for after, more := uint64(0), true; more; {
		var page struct {
			Events []struct {
				Seq  uint64
				Body struct {
					Content struct{ Text struct{ Text string } }
				}
			}
			More bool `json:"more_after"`
		}
		s.MustCall(t, "bob", "Messages.History", fmt.Sprintf(`{"conversation_id":%s,"after":%d}`, conversation, after), &page)
		for _, e := range page.Events {
			texts[e.Seq] = e.Body.Content.Text.Text
			after = e.Seq
		}
		more = page.More
	}
	return texts
}

// Upload uploads a file for a user, and returns its ref.
func (s *Server) Upload(t testing.TB, user, name, content string) string {
	t.Helper()
	token, err := s.UserToken(user)
	must(t, err)
	ref, err := client.Upload(t.Context(), s.HTTPURL(), token, name, int64(len(content)), strings.NewReader(content))
	must(t, err)
	return ref
}
