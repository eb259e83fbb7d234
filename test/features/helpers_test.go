package features_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/entity"
	"kith/actors/feature"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/sim"
)

// featureDir contains one folder per feature, with its scripts and its .seen file.
const featureDir = "../../actors/feature/"

// A server is a sim.Server whose calls a test makes in Go, where a script would be long.
type server struct {
	*sim.Server
	T        *testing.T
	Registry *entity.Registry
	Requests int
}

func newServer(t *testing.T) *server {
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	return &server{Server: sim.NewServer(reg), T: t, Registry: reg}
}

func caller(tenant entity.Tenant, user string) entity.Caller {
	return entity.UserCaller(tenant, user, "phone")
}

// Try makes a call and returns its reply or its refusal.
func (s *server) Try(c entity.Caller, method string, req proto.Message) (proto.Message, *entity.Error) {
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

// do is like try, but a refusal fails the test.
func do[Resp proto.Message](s *server, c entity.Caller, method string, req proto.Message) Resp {
	s.T.Helper()
	reply, refused := s.Try(c, method, req)
	if refused != nil {
		s.T.Fatalf("%s of %s: %v", method, c.User, refused)
	}
	return reply.(Resp)
}

// OpenDirect opens the direct conversation of two people from both sides, so that both may write.
func (s *server) OpenDirect(a, b entity.Caller) uint64 {
	s.T.Helper()
	do[*pb.OpenDirectResponse](s, a, "Directs.Open", &pb.OpenDirectRequest{UserId: b.User})
	return do[*pb.OpenDirectResponse](s, b, "Directs.Open", &pb.OpenDirectRequest{UserId: a.User}).ConversationId
}

func (s *server) CreateGroup(c entity.Caller) uint64 {
	s.T.Helper()
	return do[*pb.CreateGroupResponse](s, c, "Groups.Create", &pb.CreateGroupRequest{Name: "team", JoinRule: pb.JoinRule_OPEN}).ConversationId
}

func (s *server) Send(c entity.Caller, conversation uint64, text string) uint64 {
	s.T.Helper()
	return do[*pb.SendResponse](s, c, "Messages.Send", &pb.SendRequest{ConversationId: conversation, Content: textContent(text)}).Seq
}

func textContent(text string) *pb.Content {
	return pb.TextContent(text)
}

func (s *server) CountRowsWith(text string) (n int) {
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
func (s *server) SignUp(id string) entity.Caller {
	s.T.Helper()
	do[*pb.CreateUserResponse](s, entity.KeyCaller(1, "shop", ""), "Users.Create", &pb.CreateUserRequest{UserId: id})
	return caller(1, id)
}

// DeleteAccount lets all places forget somebody. Their own rows stay, because nobody keeps the list.
func (s *server) DeleteAccount(c entity.Caller) {
	s.T.Helper()
	do[*pb.DeleteAccountResponse](s, c, "Accounts.Delete", &pb.DeleteAccountRequest{UserId: c.User})
}

func (s *server) Join(c entity.Caller, group uint64) {
	s.T.Helper()
	do[*pb.JoinResponse](s, c, "Groups.Join", &pb.JoinRequest{ConversationId: group})
}

func (s *server) forwardTo(c entity.Caller, from, to uint64, seqs ...uint64) {
	s.T.Helper()
	do[*pb.ForwardResponse](s, c, "Messages.Forward", &pb.ForwardRequest{ConversationId: from, ToConversationId: to, Seqs: seqs})
}

func (s *server) SetLimit(key string, value any) {
	pol, _ := policy.Profile("dev")
	policy.KeyOf(key).Set(&pol, value)
	s.Policy(pol)
}

func (s *server) SetLimits(keys map[string]any) {
	pol, _ := policy.Profile("dev")
	for key, value := range keys {
		policy.KeyOf(key).Set(&pol, value)
	}
	s.Policy(pol)
}

// doAsServer makes a call of the server itself, which must succeed.
func doAsServer[Resp proto.Message](s *server, who entity.Caller, req proto.Message) Resp {
	s.T.Helper()
	call, refused := s.Registry.NewInternalCall(who, req)
	if refused != nil {
		s.T.Fatal(refused)
	}
	out, err := s.Call(call)
	if err != nil || out.Err != nil {
		s.T.Fatalf("%s: %v %v %s", call.Method.Name, err, out.Err, out.ExceededLimit)
	}
	return out.Reply.(Resp)
}

func (s *server) Block(c, other entity.Caller) {
	s.T.Helper()
	do[*pb.BlockResponse](s, c, "Privacy.Block", &pb.BlockRequest{UserId: other.User})
}

func (s *server) dialogs(c entity.Caller) []*pb.DialogItem {
	s.T.Helper()
	return do[*pb.ListDialogsResponse](s, c, "Dialogs.List", &pb.ListDialogsRequest{}).Dialogs
}

// WaitAndSettle lets time pass, and some seconds more, so that long work can continue.
func (s *server) WaitAndSettle(d time.Duration) {
	s.T.Helper()
	for range 10 {
		if err := s.Advance(d); err != nil {
			s.T.Fatal(err)
		}
		d = 2 * time.Second
	}
}

// texts returns the texts that a reader finds in a conversation.
func (s *server) texts(c entity.Caller, conversation uint64) (all []string) {
	s.T.Helper()
	page := do[*pb.HistoryResponse](s, c, "Messages.History", &pb.HistoryRequest{ConversationId: conversation, Limit: 100})
	for _, e := range page.Events {
		sent := &pb.MessageSent{}
		if e.Type == holeType {
			continue
		}
		if err := sent.UnmarshalVT(e.Body); err != nil {
			s.T.Fatal(err)
		}
		all = append(all, sent.Content.GetText().GetText())
	}
	return all
}

// createGroupOfSize creates a group with the given number of members. The first one is its owner.
func (s *server) createGroupOfSize(members int) (team uint64, all []entity.Caller) {
	s.T.Helper()
	for i := range members {
		all = append(all, caller(1, fmt.Sprint("member", i)))
		if i == 0 {
			team = s.CreateGroup(all[0])
		} else {
			do[*pb.JoinResponse](s, all[i], "Groups.Join", &pb.JoinRequest{ConversationId: team})
		}
	}
	return team, all
}

// CallInternal calls a method that clients cannot call.
func (s *server) CallInternal(c entity.Caller, method string, req entity.Message) entity.Outcome {
	s.T.Helper()
	out, err := s.Call(&entity.Call{Method: s.Registry.ByName(method), To: c.Ref(), Caller: c, Req: req})
	if err != nil {
		s.T.Fatal(err)
	}
	return out
}

func (s *server) CountRows(name string) (n int) {
	_ = s.Rows().Scan(nil, nil, false, func(key, _ []byte) bool { // A model does not fail.
		if table, _ := s.Registry.TableOf(key); table == name {
			n++
		}
		return true
	})
	return n
}

var minimumLimits = map[string]any{"step_writes": 1000, "step_reads": 2000, "query_asks": 200, "max_tribes_owned": 100}

// AnyRowHas reports whether some bytes are in the key or the value of a row.
func (s *server) AnyRowHas(b []byte) (found bool) {
	_ = s.Rows().Scan(nil, nil, false, func(key, val []byte) bool { // A model does not fail.
		found = bytes.Contains(key, b) || bytes.Contains(val, b)
		return !found
	})
	return found
}

func (s *server) joinAll(conversationID uint64, users ...string) {
	s.T.Helper()
	for _, user := range users {
		do[*pb.JoinResponse](s, caller(1, user), "Groups.Join", &pb.JoinRequest{ConversationId: conversationID})
	}
}

func (s *server) under(key string, value any) {
	s.T.Helper()
	p, _ := policy.Profile("dev")
	policy.KeyOf(key).Set(&p, value)
	s.Policy(p)
}

var moderator = entity.KeyCaller(1, "app", "")

func (s *server) Wait(d time.Duration) {
	if err := s.Advance(d); err != nil {
		s.T.Fatal(err)
	}
}

// ann is the person whom the others look at.
const ann = "ann"

// card returns what somebody sees of another person, whom they may know from a conversation.
func (s *server) card(c, of entity.Caller, via uint64) *pb.PersonItem {
	s.T.Helper()
	return do[*pb.GetPeopleResponse](s, c, "People.Get", &pb.GetPeopleRequest{UserIds: []string{of.User}, ConversationId: via}).People[0]
}

func (s *server) joins(who string, id uint64) {
	s.T.Helper()
	do[*pb.JoinResponse](s, caller(1, who), "Groups.Join", &pb.JoinRequest{ConversationId: id})
}

func (s *server) createChannel(c entity.Caller) uint64 {
	s.T.Helper()
	return do[*pb.CreateChannelResponse](s, c, "Channels.Create", &pb.CreateChannelRequest{Name: "news", Public: true}).ConversationId
}

// uploadImage uploads a picture.
func (s *server) uploadImage(c entity.Caller) *pb.Content {
	s.T.Helper()
	ref := do[*pb.BeginFileResponse](s, c, "Files.Begin", &pb.BeginFileRequest{Bytes: 1000}).Ref
	facts := &pb.FileFacts{Kind: pb.FileFacts_PICTURE, Mime: "image/jpeg", Bytes: 1000, Width: 8, Height: 6}
	s.CallInternal(c, "Files.Finish", &pb.FinishFileRequest{Ref: ref, Hash: []byte(ref), Facts: facts})
	return &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: &pb.Media{Ref: ref}}}}
}

// with sets the profile dev with other values for some keys.
func (s *server) with(values map[string]any) {
	p, _ := policy.Profile("dev")
	for key, value := range values {
		policy.KeyOf(key).Set(&p, value)
	}
	s.Policy(p)
}

func (s *server) createPublicTribe(c entity.Caller) uint64 {
	s.T.Helper()
	return do[*pb.CreateTribeResponse](s, c, "Tribes.Create", &pb.CreateTribeRequest{Name: "choir", Visibility: pb.Conversation_PUBLIC}).ConversationId
}

// A failingReader is a disk on which the rows of one entity cannot be read for a moment.
type failingReader struct {
	entity.Reader
	of entity.Ref
}

func (h failingReader) Get(key []byte) ([]byte, bool, error) {
	if entity.RefOfKey(key) == h.of {
		return nil, false, entity.Errorf(entity.Damaged, "a block cannot be read")
	}
	return h.Reader.Get(key)
}

func (h failingReader) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	if entity.RefOfKey(lower) == h.of {
		return entity.Errorf(entity.Damaged, "a block cannot be read")
	}
	return h.Reader.Scan(lower, upper, reverse, yield)
}

// verify reports the problems that the checks of the features find.
func (s *server) verify(when string) (problems int) {
	s.T.Helper()
	_, err := s.Registry.Verify(s.Rows(), func(p entity.Problem) {
		if p.Ref.Kind == pb.Kind_CONVERSATION && p.Text != "its tenant has no name" {
			s.T.Logf("%s: %s", when, p)
			problems++
		}
	}, nil)
	if err != nil {
		s.T.Fatal(err)
	}
	return problems
}
