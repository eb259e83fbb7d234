package features_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/test/sim"
)

func TestAllFeatures_MatchTheirDeclarations(t *testing.T) {
	t.Parallel()
	if _, err := entity.New(feature.All...); err != nil {
		t.Error(err)
	}
}

func TestScripts(t *testing.T) {
	t.Parallel()
	sim.RunScriptsWithThreads(t, featureDir+"*/*/*.txt", threadExceptions, feature.All...)
}

// TestAllFeatures_RevealNothingToStrangers makes every call that names a conversation, as a user who is not a
// member. The answer must be the same whether the conversation exists or not.
func TestAllFeatures_RevealNothingToStrangers(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := caller(1, "alice")
	team := do[*pb.CreateGroupResponse](s, alice, "Groups.Create", &pb.CreateGroupRequest{Name: "team"}).ConversationId
	s.Send(alice, team, "hello")
	same := caller(1, "mallory")
	same.Number = alice.Number
	cases := []struct {
		name string
		who  entity.Caller
		id   uint64
	}{
		{"a stranger", caller(1, "eve"), team},
		{"alice in another tenant", caller(2, "alice"), team},
		{"another subject with alice's number", same, team},
	}
	for _, m := range s.Registry.Methods() {
		id := m.New().ProtoReflect().Descriptor().Fields().ByName("conversation_id")
		if m.Internal || id == nil {
			continue
		}
		ask := func(who entity.Caller, conversation uint64) string {
			req := m.New()
			req.ProtoReflect().Set(id, protoreflect.ValueOfUint64(conversation))
			reply, refused := s.Try(who, m.Name, req)
			if refused == nil {
				return fmt.Sprint(reply) // People.Get succeeds, since the conversation only adds details.
			}
			return refused.Code.String() + ": " + refused.Msg
		}
		for _, c := range cases {
			want := ask(c.who, team+1)
			if got := ask(c.who, c.id); got != want {
				t.Errorf("%s: %s gets %q, want %q, as for a conversation that does not exist", m.Name, c.name, got, want)
			}
		}
	}
}

func TestAllFeatures_IsolateTenants(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	live := func(tenant entity.Tenant) {
		alice, bob := caller(tenant, "alice"), caller(tenant, "bob")
		ab := do[*pb.OpenDirectResponse](s, alice, "Directs.Open", &pb.OpenDirectRequest{UserId: "bob"}).ConversationId
		team := s.CreateGroup(bob)
		do[*pb.JoinResponse](s, alice, "Groups.Join", &pb.JoinRequest{ConversationId: team})
		seq := s.Send(alice, ab, "hello")
		do[*pb.DeleteResponse](s, bob, "Messages.Delete", &pb.DeleteRequest{ConversationId: ab, Seqs: []uint64{seq}})
		do[*pb.RevokeResponse](s, alice, "Messages.Revoke", &pb.RevokeRequest{ConversationId: ab, Seq: seq})
		do[*pb.LeaveResponse](s, alice, "Groups.Leave", &pb.LeaveRequest{ConversationId: team})
	}
	live(1)
	before := s.rowsOf(1)
	live(2)
	if diff, err := s.rowsOf(1).Diff(before); err != nil || diff != "" {
		t.Errorf("calls of the second tenant changed rows of the first: %s %v", diff, err)
	}
	if diff, err := s.rowsOf(2).Diff(sim.NewModel()); err != nil || diff == "" {
		t.Errorf("the second tenant has no rows, or they cannot be read: %v", err)
	}
}

// rowsOf returns the rows of a tenant. The rows that index timers begin with the shard's own
// key and the time.
func (s *server) rowsOf(tenant byte) *sim.Model {
	const (
		tenantAt      = 2 // position after the shard
		tableAt       = tenantAt + 4 + 1
		dueTenantAt   = tableAt + 1 + 8
		due           = 0x0B
		revisionTable = 0x08
	)
	rows := sim.NewModel()
	err := s.Rows().Scan(nil, nil, false, func(key, val []byte) bool {
		of := key[tenantAt+3]
		switch {
		case of == 0 && key[tableAt] == due:
			of = key[dueTenantAt+3]
		case of == 0 && key[tableAt] == revisionTable:
			return true // A row of the server itself.
		case of != 1 && of != 2:
			s.T.Errorf("row %x belongs to no tenant", key)
		}
		if of == tenant {
			rows.Commit([]entity.Write{{Key: bytes.Clone(key), Val: bytes.Clone(val)}})
		}
		return true
	})
	if err != nil {
		s.T.Fatal(err)
	}
	return rows
}

// An assistant's entity must have no rows. They would list the assistant's users, and the entity would be a bottleneck.
func TestAllFeatures_WriteNoRowsForAssistant(t *testing.T) {
	t.Parallel()
	for _, who := range []entity.Caller{caller(1, ann), entity.KeyCaller(1, "shop", "")} {
		s := newObserverFixture(t)
		do[*pb.OpenDirectResponse](s.server, caller(1, ann), "Directs.Open", &pb.OpenDirectRequest{UserId: assistant})
		do[*pb.InviteResponse](s.server, caller(1, ann), "Groups.Invite", &pb.InviteRequest{ConversationId: s.team, UserIds: []string{assistant}})
		for _, m := range s.Registry.Methods() {
			fields := m.New().ProtoReflect().Descriptor().Fields()
			one, many := fields.ByName("user_id"), fields.ByName("user_ids")
			if one == nil && many == nil || m.CheckCaller(who) != nil {
				continue
			}
			req := s.requestAboutAnn(m, s.team).ProtoReflect()
			if one != nil {
				req.Set(one, protoreflect.ValueOfString(assistant))
			} else {
				req.Mutable(many).List().Set(0, protoreflect.ValueOfString(assistant))
			}
			if _, refused := s.Try(who, m.Name, req.Interface()); refused != nil && refused.Code == entity.Internal {
				t.Errorf("%s: %v", m.Name, refused)
			}
			for key := range s.rowsByKey() {
				if entity.RefOfKey([]byte(key)).IsAssistant() {
					table, _ := s.Registry.TableOf([]byte(key))
					t.Fatalf("after %s the assistant has a row of the table %s", m.Name, table)
				}
			}
		}
		if got := s.copyForVerify(s.team).verify(); got != "" {
			t.Errorf("Verify = %s, want nothing", got)
		}
	}
}

// Methods of other features must treat a room as missing. Otherwise they could store data in the room, or add the room
// to a chat list.
func TestAllFeatures_TreatRoomAsMissingConversation(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	room := s.createRoom(ann)
	for _, m := range s.Registry.PublicMethods() {
		fields := m.New().ProtoReflect().Descriptor().Fields()
		if m.Gateway || m.Feature == "rooms" || fields.ByName("conversation_id") == nil {
			continue
		}
		ask := func(who entity.Caller, conversation uint64) string {
			req := m.New().ProtoReflect()
			req.Set(fields.ByName("conversation_id"), protoreflect.ValueOfUint64(conversation))
			if content := fields.ByName("content"); content != nil {
				req.Set(content, protoreflect.ValueOfMessage(pb.TextContent("hello").ProtoReflect()))
			}
			reply, refused := s.Try(who, m.Name, req.Interface())
			return strings.ReplaceAll(fmt.Sprint(reply, refused), fmt.Sprint(conversation), "ID")
		}
		for _, who := range []entity.Caller{ann, entity.KeyCaller(1, "shop", "")} {
			if got, want := ask(who, room), ask(who, room+1); got != want {
				t.Errorf("%s of %q = %s, want %s", m.Name, who.User, got, want)
			}
		}
	}
}
