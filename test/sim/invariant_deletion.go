package sim

import (
	"bytes"
	"encoding/binary"
	"maps"
	"regexp"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// This file checks what users expect of deletion. Unlike the oracle, it knows no feature's rules, and follows only
// rows, tells and callers:
//
//  1. What a user does removes nothing that another user wrote or uploaded, unless isConfirmed says that they asked for it.
//  2. What was deleted for everyone, or what nobody can read, leaves the store.

var (
	// contentPattern matches what the driver's users write or upload: a unique text or a file ref.
	contentPattern = regexp.MustCompile(markerPattern.String() + `|kith-[\w-]{16}`)
	// textPattern also matches the driver's names, captions and reasons, which are not unique.
	textPattern = regexp.MustCompile(markerPattern.String() + `|town square|news\nhere`)
)

// A deletionModel tracks the durable rows that hold users' content.
type deletionModel struct {
	authors map[string]uint64   // user numbers, by row key
	causes  map[tellID]cause    // of the tells that descend from a user's action
	erased  map[entity.Ref]bool // users
	deleted map[entity.Ref]bool // conversations that were deleted for everyone
}

type tellID struct {
	from   entity.Ref
	number uint64
}

// A cause is the action from which a Step descends. It is zero for a timer, since content may expire.
type cause struct {
	target    uint64 // the author of the message that the call named
	user      uint64
	what      string
	confirmed bool
}

func newDeletionModel() deletionModel {
	return deletionModel{authors: map[string]uint64{}, causes: map[tellID]cause{}, erased: map[entity.Ref]bool{}, deleted: map[entity.Ref]bool{}}
}

// isConfirmed reports whether a call explicitly asks to delete other users' content, as an owner or a moderator does in
// a dialog that says so. A new method is not exempt until it is listed here.
func isConfirmed(c *entity.Call) bool {
	switch req := c.Req.(type) {
	case *pb.DissolveRequest, *pb.ClearDirectRequest, *pb.DecideCaseRequest:
		return true
	case *pb.RemoveRequest:
		return req.DeleteMessages
	case *pb.RemoveTribeGroupRequest:
		return req.Dissolve
	case interface{ GetWithReplies() bool }:
		return req.GetWithReplies()
	}
	return false
}

// observeDeletion returns a function that checks rule 1 and updates the model once the Step is durable. The current
// rows must not include the Step's writes yet.
func (c *checker) observeDeletion(ref entity.Ref, j *host.Job, out *entity.Outcome) func() {
	m := &c.deletions
	lost := c.lostContent(out.Writes)
	added := c.addedContent(ref, j, out)
	why := m.causeOf(ref, j, out)
	missed := slices.DeleteFunc(slices.Clone(lost), func(key string) bool { return !c.isReadable(c.current, key, why.user) })
	if j.Call() != nil {
		why.target = c.revokedAuthor(ref, out)
	}
	for _, tell := range out.Tells {
		m.causes[tellID{tell.From, tell.Number}] = why
	}
	isCall := j.Call() != nil
	events := out.Events
	return func() {
		// A call may delete another user's content that it names, but not together with the caller's own.
		isTargeted := isCall && !slices.ContainsFunc(lost, func(key string) bool { return m.authors[key] == why.user })
		for _, key := range missed {
			author, tracked := m.authors[key]
			if tracked && why.user != 0 && author != why.user && author != why.target && !why.confirmed && !isTargeted && !m.isErased(ref.Tenant, author) {
				c.w.fail("%s: %s removed row %x, which another user wrote", ref, why.what, key)
			}
		}
		for _, key := range lost {
			delete(m.authors, key)
		}
		maps.Copy(m.authors, added)
		for _, e := range events {
			if _, ok := e.Body.(*pb.AccountErased); ok {
				m.erased[ref] = true
			}
			if e.LastFor == entity.Everybody && why.confirmed {
				m.deleted[ref] = true
			}
		}
	}
}

// revokedAuthor returns the author of the message that a Step revokes, or 0.
func (c *checker) revokedAuthor(ref entity.Ref, out *entity.Outcome) (author uint64) {
	for _, e := range out.Events {
		if revoked, ok := e.Body.(*pb.MessageRevoked); ok {
			c.w.reg.Browse(c.current, ref, c.w.core.Policy(ref.Tenant), func(v *entity.View) {
				if message := v.Event(revoked.Seq); message != nil && message.By != "" {
					author = v.Person(message.By).Number
				}
			})
			break
		}
	}
	return author
}

func (m *deletionModel) causeOf(ref entity.Ref, j *host.Job, out *entity.Outcome) cause {
	for _, e := range out.Events {
		if _, ok := e.Body.(*pb.AccountErased); ok {
			return cause{user: ref.ID, what: "an erasure"}
		}
	}
	switch call := j.Call(); {
	case call != nil:
		return cause{user: call.Caller.Number, what: call.Method.Name + " by " + call.Caller.User, confirmed: isConfirmed(call)}
	case j.IsTell():
		return m.causes[tellID{j.Tell().From, j.Tell().Number}]
	}
	return cause{}
}

func (m *deletionModel) isErased(t entity.Tenant, user uint64) bool {
	return m.erased[entity.Ref{Tenant: t, Kind: pb.Kind_USER, ID: user}]
}

// lostContent returns the keys of the rows that hold content before the writes, but not after them.
func (c *checker) lostContent(writes []entity.Write) (keys []string) {
	after := map[string][]byte{}
	for _, w := range writes {
		if w.End == nil {
			after[string(w.Key)] = w.Val
			continue
		}
		for _, key := range c.current.between(w.Key, w.End) {
			after[key] = nil
		}
	}
	for key, val := range after {
		if key[kindAt] == byte(pb.Kind_CONVERSATION) && contentPattern.Match(c.current.rows[key]) && !contentPattern.Match(val) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// addedContent returns the author of each new row in which a user has put content of their own. Such a row is either
// a message, or belongs to a message and is erased with its user.
func (c *checker) addedContent(ref entity.Ref, j *host.Job, out *entity.Outcome) map[string]uint64 {
	call := successfulCall(ref, j, out)
	if call == nil || call.Caller.User == "" {
		return nil
	}
	added := map[string]uint64{}
	for _, w := range out.Writes {
		if c.current.rows[string(w.Key)] != nil || !contentPattern.Match(w.Val) {
			continue
		}
		isOwnMessage := func(e *entity.Event) bool {
			sent, ok := e.Body.(*pb.MessageSent)
			return ok && e.Seq == seqOf(w.Key) && sent.Forwarded == nil && sent.Generated == nil && sent.Imported == nil
		}
		switch name, _ := c.w.reg.TableOf(w.Key); {
		case name == "Log" && slices.ContainsFunc(out.Events, isOwnMessage), isErasedWithUser(name):
			added[string(w.Key)] = call.Caller.Number
		}
	}
	return added
}

func isErasedWithUser(table string) bool {
	row, err := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName("kith.v1." + table))
	if err != nil {
		return false
	}
	declared := proto.GetExtension(row.Descriptor().Options(), pb.E_Table).(*pb.Table)
	return declared.GetRetention() == pb.Table_WITH_MESSAGE && declared.GetErase() == pb.Erase_DELETE
}

func seqOf(logKey []byte) uint64 { return binary.BigEndian.Uint64(logKey[len(logKey)-8:]) }

// isReadable reports whether any user can read the content of a row, or could after joining its conversation. It ignores
// the user with the number except.
func (c *checker) isReadable(rows *Model, key string, except uint64) bool {
	if table, _ := c.w.reg.TableOf([]byte(key)); table != "Log" {
		return true
	}
	return c.isMessageReadable(rows, entity.RefOfKey([]byte(key)), seqOf([]byte(key)), except)
}

// isMessageReadable is isReadable for a message. A reply is unreadable once its root has expired.
func (c *checker) isMessageReadable(rows *Model, ref entity.Ref, seq, except uint64) (readable bool) {
	info := infoOf(rows, ref)
	if info.Type == pb.Conversation_THREAD {
		return c.isMessageReadable(rows, entity.Conversation(ref.Tenant, info.ParentId), info.Post, except)
	}
	isPersonal := info.Type == pb.Conversation_DIRECT || info.Type == pb.Conversation_SAVED
	isJoinable := !isPersonal && info.Members > 0 && info.DissolvedAt == 0
	c.w.reg.Browse(rows, ref, c.w.core.Policy(ref.Tenant), func(v *entity.View) {
		mayRead := func(user string) bool {
			return v.Person(user).Number != except && v.ReadScope(v.Person(user)).Allows(seq)
		}
		readable = v.Event(seq) != nil && (isJoinable || slices.ContainsFunc(userIDs, mayRead))
	})
	return readable
}

func infoOf(rows *Model, ref entity.Ref) *pb.Conversation {
	info := &pb.Conversation{}
	for _, key := range rows.keys {
		if len(key) == tableAt+1 && key[tableAt] == infoTableNumber && entity.RefOfKey([]byte(key)) == ref {
			_ = info.UnmarshalVT(rows.rows[key]) // Another check reports invalid rows.
		}
	}
	return info
}

var infoTableNumber = byte(proto.GetExtension((&pb.Conversation{}).ProtoReflect().Descriptor().Options(), pb.E_Table).(*pb.Table).Number)

// findUnreadableContent checks rule 2. No tell or timer may be due.
func (d *driver) findUnreadableContent() {
	c := d.w.check
	m := &c.deletions
	for _, key := range c.durable.keys {
		if key[kindAt] != byte(pb.Kind_CONVERSATION) {
			continue
		}
		ref := entity.RefOfKey([]byte(key))
		author, tracked := m.authors[key]
		if !tracked && !textPattern.Match(c.durable.rows[key]) {
			continue
		}
		info := infoOf(c.durable, ref)
		table, _ := d.w.reg.TableOf([]byte(key))
		switch {
		case m.deleted[ref] || info.Type == pb.Conversation_THREAD && m.deleted[entity.Conversation(ref.Tenant, info.ParentId)]:
			d.w.fail("%s was deleted for everyone, but its table %s still has %q", ref, table, c.durable.rows[key])
		case !tracked || m.isErased(ref.Tenant, author) || info.Type == pb.Conversation_THREAD: // Authors can export their replies.
		case info.Type == pb.Conversation_DIRECT && info.Erased == 0 && (info.Members < 2 || info.LatestFrom > 1):
			// Erasing a message that the peer never received would reveal the peer's block.
		case !c.isReadable(c.durable, key, 0):
			d.w.fail("%s: nobody can read %q, but it is still stored", ref, bytes.TrimSpace(contentPattern.Find(c.durable.rows[key])))
		}
	}
}

// planAbandonment plans calls in which all members of a group or channel leave it, and most delete what they had.
func (d *driver) planAbandonment() {
	if !d.choose(slices.DeleteFunc(d.targetsFor("Groups."), func(t *conversationModel) bool { return t.hasPosts() })) {
		return
	}
	id := d.conv.ref.ID
	for _, user := range d.shuffledUsers() {
		calls := []proto.Message{&pb.LeaveRequest{ConversationId: id}, &pb.ClearHistoryRequest{ConversationId: id, Through: uint64(d.w.rng.IntN(4)/3) * 5}}
		if d.oneIn(2) {
			slices.Reverse(calls)
		}
		for _, req := range calls {
			d.planOneOf(user, req)
		}
	}
}
