package export_test

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/internal/export"
	"kith.example/test/sim"
)

// testServer is a simulated server whose users exchange messages.
type testServer struct {
	*sim.Server
	t     *testing.T
	reg   *entity.Registry
	calls int
}

func newTestServer(t *testing.T) *testServer {
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	return &testServer{Server: sim.NewServer(reg), t: t, reg: reg}
}

func person(name string) entity.Caller {
	return entity.UserCaller(1, name, "phone")
}

// do makes a call that must succeed.
func do[Resp proto.Message](s *testServer, who, method string, req proto.Message) Resp {
	s.t.Helper()
	r := req.ProtoReflect()
	if f := r.Descriptor().Fields().ByName("request_id"); f != nil {
		s.calls++
		r.Set(f, protoreflect.ValueOfString(fmt.Sprint(s.calls)))
	}
	m := s.reg.ByName(method)
	call := &entity.Call{Method: m, To: person(who).Ref(), Caller: person(who), Req: req}
	if !m.Internal {
		var refused *entity.Error
		call, refused = s.reg.NewCall(m, person(who), req)
		if refused != nil {
			s.t.Fatalf("%s of %s: %v", method, who, refused)
		}
	}
	out, err := s.Call(call)
	if err != nil || out.Err != nil {
		s.t.Fatalf("%s of %s: %v %v", method, who, err, out.Err)
	}
	return out.Reply.(Resp)
}

func (s *testServer) say(who string, in uint64, text string) uint64 {
	s.t.Helper()
	content := pb.TextContent(text)
	return do[*pb.SendResponse](s, who, "Messages.Send", &pb.SendRequest{ConversationId: in, Content: content}).Seq
}

// exportFor returns the files of a user's data export, keyed by path.
func (s *testServer) exportFor(who, language string) map[string]string {
	s.t.Helper()
	var out bytes.Buffer
	if err := s.write(who, language, &out, func() error { return nil }); err != nil {
		s.t.Fatal(err)
	}
	z, err := zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))
	if err != nil {
		s.t.Fatal(err)
	}
	files := map[string]string{}
	for _, f := range z.File {
		r, err := f.Open()
		if err != nil {
			s.t.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err != nil || files[f.Name] != "" {
			s.t.Fatalf("%s: %v, or there are two", f.Name, err)
		}
		files[f.Name] = string(content)
	}
	return files
}

func (s *testServer) write(who, language string, to io.Writer, allowed func() error) error {
	return export.Archive{Who: person(who), Language: language, At: time.Unix(1e9, 0), Source: func(look func(*entity.View)) error {
		if err := allowed(); err != nil {
			return err
		}
		if out := s.WithView(person(who), look); out.Err != nil {
			return fmt.Errorf("%w %s", out.Err, out.Panic)
		}
		return nil
	}}.Write(to)
}

func TestExport_IncludesSavedMessagesAndFolders(t *testing.T) {
	s := newTestServer(t)
	saved := do[*pb.OpenSavedMessagesResponse](s, "ann", "SavedMessages.Open", &pb.OpenSavedMessagesRequest{}).ConversationId
	s.say("ann", saved, "buy milk")
	do[*pb.CreateFolderResponse](s, "ann", "Folders.Create", &pb.CreateFolderRequest{Name: "Errands", Rules: &pb.FolderRules{ExcludeRead: true}})
	files := s.exportFor("ann", "ru")
	for name, texts := range map[string][]string{
		fmt.Sprintf("chats/%d/1.html", saved): {"Избранное", "buy milk"},
		"you/1.html":                          {"Папки", "Errands", "прочитанные"},
	} {
		for _, want := range texts {
			if !strings.Contains(files[name], want) {
				t.Errorf("%s does not contain %q:\n%s", name, want, files[name])
			}
		}
	}
}

// hostile lists texts that are dangerous if they appear unescaped in an HTML page or a file path.
var hostile = []string{
	`<script>alert(1)</script>`, `"><img src=x onerror=alert(1)>`, `' onmouseover='alert(1)`, `</title></style><iframe src=//evil.example>`,
	`../../../etc/passwd`, `=HYPERLINK("http://evil.example")`, "\u202egnp.exe", `&lt;script&gt;`, `<!--`, `{{.}}`,
}

// Other users control names, titles and message texts, and could use them to attack the user who opens the export.
func TestExport_EscapesUserText(t *testing.T) {
	s := newTestServer(t)
	for _, who := range []string{"ann", "eve"} {
		do[*pb.ConnectDeviceResponse](s, who, "Devices.Connect", &pb.ConnectDeviceRequest{Model: hostile[0]})
	}
	do[*pb.ChangeProfileResponse](s, "eve", "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &hostile[1], Bio: &hostile[2]})
	do[*pb.ChangeProfileResponse](s, "ann", "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &hostile[3], Bio: &hostile[0]})
	team := do[*pb.CreateGroupResponse](s, "eve", "Groups.Create", &pb.CreateGroupRequest{Name: hostile[3], JoinRule: pb.JoinRule_OPEN}).ConversationId
	do[*pb.JoinResponse](s, "ann", "Groups.Join", &pb.JoinRequest{ConversationId: team})
	for _, text := range hostile {
		seq := s.say("eve", team, text)
		do[*pb.SendResponse](s, "eve", "Messages.Send", &pb.SendRequest{ConversationId: team, Content: &pb.Content{Type: &pb.Content_File{
			File: &pb.File{Media: &pb.Media{Ref: text}, Name: text, Caption: text},
		}}, Reply: &pb.Reply{Seq: seq}})
	}
	tags := regexp.MustCompile(`<!?/?([a-z0-9-]*)`)
	attributes := regexp.MustCompile(` on[a-z]+=["'a-z]`)
	known := strings.Fields("doctype html head meta title style body a h1 h2 p ul li b span section dl dt dd nav article header time i blockquote footer")
	path := regexp.MustCompile(`^(index|manifest|you/\d+|chats/\d+/\d+)\.(html|json)$`)
	for name, content := range s.exportFor("ann", "en") {
		if !path.MatchString(name) {
			t.Errorf("there is a file %q", name)
		}
		if strings.HasSuffix(name, ".json") {
			if !json.Valid([]byte(content)) {
				t.Errorf("%s is no JSON", name)
			}
			continue
		}
		for _, tag := range tags.FindAllStringSubmatch(content, -1) {
			if !slices.Contains(known, tag[1]) {
				t.Errorf("%s has the tag <%s>", name, tag[1])
			}
		}
		// Remove the text between tags, which may contain anything.
		unquoted := regexp.MustCompile(`>[^<]*<`).ReplaceAllString(content, "><")
		if found := attributes.FindString(unquoted); found != "" {
			t.Errorf("%s has the attribute%s", name, found)
		}
	}
}

func TestExport_IndexLinksEverySectionOnce(t *testing.T) {
	s := newTestServer(t)
	ab := do[*pb.OpenDirectResponse](s, "ann", "Directs.Open", &pb.OpenDirectRequest{UserId: "bob"}).ConversationId
	s.say("ann", ab, "hello")
	files := s.exportFor("ann", "en")
	index := files["index.html"]
	for _, found := range regexp.MustCompile(`<section id="(\w+)"><h2>([^<]+)`).FindAllStringSubmatch(files["you/1.html"], -1) {
		if n := strings.Count(index, "<b>"+found[2]+"</b>"); n != 1 || !strings.Contains(index, "#"+found[1]+`"`) {
			t.Errorf("the index has %s %d times, want once, and a link to %s", found[2], n, found[1])
		}
	}
	if n := strings.Count(files["you/1.html"], "<h2>Your chat list</h2>"); n < 2 {
		t.Errorf("%d sections share a title, want several", n)
	}
}

func TestExport_OmitsOthersProtectedMessages(t *testing.T) {
	s := newTestServer(t)
	ab := do[*pb.OpenDirectResponse](s, "ann", "Directs.Open", &pb.OpenDirectRequest{UserId: "bob"}).ConversationId
	do[*pb.AcceptDirectResponse](s, "bob", "Directs.Accept", &pb.AcceptDirectRequest{ConversationId: ab})
	secret := s.say("bob", ab, "the secret of bob")
	content := pb.TextContent("the answer of ann")
	do[*pb.SendResponse](s, "ann", "Messages.Send", &pb.SendRequest{ConversationId: ab, Content: content, Reply: &pb.Reply{Seq: secret}})
	has := func(words string) bool {
		for _, text := range s.exportFor("ann", "") {
			if strings.Contains(text, words) {
				return true
			}
		}
		return false
	}
	if !has("the secret of bob") || !has("the answer of ann") {
		t.Error("the copy has not all messages of a conversation that is not protected")
	}
	do[*pb.SetProtectedResponse](s, "bob", "Modes.SetProtected", &pb.SetProtectedRequest{ConversationId: ab, On: true})
	if has("the secret of bob") || !has("the answer of ann") {
		t.Error("the copy must have ann's own message, and not bob's")
	}
}

func TestExport_OmitsOthersPrivateData(t *testing.T) {
	s := newTestServer(t)
	for _, who := range []string{"vera", "xav"} {
		do[*pb.ConnectDeviceResponse](s, who, "Devices.Connect", &pb.ConnectDeviceRequest{})
	}
	do[*pb.SaveContactResponse](s, "vera", "Contacts.Save", &pb.SaveContactRequest{UserId: "xav", FirstName: "Nuisance"})
	do[*pb.SetPrivacyExceptionResponse](s, "vera", "Privacy.SetException", &pb.SetPrivacyExceptionRequest{
		Act:     pb.PrivacyAction_SEE_PRESENCE,
		UserIds: []string{"xav"},
		Rule:    pb.SetPrivacyExceptionRequest_REFUSED,
	})
	do[*pb.BlockResponse](s, "vera", "Privacy.Block", &pb.BlockRequest{UserId: "xav"})
	for who, want := range map[string]bool{"vera": true, "xav": false} {
		all := fmt.Sprint(s.exportFor(who, ""))
		for _, words := range []string{"Nuisance", "BlockedPerson", "PrivacyException"} {
			if got := strings.Contains(all, words); got != want {
				t.Errorf("the copy for %s has %s: %v, want %v", who, words, got, want)
			}
		}
	}
}

// A long conversation is split into pages that contain each message once and in order.
func TestExport_PaginatesMessages(t *testing.T) {
	s := newTestServer(t)
	do[*pb.ConnectDeviceResponse](s, "ann", "Devices.Connect", &pb.ConnectDeviceRequest{})
	team := do[*pb.CreateGroupResponse](s, "ann", "Groups.Create", &pb.CreateGroupRequest{Name: "team"}).ConversationId
	var want []uint64
	for i := range 1234 {
		seq := s.say("ann", team, fmt.Sprint("message ", i))
		if i%100 == 7 {
			do[*pb.DeleteResponse](s, "ann", "Messages.Delete", &pb.DeleteRequest{ConversationId: team, Seqs: []uint64{seq}})
			continue
		}
		want = append(want, seq)
	}
	do[*pb.ClearHistoryResponse](s, "ann", "Messages.ClearHistory", &pb.ClearHistoryRequest{ConversationId: team, Through: want[19]})
	want = want[20:]
	files := s.exportFor("ann", "zh")
	var got []uint64
	for page := 1; ; page++ {
		path := fmt.Sprintf("chats/%d/%d", team, page)
		var data struct{ Events []struct{ Seq uint64 } }
		if err := json.Unmarshal([]byte(files[path+".json"]), &data); err != nil {
			t.Fatalf("%s.json: %v", path, err)
		}
		for _, e := range data.Events {
			got = append(got, e.Seq)
			if !strings.Contains(files[path+".html"], fmt.Sprintf(`id="m%d"`, e.Seq)) {
				t.Errorf("%s.html has no message %d", path, e.Seq)
			}
		}
		next := fmt.Sprintf(`href="%d.html"`, page+1)
		if _, more := files[fmt.Sprintf("chats/%d/%d.html", team, page+1)]; more != strings.Contains(files[path+".html"], next) {
			t.Errorf("page %d leads to the next one: %v, which is wrong", page, !more)
		} else if !more {
			break
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the copy has the messages %d, want %d", got, want)
	}
}

// The manifest has the size and the checksum of each other file.
func TestExport_ManifestMatchesFiles(t *testing.T) {
	s := newTestServer(t)
	do[*pb.ConnectDeviceResponse](s, "ann", "Devices.Connect", &pb.ConnectDeviceRequest{})
	files := s.exportFor("ann", "ru")
	var manifest struct {
		Format int
		Files  []struct {
			Path, SHA256 string
			Bytes        int
		}
	}
	if err := json.Unmarshal([]byte(files["manifest.json"]), &manifest); err != nil {
		t.Fatal(err)
	}
	if manifest.Format != export.Format || len(manifest.Files) != len(files)-1 {
		t.Errorf("the manifest has the format %d and %d files, want %d and %d", manifest.Format, len(manifest.Files), export.Format, len(files)-1)
	}
	for _, f := range manifest.Files {
		if sum := sha256.Sum256([]byte(files[f.Path])); f.SHA256 != hex.EncodeToString(sum[:]) || f.Bytes != len(files[f.Path]) {
			t.Errorf("the manifest has a wrong entry for %s", f.Path)
		}
	}
}

// An export that is interrupted during the download must not be a readable archive, even in part.
func TestExport_InterruptedArchiveCannotBeOpened(t *testing.T) {
	s := newTestServer(t)
	do[*pb.ConnectDeviceResponse](s, "ann", "Devices.Connect", &pb.ConnectDeviceRequest{})
	team := do[*pb.CreateGroupResponse](s, "ann", "Groups.Create", &pb.CreateGroupRequest{Name: "team"}).ConversationId
	s.say("ann", team, "hello")
	stopped := errors.New("stopped")
	looks := 0
	for after := 0; ; after++ {
		var out bytes.Buffer
		looks = 0
		err := s.write("ann", "en", &out, func() error {
			looks++
			if looks > after {
				return stopped
			}
			return nil
		})
		if err == nil {
			break
		}
		if _, open := zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len())); !errors.Is(err, stopped) || open == nil {
			t.Errorf("stopped after %d pages: %v, and the file can be opened: %v", after, err, open == nil)
		}
	}
	if looks < 3 {
		t.Errorf("the copy needed only %d pages, so nothing was tested", looks)
	}
}

func TestExport_StopsOnErasure(t *testing.T) {
	s := newTestServer(t)
	do[*pb.ConnectDeviceResponse](s, "ann", "Devices.Connect", &pb.ConnectDeviceRequest{})
	s.say("ann", do[*pb.CreateGroupResponse](s, "ann", "Groups.Create", &pb.CreateGroupRequest{Name: "team"}).ConversationId, "hello")
	looks := 0
	err := s.write("ann", "en", io.Discard, func() error {
		looks++
		if looks == 2 {
			do[*pb.DeleteAccountResponse](s, "ann", "Accounts.Delete", &pb.DeleteAccountRequest{UserId: "ann"})
		}
		return nil
	})
	if err == nil {
		t.Error("the copy looks whole, although the person was erased while it was made")
	}
}

func TestExport_NamesPageAfterOwner(t *testing.T) {
	s := newTestServer(t)
	page := do[*pb.OpenPageResponse](s, "ann", "Pages.Open", &pb.OpenPageRequest{}).ConversationId
	name := "Ann"
	do[*pb.ChangeProfileResponse](s, "ann", "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &name})
	do[*pb.FollowResponse](s, "bob", "Pages.Follow", &pb.FollowRequest{UserId: "ann"})
	do[*pb.AcceptFollowerResponse](s, "ann", "Pages.Accept", &pb.AcceptFollowerRequest{UserId: "bob"})
	s.say("ann", page, "hello")
	if index := s.exportFor("bob", "en")["index.json"]; !strings.Contains(index, `"Ann"`) {
		t.Errorf("the index is %s, want a chat that is called Ann", index)
	}
}

func TestExport_IncludesDescriptionsAndJoinRequests(t *testing.T) {
	s := newTestServer(t)
	tribe := do[*pb.CreateTribeResponse](s, "ann", "Tribes.Create", &pb.CreateTribeRequest{
		Name:        "Harbour",
		Description: "ferries",
		Visibility:  pb.Conversation_LISTED,
	}).ConversationId
	do[*pb.CreateRoomResponse](s, "ann", "Rooms.Create", &pb.CreateRoomRequest{Name: "lobby"})
	for who, text := range map[string]string{"bob": "kayak", "cat": "canoe"} {
		do[*pb.AskToJoinResponse](s, who, "Groups.AskToJoin", &pb.AskToJoinRequest{ConversationId: tribe, Text: text})
	}
	for who, want := range map[string]string{"ann": "ferries lobby", "bob": "kayak"} {
		all := fmt.Sprint(s.exportFor(who, "en"))
		for _, word := range []string{"ferries", "lobby", "kayak", "canoe"} {
			if has := strings.Contains(all, word); has != strings.Contains(want, word) {
				t.Errorf("the copy of %s has %q: %v", who, word, has)
			}
		}
	}
}
