package features_test

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/internal/export"
)

// Each feature's .seen file declares the data that its queries return to each kind of viewer, in a group and in a
// channel (where subscribers cannot see each other). A cell lists the marker words in the reply: see buildHistory and
// markerWords. "zoe" is the ID of another member. "." means that the reply has no marker words, and "-" means that the
// query fails. A line that starts with "nobody" names a query that users cannot call.
//
//	group  Polls.Voters  zoe  zoe  -  -  zoe  -  -
//
// The file can also list setup calls. A "before" call runs before any member leaves, and an "away" call runs while some
// members are away. $stays and $edited are the seqs of two messages, $it is the seq of the message that the feature
// sent, and $file is the ref of the owner's file.
//
//	away  zoe  Polls.Vote  seq: $it options: 1
//
// If a query needs extra request fields, "asked" lines provide them. The results of all these requests are combined.
//
//	asked  Search.Within  sought{words: "stays"}

// viewers are the columns of a .seen table. The newcomer cannot see messages sent before they joined.
var viewers = []string{"owner", "member", "left", "removed", "returned", "newcomer", "stranger"}

// refusal means that the query is refused.
const refusal = "-"

// seenLine is one line of a feature's .seen file, split into words.
type seenLine struct {
	feature string
	words   []string
}

func readSeen(t *testing.T) (all []seenLine) {
	files, err := filepath.Glob(featureDir + "*/*/*.seen")
	if err != nil || len(files) == 0 {
		t.Fatalf("there is no .seen file: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			if words := strings.Fields(line); len(words) > 0 && words[0] != "#" {
				all = append(all, seenLine{filepath.Base(filepath.Dir(file)), words})
			}
		}
	}
	return all
}

// expectedVisibility returns a query's expected marker words for each viewer in a group or channel, or nil if no .seen
// file lists the query.
func expectedVisibility(all []seenLine, where, query string) []string {
	for _, s := range all {
		if len(s.words) < 2 || s.words[1] != query || !slices.Contains([]string{where, "both", "nobody"}, s.words[0]) {
			continue
		}
		cells := make([]string, len(s.words)-2)
		for i, cell := range s.words[2:] {
			cells[i] = strings.ReplaceAll(strings.TrimPrefix(cell, "."), "+", " ")
		}
		return cells
	}
	return nil
}

// TestAllFeatures_DeclareVisibility calls every query that returns conversation data as every kind of viewer, and
// compares the results with the .seen files.
func TestAllFeatures_DeclareVisibility(t *testing.T) {
	t.Parallel()
	files := readSeen(t)
	for _, name := range []string{"group", "channel"} {
		t.Run(name, func(t *testing.T) {
			s := &visibilityFixture{server: newServer(t), heard: map[string]string{}, sent: map[string]uint64{}, files: files}
			s.buildHistory(name == "channel")
			for _, m := range s.Registry.Methods() {
				if !showsConversations(m) {
					continue
				}
				want := expectedVisibility(files, name, m.Name)
				if want == nil {
					t.Errorf("%s shows something of a conversation: add to %s/%s.seen what it shows to whom", m.Name, m.Feature, m.Feature)
				}
				for i := range want {
					s.compare(m.Name, viewers[i], s.ask(m, viewers[i]), want[i])
				}
			}
			for i, want := range expectedVisibility(files, name, "recovery") {
				s.compare("recovery", viewers[i], s.recover(viewers[i]), want)
			}
			for i, want := range expectedVisibility(files, name, "copy") {
				s.compare("the copy", viewers[i], s.export(viewers[i]), want)
			}
		})
	}
}

// showsConversations reports whether a method is a query of a conversation, or has events in
// its reply.
func showsConversations(m *entity.Method) bool {
	return m.ReadOnly() && (m.On == pb.Kind_CONVERSATION || hasEvents(m.NewReply().ProtoReflect().Descriptor(), nil))
}

func hasEvents(d protoreflect.MessageDescriptor, within []protoreflect.FullName) bool {
	if d.FullName() == (&pb.Event{}).ProtoReflect().Descriptor().FullName() {
		return true
	}
	for i := range d.Fields().Len() {
		inner := d.Fields().Get(i).Message()
		if inner != nil && !slices.Contains(within, inner.FullName()) && hasEvents(inner, append(within, d.FullName())) {
			return true
		}
	}
	return false
}

// visibilityFixture is a conversation with one user for each kind of viewer.
type visibilityFixture struct {
	*server
	id    uint64
	seqs  []uint64          // message seqs: "stays", "edited", then the others
	sent  map[string]uint64 // seq of the message that each feature sent, by feature name
	files []seenLine
	ref   string            // ref of the owner's file
	heard map[string]string // marker words that each user received live
}

// buildHistory creates the events of the conversation. While some people were away, one message was
// edited and another one sent.
func (s *visibilityFixture) buildHistory(channel bool) {
	owner := caller(1, "owner")
	if channel {
		s.id = do[*pb.CreateChannelResponse](s.server, owner, "Channels.Create", &pb.CreateChannelRequest{Name: "news", Public: true}).ConversationId
	} else {
		s.id = s.CreateGroup(owner)
	}
	hidden := true
	s.command("owner", "Groups.Change", &pb.ChangeGroupRequest{HistoryHidden: &hidden})
	for _, user := range []string{"member", "left", "removed", "returned", "zoe"} {
		s.command(user, "Groups.Join", &pb.JoinRequest{})
	}
	s.ref = s.upload(owner)
	s.post("stays")
	edited := s.post("before")
	s.runCalls("before")

	s.command("left", "Groups.Leave", &pb.LeaveRequest{})
	s.command("returned", "Groups.Leave", &pb.LeaveRequest{})
	s.command("owner", "Groups.Remove", &pb.RemoveRequest{UserId: "removed"})
	s.command("owner", "Messages.Edit", &pb.EditRequest{Seq: edited, Content: pb.TextContent("edited")})
	s.runCalls("away")
	s.post("later")

	s.command("returned", "Groups.Join", &pb.JoinRequest{})
	s.command("newcomer", "Groups.Join", &pb.JoinRequest{})
	name := "renamed"
	s.command("owner", "Groups.Change", &pb.ChangeGroupRequest{Name: &name})
	s.post("last")
}

// runCalls makes the "before" or "away" calls of the .seen files.
func (s *visibilityFixture) runCalls(when string) {
	s.T.Helper()
	for _, line := range s.files {
		if line.words[0] != when {
			continue
		}
		m := s.Registry.ByName(line.words[2])
		if m == nil {
			s.T.Fatalf("%s.seen: there is no method %s", line.feature, line.words[2])
		}
		text := strings.NewReplacer("$stays", fmt.Sprint(s.seqs[0]), "$edited", fmt.Sprint(s.seqs[1]), "$it", fmt.Sprint(s.sent[line.feature]), "$file", s.ref).
			Replace(strings.Join(line.words[3:], " "))
		req := m.New()
		if err := prototext.Unmarshal([]byte(text), req); err != nil {
			s.T.Fatalf("%s.seen: %v", line.feature, err)
		}
		sent := len(s.seqs)
		s.command(line.words[1], m.Name, req)
		if len(s.seqs) > sent {
			s.sent[line.feature] = s.seqs[sent]
		}
	}
}

// upload stores a file, as the gateway does, and returns its ref.
func (s *visibilityFixture) upload(who entity.Caller) string {
	ref := do[*pb.BeginFileResponse](s.server, who, "Files.Begin", &pb.BeginFileRequest{Bytes: 1}).Ref
	finish := &pb.FinishFileRequest{Ref: ref, Metadata: &pb.FileMetadata{Bytes: 1}}
	if out, err := s.Call(&entity.Call{Method: s.Registry.ByName("Files.Finish"), To: who.Ref(), Caller: who, Req: finish}); err != nil || out.Err != nil {
		s.T.Fatalf("Files.Finish: %v %v", err, out.Err)
	}
	return ref
}

// post sends a message from the owner, and returns its seq.
func (s *visibilityFixture) post(text string) uint64 {
	return s.command("owner", "Messages.Send", &pb.SendRequest{Content: pb.TextContent(text)}).(*pb.SendResponse).Seq
}

// command calls a command as a user, and records the marker words that each viewer receives.
func (s *visibilityFixture) command(user, method string, req proto.Message) proto.Message {
	s.T.Helper()
	r := req.ProtoReflect()
	s.Requests++
	r.Set(r.Descriptor().Fields().ByName("conversation_id"), protoreflect.ValueOfUint64(s.id))
	r.Set(r.Descriptor().Fields().ByName("request_id"), protoreflect.ValueOfString(fmt.Sprint("said", s.Requests)))
	call, refused := s.Registry.NewCall(s.Registry.ByName(method), caller(1, user), req)
	if refused != nil {
		s.T.Fatalf("%s of %s: %v", method, user, refused)
	}
	out, err := s.Call(call)
	if err != nil || out.Err != nil {
		s.T.Fatalf("%s of %s: %v %v", method, user, err, out.Err)
	}
	for _, e := range slices.Concat(out.Events, out.Signals) {
		if _, ok := e.Body.(*pb.MessageSent); ok {
			s.seqs = append(s.seqs, e.Seq)
		}
		for _, hearer := range viewers {
			if slices.Contains(e.Audience.Users, entity.UserNumber(1, hearer)) {
				s.heard[hearer] += markerWords(s.T, e.Body) + " "
			}
		}
	}
	return out.Reply
}

// markerWords returns the test's marker words that occur anywhere in a message.
func markerWords(t *testing.T, m proto.Message) string {
	raw, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, word := range []string{"stays", "before", "edited", "later", "last", "early", "late", "zoe", "renamed"} {
		for at := 0; ; at += len(word) {
			next := bytes.Index(raw[at:], []byte(word))
			if next < 0 {
				break
			}
			at += next
			if word != "late" || !bytes.HasPrefix(raw[at:], []byte("later")) {
				found = append(found, word)
				break
			}
		}
	}
	return strings.Join(found, " ")
}

// ask runs a query as a user, and returns the marker words in the replies.
func (s *visibilityFixture) ask(m *entity.Method, user string) string {
	var shown []string
	for _, line := range s.files {
		if line.words[0] != "asked" || line.words[1] != m.Name {
			continue
		}
		req := m.New()
		if err := prototext.Unmarshal([]byte(strings.Join(line.words[2:], " ")), req); err != nil {
			s.T.Fatalf("%s.seen: %v", line.feature, err)
		}
		shown = append(shown, s.askWith(m, user, req.ProtoReflect()))
	}
	if shown == nil {
		return s.askWith(m, user, m.New().ProtoReflect())
	}
	return strings.Join(slices.Compact(strings.Fields(strings.Join(shown, " "))), " ")
}

func (s *visibilityFixture) askWith(m *entity.Method, user string, req protoreflect.Message) string {
	fields := req.Descriptor().Fields()
	for name, value := range map[protoreflect.Name]any{
		"conversation_id": s.id, "seq": cmp.Or(s.sent[m.Feature], s.seqs[0]), "limit": uint32(50), "since": uint64(1), "until": uint64(1 << 60), "people": true,
		"ref": s.ref, "question": s.seqs[0],
	} {
		// An int64 `since` is a time, not a revision.
		if fd := fields.ByName(name); fd != nil && fd.Kind() != protoreflect.Int64Kind {
			req.Set(fd, protoreflect.ValueOf(value))
		}
	}
	if fd := fields.ByName("seqs"); fd != nil {
		for _, seq := range s.seqs {
			req.Mutable(fd).List().Append(protoreflect.ValueOfUint64(seq))
		}
	}
	who := caller(1, user)
	call := &entity.Call{Method: m, To: who.Ref(), Caller: who, Req: req.Interface()}
	if m.On == pb.Kind_CONVERSATION {
		call.To = entity.Conversation(1, s.id)
	}
	out, err := s.Call(call)
	if err != nil || out.Panic != "" {
		s.T.Fatalf("%s of %s: %v %s", m.Name, user, err, out.Panic)
	}
	if out.Err != nil {
		return refusal
	}
	return markerWords(s.T, out.Reply)
}

// recover returns the marker words that a device receives when it replays the whole log.
func (s *visibilityFixture) recover(user string) string {
	pol, _ := policy.Profile("dev")
	ref := entity.Conversation(1, s.id)
	if s.Registry.Position(s.Rows(), ref, caller(1, user), &pol, 1).Err != nil {
		return refusal
	}
	all := &pb.HistoryResponse{}
	for _, e := range s.Registry.Replay(s.Rows(), ref, caller(1, user), &pol, 0, 1000).Events {
		all.Events = append(all.Events, e.Wire())
	}
	return markerWords(s.T, all)
}

// export returns the marker words in a user's data export.
func (s *visibilityFixture) export(user string) string {
	var out bytes.Buffer
	err := export.Archive{Who: caller(1, user), Language: "en", Source: func(look func(v *entity.View)) error {
		if out := s.WithView(caller(1, user), look); out.Err != nil {
			return out.Err
		}
		return nil
	}}.Write(&out)
	if refused := (*entity.Error)(nil); errors.As(err, &refused) && refused.Code == entity.NotFound {
		return refusal
	}
	if err != nil {
		s.T.Fatalf("the copy for %s: %v", user, err)
	}
	files, err := zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))
	if err != nil {
		s.T.Fatal(err)
	}
	var all []byte
	for _, file := range files.File {
		r, err := file.Open()
		if err != nil {
			s.T.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err != nil {
			s.T.Fatal(err)
		}
		if strings.HasSuffix(file.Name, ".json") { // The HTML pages' own text could match marker words.
			all = append(all, content...)
		}
	}
	return markerWords(s.T, &pb.Text{Text: string(all)})
}

// compare checks that a user sees exactly the marker words in the table, and that the user also received them live.
func (s *visibilityFixture) compare(what, user, got, want string) {
	if got != want {
		s.T.Errorf("%s shows %s %q, want %q", what, user, got, want)
	}
	for _, word := range strings.Fields(got) {
		if open := what == "Groups.Get" || what == "Places.Get"; open && word == "renamed" {
			continue // People who may join the conversation see its current name.
		}
		if word != refusal && word != "zoe" && !slices.Contains(strings.Fields(s.heard[user]), word) {
			s.T.Errorf("%s shows %s %q, which happened when they were away", what, user, word)
		}
	}
}
