package engine

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/sdk/go/api"
	pb "kith.example/sdk/go/e2ee/enginepb"
)

// Bob reads each message without a repair, because Ann never syncs. A reused or lost key would leave a placeholder.
func TestExchange_SurvivesKillAtEveryStep(t *testing.T) {
	t.Parallel()
	ann, bob, group := startPair(t)
	var want []string
	for step, wasKilled := 1, true; wasKilled; step++ {
		message := fmt.Sprint("message ", step)
		want = append(want, message)
		must(t, ann.restart())
		ann.stepsLeft = step
		wasKilled = errors.Is(ann.try("Messages.Send", sendRequest(group, message), nil), errKilled)
		must(t, ann.restart())
		ann.send(group, message)

		must(t, bob.restart())
		bob.stepsLeft = step
		wasKilled = errors.Is(bob.connect(), errKilled) || wasKilled
		must(t, bob.restart())
		bob.await(group, want...)
	}
	if len(want) < 20 {
		t.Errorf("the engines were killed at only %d steps", len(want))
	}
	ann.await(group, want...)
	ann.wantHidden("message ")
}

func TestExchange_KeepsRecoveryKeyWhenKilledDuringSetup(t *testing.T) {
	t.Parallel()
	p := startServer(t)("ann")
	for step, wasKilled := 1, true; wasKilled; step++ {
		p.stepsLeft = step
		wasKilled = errors.Is(p.try("Engine.ResetIdentity", &pb.Empty{}, nil), errKilled)
		must(t, p.restart())
		p.sync()
		if err := p.try("Engine.RecoveryKey", &pb.Empty{}, nil); err != nil {
			t.Fatalf("after a kill at step %d: %v", step, err)
		}
	}
}

func TestExchange_SendsNothingWhileStoreIsFull(t *testing.T) {
	t.Parallel()
	ann, bob, group := startPair(t)
	ann.send(group, "one")
	ann.isFull = true
	bob.isFull = true
	before := len(ann.sent)
	if err := ann.try("Messages.Send", sendRequest(group, "two"), nil); err == nil || len(ann.sent) != before {
		t.Fatalf("Send = %v, after %d calls; want an error and none", err, len(ann.sent)-before)
	}
	bob.sync()
	if !slices.ContainsFunc(bob.errors, func(e *pb.Failure) bool { return e.Code == "storage" }) {
		t.Errorf("bob has the errors %v, want one about the storage", bob.errors)
	}
	ann.isFull = false
	bob.isFull = false
	must(t, bob.restart()) // He must not have acknowledged what he could not store.
	ann.send(group, "two")
	bob.await(group, "one", "two")
}

func TestOpen_RefusesWrongKey(t *testing.T) {
	t.Parallel()
	ann, _, group := startPair(t)
	stored := maps.Clone(ann.rows)
	for _, key := range [][]byte{bytes.Repeat([]byte{8}, 32), {1, 2, 3}, nil} {
		ann.key = key
		if err := ann.restart(); reasonOf(err) != "wrong_store_key" {
			t.Errorf("Open with the key %x = %v, want wrong_store_key", key, err)
		}
		if err := ann.try("Messages.Send", sendRequest(group, "secret"), nil); err == nil {
			t.Error("an engine that is not open has sent a message")
		}
	}
	if !maps.EqualFunc(stored, ann.rows, bytes.Equal) {
		t.Error("the store has changed")
	}
}

// Each row in turn is corrupt. The engine reports that or does not need the row, and never overwrites a key.
func TestExchange_ReportsCorruptRow(t *testing.T) {
	t.Parallel()
	ann, bob, group := startPair(t)
	ann.send(group, "one")
	bob.send(group, "two")
	ann.await(group, "one", "two")
	intact := maps.Clone(ann.rows)
	for key, value := range intact {
		ann.rows = maps.Clone(intact)
		ann.rows[key] = slices.Concat([]byte{^value[0]}, value[1:])
		ann.errors = nil
		err := ann.restart()
		if err == nil {
			err = ann.try("Messages.History", &api.HistoryRequest{ConversationId: group}, nil)
		}
		isNeeded := slices.ContainsFunc([]string{"header", "check", "state", "account", "chat/", "row/"}, func(table string) bool { return strings.HasPrefix(key, table) })
		if isNeeded != (err != nil || len(ann.errors) > 0) {
			t.Errorf("with a corrupt %s: %v and %v", key, err, ann.errors)
		}
		if strings.HasPrefix(key, "row/") && !slices.Contains(ann.texts(group), "?") {
			t.Errorf("with a corrupt %s, the history is %q, want a placeholder", key, ann.texts(group))
		}
	}

	ann.rows = maps.Clone(intact)
	for key := range ann.rows {
		if strings.HasPrefix(key, "user/") {
			ann.rows[key] = []byte("corrupt")
		}
	}
	must(t, ann.restart())
	if err := ann.try("Messages.Send", sendRequest(group, "three"), nil); reasonOf(err) != "store_corrupt" {
		t.Errorf("Send with a corrupt pin = %v, want store_corrupt", err)
	}
}

func TestExchange_IgnoresMalformedEnvelopes(t *testing.T) {
	t.Parallel()
	ann, bob, group := startPair(t)
	status := &api.KeyStatusResponse{}
	bob.call("Keys.Status", &api.KeyStatusRequest{}, status)
	junk := &api.OutgoingEnvelope{UserId: "bob", Address: status.Address, Body: []byte("age-encryption.org/v1\n-> X25519 AAAA\n")}
	must(t, ann.server.Call(t.Context(), "Mailbox.Send", &api.SendEnvelopesRequest{ConversationId: group, Envelopes: []*api.OutgoingEnvelope{junk}}, &api.SendEnvelopesResponse{}))
	ann.send(group, "after")
	bob.await(group, "after")
	if len(bob.errors) > 0 {
		t.Errorf("bob has the errors %v", bob.errors)
	}
}

// responses are the types that the dishonest server changes.
var responses = map[string]proto.Message{
	"Dialogs.Sync":         &api.SyncResponse{},
	"Encryption.Roster":    &api.RosterResponse{},
	"EncryptedFiles.Begin": &api.BeginEncryptedFileResponse{},
	"Keys.Claim":           &api.ClaimKeysResponse{},
	"Keys.Get":             &api.GetKeysResponse{},
	"Keys.Status":          &api.KeyStatusResponse{},
	"Mailbox.Read":         &api.ReadMailboxResponse{},
	"Messages.History":     &api.HistoryResponse{},
	"Messages.Send":        &api.SendResponse{},
}

// alter changes or clears one field of a message, at any depth.
func alter(random *rand.Rand, m protoreflect.Message) {
	f := m.Descriptor().Fields().Get(random.IntN(m.Descriptor().Fields().Len()))
	switch {
	case random.IntN(4) == 0 || f.IsMap():
		m.Clear(f)
	case f.IsList() && f.Message() != nil && m.Has(f):
		alter(random, m.Mutable(f).List().Get(random.IntN(m.Get(f).List().Len())).Message())
	case f.IsList() && f.Kind() == protoreflect.StringKind:
		m.Mutable(f).List().Append(protoreflect.ValueOfString("eve"))
	case f.IsList():
		m.Mutable(f).List().Append(m.Mutable(f).List().NewElement())
	case f.Message() != nil:
		alter(random, m.Mutable(f).Message())
	case f.Kind() == protoreflect.BoolKind:
		m.Set(f, protoreflect.ValueOfBool(!m.Get(f).Bool()))
	case f.Kind() == protoreflect.StringKind:
		m.Set(f, protoreflect.ValueOfString("eve"))
	case f.Kind() == protoreflect.Uint64Kind:
		m.Set(f, protoreflect.ValueOfUint64([]uint64{1, m.Get(f).Uint() + 1, 1 << 50, 1<<64 - 1}[random.IntN(4)]))
	default:
		m.Clear(f)
	}
}

func TestExchange_LeaksNothingToDishonestServer(t *testing.T) {
	t.Parallel()
	newPhone := startServer(t)
	eve := newPhone("eve")
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 0))
		ann := newPhone(fmt.Sprint("ann", seed))
		bob := newPhone(fmt.Sprint("bob", seed))
		group := createGroup(ann, bob)
		first := ann.send(group, "first")
		ann.tamper = func(method string, body []byte) []byte {
			if responses[method] == nil || random.IntN(3) > 0 {
				return body
			}
			m := responses[method].ProtoReflect().New()
			must(t, proto.Unmarshal(body, m.Interface()))
			alter(random, m)
			body, err := proto.Marshal(m.Interface())
			must(t, err)
			return body
		}
		for round := range 6 {
			id := fmt.Sprint("r", round)
			_ = bob.try("Messages.Send", sendRequest(group, id), nil) // Ann's device may have replaced her identity.
			for _, err := range []error{
				ann.restart(),
				ann.try("Dialogs.Sync", &api.SyncRequest{}, nil),
				ann.try("Messages.Send", &api.SendRequest{ConversationId: group, RequestId: id + "s", Content: text("canary")}, nil),
				ann.try("Messages.Edit", &api.EditRequest{ConversationId: group, RequestId: id + "e", Seq: first, Content: text("canary")}, nil),
				ann.try("Dialogs.SetDraft", &api.SetDraftRequest{ConversationId: group, Text: "canary"}, nil),
				ann.try("Timers.Schedule", &api.ScheduleRequest{ConversationId: group, Content: text("canary")}, nil),
				ann.connect(),
			} {
				if reasonOf(err) == "engine_failed" {
					t.Fatalf("seed %d: %v", seed, err)
				}
			}
		}
		ann.wantHidden("canary")
		if i := slices.IndexFunc(ann.errors, func(e *pb.Failure) bool { return e.Code == "internal" }); i >= 0 {
			t.Fatalf("seed %d: %v", seed, ann.errors[i])
		}
		status := &api.KeyStatusResponse{}
		eve.call("Keys.Status", &api.KeyStatusRequest{}, status)
		hasKey := slices.ContainsFunc(ann.sent, func(body []byte) bool { return bytes.Contains(body, []byte(status.Address)) })
		if hasKey && !slices.Contains(ann.chats[group].Status.NewMembers, "eve") {
			t.Errorf("seed %d: eve was sent a key without a notice", seed)
		}
	}
}

func FuzzExchangeBytes(f *testing.F) {
	f.Add([]byte(`{"now":1,"request":{"id":1,"method":"Messages.Send","conversation_ids":[-1],"body":{"content":{"text":{"text":"a"}}}}}`))
	f.Add([]byte(`{"event":{"conversation_id":7,"event":{"type":"MessageSent","seq":2,"body":{"content":{"encrypted":{}}}}}}`))
	f.Add([]byte(`{"event":{"signal":true,"event":{"type":"Future","body":{"a":[1]}}}}`))
	f.Add([]byte("\x08\x01\x1a\x11\x12\x0fEngine.ReadFile"))
	f.Fuzz(func(t *testing.T, input []byte) {
		p := &phone{t: t, user: "ann", rows: map[string][]byte{}}
		must(t, p.restart())
		defer p.engine.Close()
		if out := p.engine.ExchangeBytes(input); bytes.Contains(out, []byte("engine_failed")) && !bytes.Contains(input, []byte("engine_failed")) {
			t.Errorf("the engine has panicked: %s", out)
		}
	})
}

func TestRoute_AsksAgainAboutChatOfOthers(t *testing.T) {
	t.Parallel()
	newPhone := startServer(t)
	ann := newPhone("ann")
	group := createGroup(newPhone("bob"))
	_ = ann.try("Messages.History", &api.HistoryRequest{ConversationId: group}, nil) // She is not a member yet.
	ann.call("Groups.Join", &api.JoinRequest{ConversationId: group}, nil)
	ann.call("Messages.Send", &api.SendRequest{ConversationId: group, RequestId: "id", Content: text("canary")}, nil)
	ann.wantHidden("canary")
}

func TestCreateGroup_ExpectsEncryptionOnlyOnce(t *testing.T) {
	t.Parallel()
	ann, bob, _ := startPair(t)
	plain := &api.CreateGroupResponse{}
	bob.call("Groups.Create", &api.CreateGroupRequest{RequestId: "plain", Name: "Group", JoinRule: api.JoinRule_OPEN}, plain)
	ann.call("Groups.Join", &api.JoinRequest{ConversationId: plain.ConversationId}, nil)
	eventually(t, "the sync lists both groups", func() bool {
		page := &api.SyncResponse{}
		ann.call("Dialogs.Sync", &api.SyncRequest{}, page)
		return slices.ContainsFunc(page.Dialogs, func(d *api.SyncedDialog) bool { return d.Dialog.ConversationId == plain.ConversationId })
	})
	ann.send(plain.ConversationId, "hello")
}

func TestRestore_ReplacesCorruptMessage(t *testing.T) {
	t.Parallel()
	ann, _, group := startPair(t)
	ann.send(group, "one")
	ann.await(group, "one")
	ann.call("Engine.BackUp", &pb.BackUpRequest{}, nil)
	for _, row := range ann.read("row/") {
		ann.rows[row.Key] = []byte("corrupt")
	}
	ann.await(group, "?")
	ann.call("Engine.Restore", &pb.Empty{}, nil)
	ann.await(group, "one")
}

func TestEvidence_OmitsEditOfMessageThatWasDeletedUnread(t *testing.T) {
	t.Parallel()
	ann, bob, group := startPair(t)
	seq := ann.send(group, "one")
	edit := &api.EditResponse{}
	ann.call("Messages.Edit", &api.EditRequest{ConversationId: group, RequestId: "edit", Seq: seq, Content: text("edited")}, edit)
	ann.call("Messages.Revoke", &api.RevokeRequest{ConversationId: group, Seq: seq}, nil)
	ann.send(group, "two")
	bob.await(group, "two")
	if err := bob.try("Engine.Evidence", &pb.MessageRequest{ConversationId: group, Seq: edit.Seq}, nil); reasonOf(err) != "message_not_found" {
		t.Errorf("Evidence of the edit = %v, want message_not_found", err)
	}
}
