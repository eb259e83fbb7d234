package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Format returns the externally visible parts of an Outcome as stable text.
func Format(out entity.Outcome) string {
	var p printer
	p.outcome(out)
	return p.String()
}

// printer formats outcomes. The zero value prints raw IDs; scripts register names for them.
type printer struct {
	strings.Builder
	brief         bool // omit asks and tells
	indent        string
	conversations map[uint64]string // names of conversations, by number
	users         map[uint64]string
	tokens        map[string]string // names of opaque tokens
	start         time.Time         // if set, times are printed relative to start
}

// maxPrinted is the length in bytes above which strings are truncated.
const maxPrinted = 60

func (p *printer) line(format string, args ...any) {
	p.WriteString(strings.TrimRight(p.indent+fmt.Sprintf(format, args...), " ") + "\n")
}

func (p *printer) outcome(out entity.Outcome) {
	p.asks(out.Asks)
	switch {
	case out.Panic != "":
		p.line("panic %s", out.Panic)
	case out.Duplicate:
		p.line("processed before")
	case out.Err != nil:
		p.line("refused %s %s: %s", out.Err.Code, out.Err.Reason, out.Err.Msg)
	default:
		p.reply(out)
	}
	for _, e := range out.Events {
		p.line("event %s/%d %s%s%s%s", p.ref(e.Ref), e.Seq, e.Type.Name, p.by(e.By), p.fields(e.Body), p.recipients(e))
	}
	for _, e := range out.Signals {
		p.line("signal %s %s%s%s%s", p.ref(e.Ref), e.Type.Name, p.by(e.By), p.fields(e.Body), p.recipients(e))
	}
	for _, t := range out.Tells {
		p.tell(t)
	}
}

// asks prints the queries that a Step is waiting for.
func (p *printer) asks(questions []*entity.PendingAsk) {
	if p.brief {
		return
	}
	for _, q := range questions {
		to := "outside"
		if !q.To.IsExternal() {
			to = p.ref(q.To)
		}
		p.line("ask %s %s%s", to, q.Method.Name, p.fields(q.Req))
	}
}

// tellOutcome prints the outcome of a tell or a timer, indented.
func (p *printer) tellOutcome(out entity.Outcome) {
	if out.Reply != nil && proto.Size(out.Reply) == 0 {
		out.Reply = nil
	}
	out.Tells = nil // Tells are printed when they are delivered.
	p.indent = "  "
	p.outcome(out)
	p.indent = ""
}

// tell prints a tell. Scripts omit directory updates, which follow the creation of every user and group.
func (p *printer) tell(t *entity.Tell) {
	if _, isUpdate := t.Call.Req.(*pb.UpdateBucketRequest); p.brief || isUpdate && p.users != nil || p.omits(t.Method()) {
		return
	}
	p.line("tell %s %s%s", p.ref(t.Call.To), t.Call.Method.Name, p.fields(t.Call.Req))
}

// omits reports whether a method maintains the name index in a script. That follows every change of a profile.
func (p *printer) omits(method string) bool {
	return p.users != nil && strings.HasPrefix(method, "NameIndex.")
}

// reply prints a reply, with each item of its lists on its own line.
func (p *printer) reply(out entity.Outcome) {
	if out.Reply == nil {
		return
	}
	first := "ok"
	if out.Repeat {
		first = "ok again"
	}
	var items []string
	r := out.Reply.ProtoReflect()
	for i := range r.Descriptor().Fields().Len() {
		fd := r.Descriptor().Fields().Get(i)
		switch {
		case !r.Has(fd), isEpoch(fd):
		case fd.IsList() && fd.Message() != nil:
			for j := range r.Get(fd).List().Len() {
				items = append(items, p.item(fd, r.Get(fd).List().Get(j).Message().Interface()))
			}
		default:
			first += p.value(fd, r.Get(fd))
		}
	}
	p.line("%s", first)
	for _, item := range items {
		p.line("  %s", item)
	}
}

// item prints one item of a list in a reply. An event is printed with its name and body.
func (p *printer) item(fd protoreflect.FieldDescriptor, m proto.Message) string {
	e, ok := m.(*pb.Event)
	if !ok {
		return string(fd.Name()) + p.fields(m)
	}
	name, body := decodeEvent(e)
	return strconv.FormatUint(e.Seq, 10) + " " + name + p.by(e.By) + p.at("at", e.At) + p.fields(body)
}

// decodeEvent decodes an event in a reply.
func decodeEvent(e *pb.Event) (name string, body proto.Message) {
	mt := eventTypes()[e.Type]
	if mt == nil {
		return fmt.Sprintf("event type %d", e.Type), nil
	}
	name = string(mt.Descriptor().Name())
	body = mt.New().Interface()
	if err := proto.Unmarshal(e.Body, body); err != nil {
		return "damaged " + name, nil
	}
	return name, body
}

// eventTypes returns every message with an (event) option, by its number.
var eventTypes = sync.OnceValue(func() map[uint32]protoreflect.MessageType {
	all := map[uint32]protoreflect.MessageType{}
	protoregistry.GlobalTypes.RangeMessages(func(mt protoreflect.MessageType) bool {
		if opt, ok := proto.GetExtension(mt.Descriptor().Options(), pb.E_Event).(*pb.EventType); ok && opt != nil {
			all[opt.Number] = mt
		}
		return true
	})
	return all
})

func (p *printer) by(user string) string {
	if user == "" {
		return ""
	}
	return " by:" + user
}

// recipients formats an event's audience, and names any users whose access ends with the event.
func (p *printer) recipients(e *entity.Event) string {
	if e.Audience == nil {
		return ""
	}
	names := make([]string, 0, len(e.Audience.Users))
	for _, u := range e.Audience.Users {
		names = append(names, p.user(u))
	}
	slices.Sort(names)
	if e.Audience.Subscribers {
		names = append(names, "subscribers")
	}
	last := ""
	switch e.LastFor {
	case 0:
	case entity.Everybody:
		last = ", the last for all"
	default:
		last = ", the last for " + p.user(e.LastFor)
	}
	if e.Stubbed {
		last += ", as a stub"
	}
	return " → " + strings.Join(names, " ") + last
}

func (p *printer) ref(r entity.Ref) string {
	if r.Kind == pb.Kind_USER {
		return p.user(r.ID)
	}
	return p.conversation(r.ID)
}

func (p *printer) user(n uint64) string {
	if name, ok := p.users[n]; ok {
		return name
	}
	return strconv.FormatUint(n, 10)
}

func (p *printer) conversation(n uint64) string {
	if name, ok := p.conversations[n]; ok {
		return name
	}
	return strconv.FormatUint(n, 10)
}

// fields prints a message as " name:value name:value", in the order of the
// .proto.
func (p *printer) fields(m proto.Message) string {
	if m == nil {
		return ""
	}
	var b strings.Builder
	r := m.ProtoReflect()
	for i := range r.Descriptor().Fields().Len() {
		if fd := r.Descriptor().Fields().Get(i); r.Has(fd) {
			b.WriteString(p.value(fd, r.Get(fd)))
		}
	}
	if n := len(r.GetUnknown()); n > 0 {
		fmt.Fprintf(&b, " (%d bytes unknown)", n)
	}
	return b.String()
}

// isEpoch matches the epochs in a sync response. They are opaque, and depend on the number of stores.
func isEpoch(fd protoreflect.FieldDescriptor) bool {
	return fd.ContainingMessage().Name() == "SyncResponse" && strings.HasSuffix(string(fd.Name()), "epoch")
}

// value prints a field. A repeated field is printed value by value.
func (p *printer) value(fd protoreflect.FieldDescriptor, v protoreflect.Value) string {
	if !fd.IsList() {
		return p.single(fd, v)
	}
	var b strings.Builder
	for i := range v.List().Len() {
		b.WriteString(p.single(fd, v.List().Get(i)))
	}
	return b.String()
}

func (p *printer) single(fd protoreflect.FieldDescriptor, v protoreflect.Value) string {
	name := string(fd.Name())
	switch fd.Kind() {
	case protoreflect.MessageKind:
		if _, ok := v.Message().Interface().(*pb.Event); ok {
			return " " + name + ":{" + p.item(fd, v.Message().Interface()) + "}"
		}
		return " " + name + ":{" + strings.TrimSpace(p.fields(v.Message().Interface())) + "}"
	case protoreflect.StringKind:
		if token, ok := p.tokens[v.String()]; ok {
			return " " + name + ":" + token
		}
		return " " + name + ":" + quote(v.String())
	case protoreflect.BytesKind:
		return " " + name + ":" + quote(string(v.Bytes()))
	case protoreflect.EnumKind:
		if value := fd.Enum().Values().ByNumber(v.Enum()); value != nil {
			return " " + name + ":" + string(value.Name())
		}
	case protoreflect.Int64Kind:
		return p.at(name, v.Int())
	case protoreflect.Uint64Kind:
		return " " + name + ":" + p.conversation(v.Uint())
	}
	return fmt.Sprintf(" %s:%v", name, v)
}

// at prints a time. Every int64 in the .proto files is a time in milliseconds, except for amounts of money.
func (p *printer) at(name string, ms int64) string {
	switch {
	case ms == 0:
		return ""
	case p.start.IsZero(), slices.Contains([]string{"price", "budget", "spent", "held", "charged", "returned", "returning"}, string(name)):
		return fmt.Sprintf(" %s:%d", name, ms)
	}
	return fmt.Sprintf(" %s:%v", name, time.UnixMilli(ms).Sub(p.start))
}

// quote quotes a string and shortens it if it is long.
func quote(s string) string {
	if len(s) <= maxPrinted {
		return strconv.Quote(s)
	}
	return fmt.Sprintf("%q…(%d bytes)", strings.ToValidUTF8(s[:maxPrinted/2], ""), len(s))
}
