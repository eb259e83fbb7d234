package sim

import (
	"slices"
	"time"

	"github.com/cockroachdb/datadriven"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A messageID is an event's place in a conversation's log.
type messageID struct{ conversation, seq uint64 }

// A threadMover runs a script with its group messages in threads, and redirects the calls that name those messages.
//
// A message gets a new thread, whose root the tenant sends, unless the group is unchanged since the last root. So a member
// can read the root exactly if they could have read the message. A message stays in the group if it is the root of one of
// the script's own threads, if it quotes a message in the group, or if the group cannot have threads.
type threadMover struct {
	s          *Server
	directives []datadriven.TestData
	first      []*observation     // of the first run
	roots      map[messageID]bool // of the script's own threads, in the first run

	places  map[messageID]messageID // where each event is now, by its chat and its seq in the first run
	chats   map[uint64]uint64       // the group of each thread that the mover opened
	threads map[uint64][]uint64     // the inverse of chats, oldest first
	current map[uint64]uint64       // the thread for each group's next message
	texts   map[messageID]string    // of the messages and edits in threads
	leavers map[uint64][]string     // the users who have left each group
}

func newThreadMover(reg *entity.Registry, directives []datadriven.TestData, first []*observation, roots map[messageID]bool) *threadMover {
	return &threadMover{
		s: NewServer(reg), directives: directives, first: first, roots: roots,
		places: map[messageID]messageID{}, chats: map[uint64]uint64{}, threads: map[uint64][]uint64{}, current: map[uint64]uint64{},
		texts: map[messageID]string{}, leavers: map[uint64][]string{},
	}
}

// perform runs the call of the directive at index i.
func (tm *threadMover) perform(i int, o *observation, m *entity.Method, req proto.Message) error {
	caller := tm.s.caller(tm.directives[i].Cmd)
	o.chat = numberField(req.ProtoReflect(), "conversation_id")
	switch req := req.(type) {
	case *pb.SendRequest:
		tm.redirectSend(i, o, req)
	case *pb.ForwardRequest:
		tm.redirect(o, req.ProtoReflect())
		req.ToConversationId = tm.destination(i, req.ToConversationId)
	default:
		tm.redirect(o, req.ProtoReflect())
	}
	if len(tm.threads[o.chat]) > 0 && !caller.IsTenant() {
		group, _ := tm.helper(caller, &pb.GetGroupRequest{ConversationId: o.chat}).(*pb.GetGroupResponse)
		o.isOutsider = group.GetRole() == pb.Role_ROLE_UNSPECIFIED || slices.Contains(tm.leavers[o.chat], caller.User)
	}
	out, err := tm.s.perform(&tm.directives[i], m, req)
	o.refusal = out.Err
	o.addReply(out.Reply)
	if out.Err == nil {
		tm.readThreads(o, caller, req)
	}
	return err
}

func (tm *threadMover) redirectSend(i int, o *observation, req *pb.SendRequest) {
	chat := req.ConversationId
	req.ConversationId = 0 // The send has no seq of its own to redirect.
	tm.redirect(o, req.ProtoReflect())
	req.ConversationId = chat
	if req.Reply.GetSeq() == 0 {
		req.ConversationId = tm.destination(i, chat)
	} else if quoted, ok := tm.places[messageID{chat, req.Reply.Seq}]; ok {
		req.ConversationId = quoted.conversation
		req.Reply.Seq = quoted.seq
	}
}

// destination returns the conversation for the new messages that the directive at index i sends to chat.
func (tm *threadMover) destination(i int, chat uint64) uint64 {
	if slices.ContainsFunc(tm.first[i].events, func(e *entity.Event) bool { return tm.roots[messageID{e.Ref.ID, e.Seq}] }) {
		return chat
	}
	if thread := tm.current[chat]; thread != 0 {
		return thread
	}
	app := tm.s.caller("app/key")
	group, _ := tm.helper(app, &pb.GetGroupRequest{ConversationId: chat}).(*pb.GetGroupResponse)
	if group.GetType() != pb.Conversation_GROUP || group.Encrypted || group.OwnerId == "" {
		return chat
	}
	root, _ := tm.helper(app, &pb.SendRequest{ConversationId: chat, Content: pb.TextContent("·")}).(*pb.SendResponse)
	opened, _ := tm.helper(tm.s.caller(group.OwnerId), &pb.OpenThreadRequest{ConversationId: chat, Seq: root.GetSeq()}).(*pb.OpenThreadResponse)
	if opened == nil {
		return chat
	}
	tm.chats[opened.ConversationId] = chat
	tm.threads[chat] = append(tm.threads[chat], opened.ConversationId)
	tm.current[chat] = opened.ConversationId
	return opened.ConversationId
}

// redirect changes every reference to a message in m, at any depth, to the message's present place.
func (tm *threadMover) redirect(o *observation, m protoreflect.Message) {
	chat := numberField(m, "conversation_id")
	var targets []uint64
	moved := func(seq protoreflect.Value) protoreflect.Value {
		place, ok := tm.places[messageID{chat, seq.Uint()}]
		if !ok {
			return seq
		}
		o.chat = chat
		o.subjects = append(o.subjects, tm.texts[place])
		targets = append(targets, place.conversation)
		return protoreflect.ValueOfUint64(place.seq)
	}
	m.Range(func(fd protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case fd.IsMap():
		case fd.Message() != nil && fd.IsList():
			for i := range v.List().Len() {
				tm.redirect(o, v.List().Get(i).Message())
			}
		case fd.Message() != nil:
			tm.redirect(o, v.Message())
		case fd.Name() == "seqs":
			for i := range v.List().Len() {
				v.List().Set(i, moved(v.List().Get(i)))
			}
		case fd.Name() == "seq" || fd.Name() == "question" && fd.Kind() == protoreflect.Uint64Kind:
			m.Set(fd, moved(v))
		}
		return true
	})
	if len(targets) > 0 {
		m.Set(m.Descriptor().Fields().ByName("conversation_id"), protoreflect.ValueOfUint64(targets[0]))
		o.isIncomparable = o.isIncomparable || len(slices.Compact(targets)) > 1
	}
}

// readThreads repeats a query for one conversation's log in each of its threads, as a client would.
func (tm *threadMover) readThreads(o *observation, caller entity.Caller, req proto.Message) {
	chat := numberField(req.ProtoReflect(), "conversation_id")
	var whole proto.Message
	switch req := req.(type) {
	case *pb.ReadPassagesRequest:
		if len(req.Seqs) == 0 && !req.Comments && len(tm.threads[chat]) > 0 {
			req.Comments = true
			o.addReply(tm.helper(caller, req))
		}
		return
	case *pb.HistoryRequest:
		whole = &pb.HistoryRequest{ConversationId: chat}
	case *pb.ExportMessagesRequest:
		whole = &pb.ExportMessagesRequest{ConversationId: chat}
	default:
		return
	}
	o.isIncomparable = len(tm.threads[chat]) > 0 && !proto.Equal(req, whole) // A page's bounds differ in each thread.
	for _, thread := range tm.threads[chat] {
		m := whole.ProtoReflect()
		m.Set(m.Descriptor().Fields().ByName("conversation_id"), protoreflect.ValueOfUint64(thread))
		o.addReply(tm.helper(caller, whole))
	}
}

// pairEvents records where the events of the directive at index i are now.
func (tm *threadMover) pairEvents(i int, o *observation) {
	isLogged := func(e *entity.Event) bool {
		return e.Ref.Kind == pb.Kind_CONVERSATION && e.Type.Class != pb.Class_SIGNAL
	}
	rest := slices.DeleteFunc(slices.Clone(o.events), func(e *entity.Event) bool { return !isLogged(e) })
	for _, e := range rest {
		delete(tm.current, e.Ref.ID)
		tm.record(e)
	}
	if o.method == "" {
		clear(tm.current) // The time or the policy may have changed.
	}
	for _, old := range tm.first[i].events {
		at := slices.IndexFunc(rest, func(e *entity.Event) bool { return e.Type == old.Type })
		if at < 0 || !isLogged(old) {
			continue
		}
		e := rest[at]
		rest = slices.Delete(rest, at, at+1)
		chat, isMoved := tm.chats[e.Ref.ID]
		if !isMoved {
			chat = e.Ref.ID
		}
		tm.places[messageID{chat, old.Seq}] = messageID{e.Ref.ID, e.Seq}
	}
}

func (tm *threadMover) record(e *entity.Event) {
	var sent *pb.MessageSent
	switch body := e.Body.(type) {
	case *pb.MessageSent:
		sent = body
	case *pb.MessageEdited:
		sent = body.Message
	case *pb.MemberLeft:
		tm.leavers[e.Ref.ID] = append(tm.leavers[e.Ref.ID], body.UserId)
	case *pb.MemberRemoved:
		tm.leavers[e.Ref.ID] = append(tm.leavers[e.Ref.ID], body.UserId)
	}
	if text := textOf(sent.GetContent()); text != "" && tm.chats[e.Ref.ID] != 0 {
		tm.texts[messageID{e.Ref.ID, e.Seq}] = text
	}
}

// helper makes a call that the script does not contain, and returns its reply or nil. The call takes no time, and is
// subject to neither the script's observation nor its held tells. A command also ignores the script's policy.
func (tm *threadMover) helper(caller entity.Caller, req proto.Message) proto.Message {
	s := tm.s
	call, refused := s.reg.NewInternalCall(caller, req)
	if refused != nil {
		return nil
	}
	defer func(now time.Time, p *policy.Policy, held []*entity.Tell, onEvent func(*entity.Event)) {
		s.now = now
		s.policy = p
		s.tells = held
		s.OnEvent = onEvent
	}(s.now, s.policy, s.tells, s.OnEvent)
	s.tells = nil
	s.OnEvent = nil
	if !call.Method.ReadOnly() {
		dev, _ := policy.Profile("dev") // NewServer has checked that it exists.
		s.policy = &dev
	}
	out, err := s.Call(call)
	if err != nil || out.Err != nil {
		return nil
	}
	return out.Reply
}

// numberField returns the value of a uint64 field, or 0 if m has no such field.
func numberField(m protoreflect.Message, name protoreflect.Name) uint64 {
	if fd := m.Descriptor().Fields().ByName(name); fd != nil && fd.Kind() == protoreflect.Uint64Kind && !fd.IsList() {
		return m.Get(fd).Uint()
	}
	return 0
}
