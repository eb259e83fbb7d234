// Package featuretest runs features on an in-memory server, for tests that would be too long as a script.
package featuretest

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/test/sim"
)

// A Server is an in-memory server with a simulated clock. Each call takes one second, and its
// tells are delivered before it returns. An unexpected error fails the test.
type Server struct {
	*sim.Server
	T        *testing.T
	Registry *entity.Registry
	Requests int // the last request ID
}

// NewServer returns an empty server that uses the dev profile. Parallel tests can share reg.
func NewServer(t *testing.T, reg *entity.Registry) *Server {
	return &Server{Server: sim.NewServer(reg), T: t, Registry: reg}
}

// NewShardedServer is like NewServer, but uses four stores. Reading a row of another store, asking in a
// loop or taking too many round trips fails the test. Traffic returns the round trips of the last call.
func NewShardedServer(t *testing.T, reg *entity.Registry) *Server {
	seen := map[string]bool{}
	report := func(violation string) {
		if !seen[violation] {
			seen[violation] = true
			t.Error(violation)
		}
	}
	return &Server{Server: sim.NewShardedServer(reg, report), T: t, Registry: reg}
}

// Try makes a call with a new request ID, and returns its reply or its error.
func (s *Server) Try(c entity.Caller, method string, req proto.Message) (proto.Message, *entity.Error) {
	s.T.Helper()
	r := req.ProtoReflect()
	s.Requests++
	if fd := r.Descriptor().Fields().ByName("request_id"); fd != nil {
		r.Set(fd, protoreflect.ValueOfString(fmt.Sprint(s.Requests)))
	}
	call, refused := s.Registry.NewCall(s.Registry.ByName(method), c, req)
	if refused != nil {
		return nil, refused
	}
	out, err := s.Call(call)
	if err != nil {
		s.T.Fatalf("%s: %v", method, err)
	}
	return out.Reply, out.Err
}

// Do is like Try, but an error fails the test.
func Do[Resp proto.Message](s *Server, c entity.Caller, method string, req proto.Message) Resp {
	s.T.Helper()
	reply, refused := s.Try(c, method, req)
	if refused != nil {
		s.T.Fatalf("%s of %s: %v", method, c.User, refused)
	}
	return reply.(Resp)
}

// OpenDirect opens a direct conversation from both sides, so that both users can send messages.
func (s *Server) OpenDirect(a, b entity.Caller) uint64 {
	s.T.Helper()
	Do[*pb.OpenDirectResponse](s, a, "Directs.Open", &pb.OpenDirectRequest{UserId: b.User})
	return Do[*pb.OpenDirectResponse](s, b, "Directs.Open", &pb.OpenDirectRequest{UserId: a.User}).ConversationId
}

// CreateGroup creates a group that anyone can join, and returns its ID.
func (s *Server) CreateGroup(c entity.Caller) uint64 {
	s.T.Helper()
	return Do[*pb.CreateGroupResponse](s, c, "Groups.Create", &pb.CreateGroupRequest{Name: "team", JoinRule: pb.JoinRule_OPEN}).ConversationId
}

// Send sends a text message and returns its seq.
func (s *Server) Send(c entity.Caller, conversation uint64, text string) uint64 {
	s.T.Helper()
	return Do[*pb.SendResponse](s, c, "Messages.Send", &pb.SendRequest{ConversationId: conversation, Content: pb.TextContent(text)}).Seq
}

// CountRowsWith returns the number of rows whose value contains text.
func (s *Server) CountRowsWith(text string) (n int) {
	err := s.Rows().Scan(nil, nil, false, func(_, val []byte) bool {
		if bytes.Contains(val, []byte(text)) {
			n++
		}
		return true
	})
	if err != nil {
		s.T.Fatal(err)
	}
	return n
}

// SignUp creates a user with a server key.
func (s *Server) SignUp(id string) entity.Caller {
	s.T.Helper()
	Do[*pb.CreateUserResponse](s, entity.KeyCaller(1, "shop", ""), "Users.Create", &pb.CreateUserRequest{UserId: id})
	return entity.UserCaller(1, id, "phone")
}

// DeleteAccount erases a user from all other entities. The user's own rows stay, because
// this server has no erasure list to confirm the request.
func (s *Server) DeleteAccount(c entity.Caller) {
	s.T.Helper()
	Do[*pb.DeleteAccountResponse](s, c, "Accounts.Delete", &pb.DeleteAccountRequest{UserId: c.User})
}

// Join makes c a member of a group.
func (s *Server) Join(c entity.Caller, group uint64) {
	s.T.Helper()
	Do[*pb.JoinResponse](s, c, "Groups.Join", &pb.JoinRequest{ConversationId: group})
}

// SetLimit is SetLimits for one key.
func (s *Server) SetLimit(key string, value any) { s.SetLimits(map[string]any{key: value}) }

// SetLimits resets the policy to the dev profile, and then overrides the given keys.
func (s *Server) SetLimits(keys map[string]any) {
	p, _ := policy.Profile("dev")
	for key, value := range keys {
		policy.KeyOf(key).Set(&p, value)
	}
	s.SetPolicy(p)
}

// Block makes c block other.
func (s *Server) Block(c, other entity.Caller) {
	s.T.Helper()
	Do[*pb.BlockResponse](s, c, "Privacy.Block", &pb.BlockRequest{UserId: other.User})
}

// WaitAndSettle is like Wait, but advances a few more seconds so that batched jobs can finish.
func (s *Server) WaitAndSettle(d time.Duration) {
	s.T.Helper()
	for range 10 {
		if err := s.Advance(d); err != nil {
			s.T.Fatal(err)
		}
		d = 2 * time.Second
	}
}

// CallInternal calls a method that clients cannot call.
func (s *Server) CallInternal(c entity.Caller, method string, req proto.Message) entity.Outcome {
	s.T.Helper()
	out, err := s.Call(&entity.Call{Method: s.Registry.ByName(method), To: c.Ref(), Caller: c, Req: req})
	if err != nil {
		s.T.Fatal(err)
	}
	return out
}

// CountRows returns the number of rows in the named table.
func (s *Server) CountRows(name string) (n int) {
	_ = s.Rows().Scan(nil, nil, false, func(key, _ []byte) bool { // In-memory scans never fail.
		if table, _ := s.Registry.TableOf(key); table == name {
			n++
		}
		return true
	})
	return n
}

// AnyRowHas reports whether any row's key or value contains b.
func (s *Server) AnyRowHas(b []byte) (found bool) {
	_ = s.Rows().Scan(nil, nil, false, func(key, val []byte) bool { // In-memory scans never fail.
		found = bytes.Contains(key, b) || bytes.Contains(val, b)
		return !found
	})
	return found
}

// Wait advances the clock and fires the timers that are due.
func (s *Server) Wait(d time.Duration) {
	if err := s.Advance(d); err != nil {
		s.T.Fatal(err)
	}
}
