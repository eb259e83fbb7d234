package entity

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/pb"
)

// errMessageLost is returned for a command on a message that existed only before a restore.
var errMessageLost = DefineError(NotFound, "message_lost",
	"the message was lost when the server was restored from a backup")

// epochRequest is the request of a command that names messages by seq.
type epochRequest interface{ GetEpoch() string }

// HasUncheckedSeqs reports whether a call names messages without an epoch, so that it applies to any message with such a seq.
func HasUncheckedSeqs(c *Call) bool {
	return c.Method.epochs != nil && c.Req.(epochRequest).GetEpoch() == ""
}

// epochRules holds the fields with which a command names messages.
type epochRules struct {
	epoch     protoreflect.FieldDescriptor
	fields    []seqField
	elsewhere bool // some seqs may belong to an entity other than the target
}

// A seqField is a request field with the (if_lost) option.
type seqField struct {
	protoreflect.FieldDescriptor
	ifLost   pb.SeqField_IfLost
	inTarget bool // the seq belongs to the entity that runs the command
}

// newEpochRules returns nil if the request has no epoch. One that names no seq can still have an epoch, because it may
// be addressed to a thread.
func newEpochRules(m *Method, in protoreflect.MessageDescriptor) (*epochRules, error) {
	rules := &epochRules{epoch: in.Fields().ByName("epoch")}
	onConversation := m.On == pb.Kind_CONVERSATION
	for i := range in.Fields().Len() {
		f := seqField{FieldDescriptor: in.Fields().Get(i)}
		f.ifLost = proto.GetExtension(f.Options(), pb.E_IfLost).(pb.SeqField_IfLost)
		if f.ifLost == pb.SeqField_IF_LOST_UNSPECIFIED {
			continue
		}
		seq := f.FieldDescriptor
		owner := in.Fields().ByName("conversation_id")
		if f.Message() != nil {
			seq = f.Message().Fields().ByName("seq")
			if nested := f.Message().Fields().ByName("conversation_id"); nested != nil {
				owner = nested
			}
		}
		lowers := f.ifLost == pb.SeqField_LOWER
		if !isUint64(seq) || !isUint64(owner) || lowers && (f.IsList() || f.Message() != nil) {
			return nil, fmt.Errorf("%s: %s has the if_lost option, so it must name a seq of a conversation_id", m.Name, f.Name())
		}
		f.inTarget = onConversation && (lowers || owner == m.to && m.post == nil)
		rules.elsewhere = rules.elsewhere || !f.inTarget
		rules.fields = append(rules.fields, f)
	}
	hasEpoch := rules.epoch != nil && rules.epoch.Kind() == protoreflect.StringKind && !rules.epoch.IsList()
	switch {
	case len(rules.fields) > 0 && (!hasEpoch || m.readOnly):
		return nil, fmt.Errorf("%s: the if_lost option requires a command with a string field named epoch", m.Name)
	case !hasEpoch || m.readOnly || len(rules.fields) == 0 && in.ParentFile().Package() != "kith.v1":
		return nil, nil // A custom feature may use the name for something else.
	}
	return rules, nil
}

func isUint64(f protoreflect.FieldDescriptor) bool {
	return f != nil && f.Kind() == protoreflect.Uint64Kind
}

// withoutEpoch removes the epoch from an encoded request in place, so that a retry may add or change it.
func (rules *epochRules) withoutEpoch(b []byte) []byte {
	for at := 0; at < len(b); {
		number, _, n := protowire.ConsumeField(b[at:])
		if n < 0 {
			break
		}
		if number == rules.epoch.Number() {
			return append(b[:at], b[at+n:]...)
		}
		at += n
	}
	return b
}

// apply returns the request to run in place of req, whose seqs may have been reused since its epoch.
func (rules *epochRules) apply(tx *Tx, req proto.Message) (proto.Message, *Error) {
	clientEpoch := req.(epochRequest).GetEpoch()
	if clientEpoch == "" {
		return req, nil
	}
	shared, err := tx.sharedRevision(clientEpoch)
	if err != nil || shared == allShared && (!rules.elsewhere || tx.reg.stores == nil) {
		return req, err
	}
	check := epochCheck{tx: tx, epoch: clientEpoch, req: proto.Clone(req).ProtoReflect(), ownHead: tx.sharedHead(shared)}
	if root := tx.reg.kinds[tx.ref.Kind].Root; root != nil && check.ownHead == 0 {
		if parent, seq := root(tx); seq != 0 && seq > check.headOf(parent) {
			return nil, errMessageLost
		}
	}
	for _, f := range rules.fields {
		if check.req.Has(f.FieldDescriptor) && !check.repair(f) {
			return nil, errMessageLost
		}
	}
	return check.req.Interface(), nil
}

// An epochCheck compares the seqs of one request with the logs that they belong to.
type epochCheck struct {
	tx      *Tx
	epoch   string
	req     protoreflect.Message // a copy, because a Step may run again
	ownHead uint64               // the shared head of the entity that runs the command
}

// repair removes the lost seqs from a field, and reports whether the command can still run.
func (c *epochCheck) repair(f seqField) bool {
	value := c.req.Get(f.FieldDescriptor)
	if f.IsList() {
		kept := c.req.NewField(f.FieldDescriptor)
		items := listValues(value.List())
		heads := c.heads(f, items)
		for i, item := range items {
			if seqOf(f, item) <= heads[i] {
				kept.List().Append(item)
			}
		}
		complete := kept.List().Len() == value.List().Len()
		c.req.Set(f.FieldDescriptor, kept)
		return complete || f.ifLost == pb.SeqField_OMIT && kept.List().Len() > 0
	}
	head := c.heads(f, []protoreflect.Value{value})[0]
	switch {
	case seqOf(f, value) <= head:
	case f.ifLost == pb.SeqField_OMIT:
		c.req.Clear(f.FieldDescriptor)
	case f.ifLost == pb.SeqField_LOWER:
		// Zero can mean the whole log. Seq 1 is safe, because it creates the conversation and is never a message.
		c.req.Set(f.FieldDescriptor, protoreflect.ValueOfUint64(max(1, head)))
	default:
		return false
	}
	return true
}

// maxCheckedLogs limits the conversations that one field can make a command ask.
const maxCheckedLogs = 50

// heads returns the shared head of the log to which each value of a field belongs.
func (c *epochCheck) heads(f seqField, values []protoreflect.Value) []uint64 {
	owners := make([]uint64, len(values))
	byOwner := map[uint64]uint64{}
	var distinct []uint64
	for i, value := range values {
		owners[i] = c.ownerOf(f, value)
		if _, ok := byOwner[owners[i]]; !ok && len(distinct) < maxCheckedLogs {
			byOwner[owners[i]] = 0
			distinct = append(distinct, owners[i])
		}
	}
	for i, head := range Each(c.tx, distinct, c.headOf) {
		byOwner[distinct[i]] = head
	}
	heads := make([]uint64, len(values))
	for i, owner := range owners {
		heads[i] = byOwner[owner]
	}
	return heads
}

// ownerOf returns the ID of the conversation to which a field's value belongs.
func (c *epochCheck) ownerOf(f seqField, value protoreflect.Value) uint64 {
	holder := c.req
	switch {
	case f.inTarget:
		return c.tx.ref.ID
	case f.Message() != nil && f.Message().Fields().ByName("conversation_id") != nil:
		holder = value.Message()
	}
	return holder.Get(holder.Descriptor().Fields().ByName("conversation_id")).Uint()
}

// headOf returns the shared head of a conversation. An invalid ID is left for the handler to reject.
func (c *epochCheck) headOf(conversation uint64) uint64 {
	switch {
	case c.tx.ref.Kind == pb.Kind_CONVERSATION && conversation == c.tx.ref.ID:
		return c.ownHead
	case conversation == 0 || conversation >= 1<<NumberBits:
		return allShared
	}
	return AskOptional[*pb.SharedHeadResponse](c.tx, &pb.SharedHeadRequest{ConversationId: conversation, Epoch: c.epoch}).GetSeq()
}

func seqOf(f seqField, value protoreflect.Value) uint64 {
	if f.Message() == nil {
		return value.Uint()
	}
	return value.Message().Get(f.Message().Fields().ByName("seq")).Uint()
}

func listValues(list protoreflect.List) []protoreflect.Value {
	values := make([]protoreflect.Value, list.Len())
	for i := range values {
		values[i] = list.Get(i)
	}
	return values
}

// SharedHead returns the last seq up to which v's log is the same as in a client's epoch. It returns the largest
// uint64 if nothing was lost, or if the caller may not know the log's length.
func (v *View) SharedHead(clientEpoch string) (uint64, error) {
	shared, err := v.sharedRevision(clientEpoch)
	if err != nil {
		return 0, err
	}
	return v.sharedHead(shared), nil
}

// sharedHead binary searches the log for the last event up to a revision. An edit keeps its event's revision, so
// revisions never decrease. The log may have gaps.
func (v *View) sharedHead(revision uint64) uint64 {
	knownHead := v.reg.kinds[v.ref.Kind].KnownHead
	if revision == allShared || knownHead == nil {
		return allShared
	}
	known := knownHead(v)
	if known == 0 {
		return allShared // A different error would reveal that the log exists, and its length.
	}
	shared := uint64(0)
	for last := known; shared < last; {
		middle := last - (last-shared)/2
		found := uint64(0)
		v.eventRows(middle, last, false, func(row eventRow) bool {
			if r := row.revision(); r != 0 && r <= revision { // It is 0 until the event is committed.
				found = row.seq
			}
			return false
		})
		if found == 0 {
			last = middle - 1
		} else {
			shared = found
		}
	}
	return shared
}
