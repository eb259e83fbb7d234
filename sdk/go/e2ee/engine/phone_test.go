package engine

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
	pb "kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/internal/testserver"
	"kith.example/sdk/go/transport"
)

// A phone is a host that answers each output at once, over HTTP and from memory. It gets no live events.
type phone struct {
	t      testing.TB
	user   string
	server transport.HTTP
	key    []byte
	rows   map[string][]byte
	files  map[string][]byte

	engine    *Engine
	isPreview bool
	replies   map[uint64]*pb.Reply
	requests  uint64
	chats     map[uint64]*pb.ChatUpdate
	errors    []*pb.Failure
	sent      [][]byte // everything that has left the device
	writes    int
	ahead     time.Duration

	stepsLeft int // if positive, the engine is killed after this many steps
	isFull    bool
	tamper    func(method string, response []byte) []byte
	refusals  map[string]error // by method, instead of the server's answer
}

var errKilled = errors.New("the engine was killed")

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startServer returns a function that gives a user a phone that is ready.
func startServer(t testing.TB) func(user string) *phone {
	url, token := testserver.Start(t, "tenants.main.policy.requests_per_minute = 0")
	return func(user string) *phone {
		p := &phone{t: t, user: user, server: transport.HTTP{URL: url, Token: token(user)}, rows: map[string][]byte{}, files: map[string][]byte{}}
		p.key = bytes.Repeat([]byte{7}, 32)
		t.Cleanup(func() { p.engine.Close() })
		must(t, p.restart())
		p.sync()
		return p
	}
}

func (p *phone) restart() error {
	if p.engine != nil {
		p.engine.Close()
	}
	p.engine = New()
	p.stepsLeft = 0
	p.replies = map[uint64]*pb.Reply{}
	p.chats = map[uint64]*pb.ChatUpdate{}
	if err := p.feed(&pb.Input{Type: &pb.Input_Open{Open: &pb.Open{UserId: p.user, StoreKey: p.key, Preview: p.isPreview}}}); err != nil {
		return err
	}
	return errorOf(p.replies[0].Error)
}

func errorOf(failure *pb.Failure) error {
	if failure == nil {
		return nil
	}
	return &transport.Error{Code: failure.Code, Reason: failure.Reason, Message: failure.Reason + ": " + failure.Message}
}

func reasonOf(err error) string {
	if e, ok := errors.AsType[*transport.Error](err); ok {
		return e.Reason
	}
	return ""
}

// step reports whether the engine is still alive.
func (p *phone) step() bool {
	p.stepsLeft--
	return p.stepsLeft != 0
}

// feed exchanges an input, and then the answers to everything that it causes.
func (p *phone) feed(first *pb.Input) error {
	for inputs := []*pb.Input{first}; len(inputs) > 0; inputs = inputs[1:] {
		inputs[0].Now = time.Now().Add(p.ahead).UnixMilli()
		for _, out := range p.engine.Exchange(inputs[0]).Outputs {
			if !p.step() {
				return errKilled
			}
			answer, err := p.perform(out)
			if !p.step() {
				return errKilled
			}
			if out.Id == 0 {
				continue
			}
			answer.Id = out.Id
			if refused, ok := errors.AsType[*transport.Error](err); ok {
				answer.Error = &pb.Failure{Code: refused.Code, Reason: refused.Reason, Message: refused.Message}
			} else if err != nil {
				answer.Error = &pb.Failure{Code: "offline", Message: err.Error()}
			}
			inputs = append(inputs, &pb.Input{Type: &pb.Input_Answer{Answer: answer}})
		}
	}
	return nil
}

func (p *phone) perform(out *pb.Output) (answer *pb.Answer, err error) {
	answer = &pb.Answer{}
	switch out := out.Type.(type) {
	case *pb.Output_Call:
		p.sent = append(p.sent, out.Call.Body)
		if err := p.refusals[out.Call.Method]; err != nil {
			return answer, err
		}
		answer.Body, err = p.server.Post(p.t.Context(), out.Call.Method, "application/protobuf", out.Call.Body)
		if err == nil && p.tamper != nil {
			answer.Body = p.tamper(out.Call.Method, answer.Body)
		}
	case *pb.Output_Read:
		answer.Rows = p.read(out.Read.Prefix)
	case *pb.Output_Write:
		err = p.write(out.Write.Rows)
	case *pb.Output_File:
		answer = p.useFile(out.File)
	case *pb.Output_Transfer:
		err = p.transfer(out.Transfer)
	case *pb.Output_Reply:
		p.replies[out.Reply.Id] = out.Reply
	case *pb.Output_Chat:
		p.chats[out.Chat.Status.ConversationId] = out.Chat
	case *pb.Output_Error:
		p.errors = append(p.errors, out.Error)
	}
	return answer, err
}

func (p *phone) read(prefix string) (rows []*pb.Row) {
	for key, value := range p.rows {
		if strings.HasPrefix(key, prefix) {
			rows = append(rows, &pb.Row{Key: key, Value: value})
		}
	}
	return rows
}

func (p *phone) write(rows []*pb.Row) error {
	if p.isFull {
		return &transport.Error{Code: "storage", Message: "the disk is full"}
	}
	p.writes++
	for _, row := range rows {
		p.rows[row.Key] = row.Value
	}
	maps.DeleteFunc(p.rows, func(_ string, value []byte) bool { return len(value) == 0 })
	return nil
}

func (p *phone) useFile(op *pb.FileOperation) *pb.Answer {
	file := p.files[op.Name]
	switch op.Type {
	case pb.FileOperation_APPEND:
		p.files[op.Name] = slices.Concat(file, op.Data)
	case pb.FileOperation_DELETE:
		delete(p.files, op.Name)
	}
	rest := file[min(int(op.Offset), len(file)):]
	return &pb.Answer{Size: uint64(len(file)), Data: rest[:min(int(op.Size), len(rest))]}
}

func (p *phone) transfer(job *pb.Transfer) error {
	file := p.files[job.Name]
	if job.Upload {
		offset, err := p.server.UploadOffset(p.t.Context(), job.Path)
		if err != nil || offset == int64(len(file)) {
			return err
		}
		p.sent = append(p.sent, file)
		return p.server.AppendUpload(p.t.Context(), job.Path, offset, int64(len(file))-offset, bytes.NewReader(file[offset:]))
	}
	body, err := p.server.Download(p.t.Context(), job.Path, int64(len(file)))
	if err != nil {
		return err
	}
	rest, err := io.ReadAll(body)
	if len(file)+len(rest) > int(job.MaxBytes) {
		return errors.Join(&transport.Error{Code: "too_large"}, body.Close())
	}
	p.files[job.Name] = slices.Concat(file, rest)
	return errors.Join(err, body.Close())
}

// try makes a request as an SDK would. resp can be nil.
func (p *phone) try(method string, req, resp proto.Message) error {
	body, err := proto.Marshal(req)
	must(p.t, err)
	p.requests++
	request := &pb.Request{Id: p.requests, Method: method, Body: body}
	if about, ok := req.(interface{ GetConversationId() uint64 }); ok {
		request.ConversationIds = []uint64{about.GetConversationId()}
	}
	if err := p.feed(&pb.Input{Type: &pb.Input_Request{Request: request}}); err != nil {
		return err
	}
	reply := p.replies[request.Id]
	if reply == nil {
		p.t.Fatalf("%s has no reply", method)
	}
	if reply.Pass {
		p.sent = append(p.sent, body)
		reply.Body, err = p.server.Post(p.t.Context(), method, "application/protobuf", body)
	}
	if err = errors.Join(err, errorOf(reply.Error)); err != nil || resp == nil {
		return err
	}
	return proto.Unmarshal(reply.Body, resp)
}

// call repeats a request while the server is catching up with an earlier one.
func (p *phone) call(method string, req, resp proto.Message) {
	p.t.Helper()
	var err error
	eventually(p.t, method, func() bool {
		err = p.try(method, req, resp)
		return !slices.Contains([]string{"address_not_registered", "chat_not_synced", "roster_changed"}, reasonOf(err))
	})
	must(p.t, err)
}

func eventually(t testing.TB, what string, is func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !is(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out: %s", what)
		}
	}
}

// connect lets the engine do its background work, as after a reconnect.
func (p *phone) connect() error {
	if err := p.feed(&pb.Input{Type: &pb.Input_Connected{Connected: true}}); err != nil {
		return err
	}
	return p.feed(&pb.Input{Type: &pb.Input_Connected{}})
}

func (p *phone) sync() { must(p.t, p.connect()) }

func text(s string) *api.Content {
	return &api.Content{Type: &api.Content_Text{Text: &api.Text{Text: s}}}
}

func sendRequest(chat uint64, s string) *api.SendRequest {
	return &api.SendRequest{ConversationId: chat, RequestId: s, Content: text(s)}
}

// send uses the text as the request ID.
func (p *phone) send(chat uint64, s string) (seq uint64) {
	p.t.Helper()
	resp := &api.SendResponse{}
	p.call("Messages.Send", sendRequest(chat, s), resp)
	return resp.Seq
}

// sendFile returns the file's ref.
func (p *phone) sendFile(chat uint64, name string, content []byte) string {
	p.t.Helper()
	p.files["source"] = content
	defer delete(p.files, "source")
	uploaded := &pb.UploadResponse{}
	p.call("Engine.Upload", &pb.UploadRequest{ConversationId: chat, RequestId: name, Source: "source", Bytes: uint64(len(content))}, uploaded)
	file := &api.File{Name: name, Media: &api.Media{Ref: uploaded.Ref, Mime: uploaded.Mime, Bytes: uploaded.Bytes}}
	p.call("Messages.Send", &api.SendRequest{ConversationId: chat, RequestId: name, Content: &api.Content{Type: &api.Content_File{File: file}}}, nil)
	return uploaded.Ref
}

func (p *phone) readFile(ref string) (content []byte) {
	p.t.Helper()
	for {
		part := &pb.ReadFileResponse{}
		p.call("Engine.ReadFile", &pb.ReadFileRequest{Ref: ref, Offset: uint64(len(content))}, part)
		content = append(content, part.Data...)
		if len(content) == int(part.Bytes) {
			return content
		}
	}
}

// texts returns a chat's messages: the text, a file's name, or "?" for a placeholder.
func (p *phone) texts(chat uint64) (texts []string) {
	p.t.Helper()
	page := &api.HistoryResponse{}
	p.call("Messages.History", &api.HistoryRequest{ConversationId: chat, Limit: 200}, page)
	for _, event := range page.Events {
		sent := &api.MessageSent{}
		must(p.t, proto.Unmarshal(event.Body, sent))
		if sent.Content.GetEncrypted() != nil {
			texts = append(texts, "?")
		} else if !sent.Revoked {
			texts = append(texts, sent.Content.GetText().GetText()+sent.Content.GetFile().GetName())
		}
	}
	return texts
}

// await syncs until a chat has exactly these messages.
func (p *phone) await(chat uint64, want ...string) {
	p.t.Helper()
	var got []string
	defer func() {
		if p.t.Failed() {
			p.t.Logf("%s has %q, and the errors %v", p.user, got, p.errors)
		}
	}()
	eventually(p.t, p.user+" has "+strings.Join(want, ", "), func() bool {
		p.sync()
		if p.chats[chat] != nil {
			got = p.texts(chat)
		}
		return slices.Equal(got, want)
	})
}

// createGroup returns an encrypted group once it knows the devices of all its members.
func createGroup(owner *phone, others ...*phone) uint64 {
	owner.t.Helper()
	created := &api.CreateGroupResponse{}
	owner.call("Groups.Create", &api.CreateGroupRequest{RequestId: "group", Name: "Group", Encrypted: true, JoinRule: api.JoinRule_OPEN}, created)
	for _, p := range others {
		p.call("Groups.Join", &api.JoinRequest{ConversationId: created.ConversationId}, nil)
	}
	for _, p := range append(others, owner) {
		status := &api.KeyStatusResponse{}
		p.call("Keys.Status", &api.KeyStatusRequest{}, status)
		eventually(p.t, "the group knows the device", func() bool {
			roster := &api.RosterResponse{}
			p.call("Encryption.Roster", &api.RosterRequest{ConversationId: created.ConversationId, Address: status.Address}, roster)
			p.sync()
			return roster.Registered && p.chats[created.ConversationId] != nil
		})
	}
	return created.ConversationId
}

func startPair(t testing.TB) (ann, bob *phone, group uint64) {
	newPhone := startServer(t)
	ann = newPhone("ann")
	bob = newPhone("bob")
	return ann, bob, createGroup(ann, bob)
}

// wantHidden fails if a text has left the device, or is readable in its store.
func (p *phone) wantHidden(secret string) {
	p.t.Helper()
	for _, data := range slices.Concat(p.sent, slices.Collect(maps.Values(p.rows)), slices.Collect(maps.Values(p.files))) {
		if bytes.Contains(data, []byte(secret)) {
			p.t.Fatalf("%q is readable in %q", secret, data)
		}
	}
}
