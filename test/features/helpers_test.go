// Package features_test tests the features of actors/feature together, without a gateway.
//
// Files are named <feature>_<aspect>_test.go and tests TestFeature_Rule. Every feature must also pass:
//
//   - TestScripts, which runs the .txt scripts in its folder;
//   - TestAllFeatures_*, which check rules for every method, partly against its .seen file;
//   - TestCrash and TestSoak, which simulate random calls. TestMutants tests the simulation itself.
package features_test

import (
	"fmt"
	"runtime/debug"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/test/featuretest"
)

// featureDir contains one folder per area, and in it one per feature, with its scripts and its .seen file.
const featureDir = "../../actors/feature/"

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // The tests allocate much and keep little.
	m.Run()
}

// skipIfShort skips a test that needs more than a second of CPU time.
func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow")
	}
}

// server extends featuretest.Server with the helpers of particular features.
type server struct{ *featuretest.Server }

// sharedRegistry has all features. It is read-only, and too slow to build for each server.
var sharedRegistry = sync.OnceValues(func() (*entity.Registry, error) { return entity.New(feature.All...) })

func newServer(t *testing.T) *server {
	reg, err := sharedRegistry()
	if err != nil {
		t.Fatal(err)
	}
	return &server{featuretest.NewServer(t, reg)}
}

func newShardedServer(t *testing.T) *server {
	return &server{featuretest.NewShardedServer(t, newServer(t).Registry)}
}

func caller(tenant entity.Tenant, user string) entity.Caller {
	return entity.UserCaller(tenant, user, "phone")
}

// do makes a call that must succeed.
func do[Resp proto.Message](s *server, c entity.Caller, method string, req proto.Message) Resp {
	s.T.Helper()
	return featuretest.Do[Resp](s.Server, c, method, req)
}

func (s *server) forwardTo(c entity.Caller, from, to uint64, seqs ...uint64) {
	s.T.Helper()
	do[*pb.ForwardResponse](s, c, "Messages.Forward", &pb.ForwardRequest{ConversationId: from, ToConversationId: to, Seqs: seqs})
}

// doAsServer makes an internal call that must succeed.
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

func (s *server) dialogs(c entity.Caller) []*pb.DialogItem {
	s.T.Helper()
	return do[*pb.ListDialogsResponse](s, c, "Dialogs.List", &pb.ListDialogsRequest{}).Dialogs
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

var minimumLimits = map[string]any{"step_writes": 1000, "step_reads": 2000, "query_asks": 200, "max_tribes_owned": 100}

func (s *server) joinAll(conversationID uint64, users ...string) {
	s.T.Helper()
	for _, user := range users {
		do[*pb.JoinResponse](s, caller(1, user), "Groups.Join", &pb.JoinRequest{ConversationId: conversationID})
	}
}

var moderator = entity.KeyCaller(1, "app", "")

// ann is the user whom most tests observe.
const ann = "ann"

// card returns the card of the user of, as c sees it. via is a conversation that they may share.
func (s *server) card(c, of entity.Caller, via uint64) *pb.PersonItem {
	s.T.Helper()
	return do[*pb.GetPeopleResponse](s, c, "People.Get", &pb.GetPeopleRequest{UserIds: []string{of.User}, ConversationId: via}).People[0]
}

func (s *server) joinAs(who string, id uint64) {
	s.T.Helper()
	do[*pb.JoinResponse](s, caller(1, who), "Groups.Join", &pb.JoinRequest{ConversationId: id})
}

func (s *server) createChannel(c entity.Caller) uint64 {
	s.T.Helper()
	return do[*pb.CreateChannelResponse](s, c, "Channels.Create", &pb.CreateChannelRequest{Name: "news", Public: true}).ConversationId
}

// uploadImage uploads an image and returns message content that refers to it.
func (s *server) uploadImage(c entity.Caller) *pb.Content {
	s.T.Helper()
	ref := do[*pb.BeginFileResponse](s, c, "Files.Begin", &pb.BeginFileRequest{Bytes: 1000}).Ref
	facts := &pb.FileMetadata{Kind: pb.FileMetadata_IMAGE, Mime: "image/jpeg", Bytes: 1000, Width: 8, Height: 6}
	s.CallInternal(c, "Files.Finish", &pb.FinishFileRequest{Ref: ref, Hash: []byte(ref), Metadata: facts})
	return &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: &pb.Media{Ref: ref}}}}
}

func (s *server) createPublicTribe(c entity.Caller) uint64 {
	s.T.Helper()
	return do[*pb.CreateTribeResponse](s, c, "Tribes.Create", &pb.CreateTribeRequest{Name: "choir", Visibility: pb.Conversation_PUBLIC}).ConversationId
}

// A failingReader fails reads of one entity's rows, simulating a temporary disk error.
type failingReader struct {
	entity.Reader
	of entity.Ref
}

func (h failingReader) Get(key []byte) ([]byte, bool, error) {
	if entity.RefOfKey(key) == h.of {
		return nil, false, &entity.Error{Code: entity.Damaged, Msg: "a block cannot be read"}
	}
	return h.Reader.Get(key)
}

func (h failingReader) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	if entity.RefOfKey(lower) == h.of {
		return &entity.Error{Code: entity.Damaged, Msg: "a block cannot be read"}
	}
	return h.Reader.Scan(lower, upper, reverse, yield)
}

// verify runs the features' consistency checks, and logs and counts the problems in conversations.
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
