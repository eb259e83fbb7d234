package sim

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// A Soak simulates a small town over many days, on the real host and the real storage. Its
// users send and read messages, join and leave conversations, and connect. It shows which rows
// a store keeps and which it deletes.
type Soak struct {
	Seed   uint64
	Policy policy.Policy
	PerDay int    // calls in a day
	Keep   uint32 // how long every conversation keeps its messages, in seconds; 0: for ever

	// Census lists days in ascending order. After each of them the node is restarted and its
	// stored rows are counted. The simulation ends with the last one.
	Census []int
}

// A Census describes the content of a store.
type Census struct {
	Day    int
	Tables map[string]Counted // by name; the events of logs by class
	All    Counted
	Disk   int64 // bytes of the store's files
}

// Counted is a number of rows and the total size of their keys and values.
type Counted struct{ Rows, Bytes int }

// Run runs the simulation. It returns the counts, and how often each method succeeded.
func (s Soak) Run(features ...entity.Feature) ([]Census, map[string]Tally, error) {
	reg, err := entity.New(features...)
	if err != nil {
		return nil, nil, err
	}
	t := &town{
		soak: s, reg: reg, tally: map[string]Tally{},
		world: &world{
			rng: rand.New(rand.NewPCG(s.Seed, 0)), reg: reg, trace: func(string, ...any) {},
			disk: vfs.NewMem(), clocks: newClocks(),
			policies: map[string]*policy.Policy{"town": &s.Policy},
		},
	}
	if err := t.world.start(); err != nil {
		return nil, nil, err
	}
	t.settleIn()
	var all []Census
	for day := 1; day <= s.Census[len(s.Census)-1] && t.world.failure == nil; day++ {
		t.day()
		if slices.Contains(s.Census, day) {
			all = append(all, t.census(day))
		}
	}
	return all, t.tally, errors.Join(t.world.failure, t.world.db.Close())
}

// townsfolk are the users of the town.
var townsfolk = []string{"ada", "ben", "cleo", "dora", "emil", "fay", "gus", "hal"}

// A town is a Soak in progress.
type town struct {
	soak   Soak
	world  *world
	reg    *entity.Registry
	tally  map[string]Tally
	places []*place
	calls  int
	ends   map[string]time.Time // of the rows that were there a day ago: see age
}

// A place is a conversation with its recent messages.
type place struct {
	id      uint64
	in      []string // current members; the first one never leaves
	fixed   bool     // the members never change
	channel bool
	said    []remark // the latest messages that still exist
}

// A remark is a recent message.
type remark struct {
	seq uint64
	by  string
	at  time.Time
}

// memorable is how many recent messages of a conversation are used, and fresh is their maximum
// age.
const (
	memorable = 30
	fresh     = 36 * time.Hour
)

// settleIn creates the conversations.
func (t *town) settleIn() {
	for i, user := range townsfolk[:2] {
		made := t.call(user, "Groups.Create", &pb.CreateGroupRequest{Name: "group", JoinRule: pb.JoinRule_OPEN})
		t.found(&place{id: made.(*pb.CreateGroupResponse).ConversationId, in: []string{user}})
		other := townsfolk[(i+1)%len(townsfolk)]
		opened := t.call(user, "Directs.Open", &pb.OpenDirectRequest{UserId: other})
		t.call(other, "Directs.Open", &pb.OpenDirectRequest{UserId: user}) // Otherwise they would have to accept a request.
		t.found(&place{id: opened.(*pb.OpenDirectResponse).ConversationId, in: []string{user, other}, fixed: true})
	}
	made := t.call("hal", "Channels.Create", &pb.CreateChannelRequest{Name: "news", Public: true})
	t.found(&place{id: made.(*pb.CreateChannelResponse).ConversationId, in: []string{"hal"}, channel: true})
	for _, p := range t.places {
		for _, user := range townsfolk {
			if !p.fixed && !slices.Contains(p.in, user) {
				t.join(p, user)
			}
		}
	}
}

func (t *town) found(p *place) {
	t.places = append(t.places, p)
	if t.soak.Keep != 0 {
		t.call(p.in[0], "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: p.id, Seconds: t.soak.Keep})
	}
}

// day simulates one day. Timers are checked after each call and at least every half hour.
func (t *town) day() {
	for _, user := range townsfolk { // Otherwise some would be away for so long that they are erased.
		t.call(user, "Devices.Connect", &pb.ConnectDeviceRequest{Os: "linux"})
	}
	const looks = 48
	steps := looks + t.soak.PerDay
	for i := range steps {
		t.world.pass(24 * time.Hour / time.Duration(steps))
		t.world.core.Tick()
		t.world.settle()
		if i*t.soak.PerDay/steps != (i+1)*t.soak.PerDay/steps {
			t.live()
		}
	}
	t.age()
}

// call calls a method for a user and returns the reply, or nil if the call was refused.
func (t *town) call(user, method string, req proto.Message) (reply proto.Message) {
	t.calls++
	tenant, _ := t.world.core.Tenant("town")
	caller := entity.UserCaller(tenant, user, []string{"phone", "laptop"}[t.world.rng.IntN(2)])
	if fd := req.ProtoReflect().Descriptor().Fields().ByName("request_id"); fd != nil {
		req.ProtoReflect().Set(fd, protoreflect.ValueOfString(fmt.Sprint("r", t.calls)))
	}
	call := &entity.Call{Method: t.reg.ByName(method), To: caller.Ref(), Caller: caller, Req: req}
	if !call.Method.Internal { // Otherwise the gateway creates the call.
		var refused *entity.Error
		if call, refused = t.reg.NewCall(call.Method, caller, req); refused != nil {
			t.world.fail("%s: %s", method, refused.Msg)
			return nil
		}
	}
	t.world.core.Submit(call, func(res entity.Result) {
		if tally := t.tally[method]; res.Err == nil {
			reply = res.Reply
			t.tally[method] = Tally{tally.OK + 1, tally.Refused}
		} else {
			t.tally[method] = Tally{tally.OK, tally.Refused + 1}
		}
	})
	t.world.settle()
	return reply
}

func (t *town) join(p *place, user string) {
	if t.call(user, "Groups.Join", &pb.JoinRequest{ConversationId: p.id}) != nil {
		p.in = append(p.in, user)
	}
}

// comeOrGo makes a random user leave a conversation or join it again.
func (t *town) comeOrGo(p *place) {
	user := townsfolk[t.world.rng.IntN(len(townsfolk))]
	i := slices.Index(p.in, user)
	switch {
	case p.fixed || i == 0:
	case i < 0:
		t.join(p, user)
	case t.call(user, "Groups.Leave", &pb.LeaveRequest{ConversationId: p.id}) != nil:
		p.in = slices.Delete(p.in, i, i+1)
	}
}

// send sends a message and adds it to the recent ones.
func (t *town) send(p *place, user string) {
	if p.channel {
		user = p.in[0]
	}
	reply, ok := t.call(user, "Messages.Send", &pb.SendRequest{ConversationId: p.id, Content: t.words()}).(*pb.SendResponse)
	if ok {
		p.said = append(p.said, remark{reply.Seq, user, t.world.now})
		p.said = p.said[max(0, len(p.said)-memorable):]
	}
}

func (t *town) words() *pb.Content {
	return pb.TextContent(fmt.Sprintf("what is said in call %d", t.calls))
}

// An act is an action of a user and its probability in percent.
type act struct {
	of int
	do func(t *town, p *place, user string, seq uint64) // seq is the seq of a recent message
	by bool                                             // only the author of the message does it
}

var acts = []act{
	{34, func(t *town, p *place, user string, _ uint64) { t.send(p, user) }, false},
	{12, func(t *town, p *place, user string, seq uint64) {
		t.call(user, "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: p.id, Seq: seq})
	}, false},
	{3, func(t *town, p *place, user string, seq uint64) {
		t.call(user, "Receipts.MarkDelivered", &pb.MarkDeliveredRequest{ConversationId: p.id, Seq: seq})
	}, false},
	{10, func(t *town, p *place, user string, seq uint64) {
		emoji := [][]string{nil, {"👍"}, {"❤️"}, {"👍", "🎉"}}[t.world.rng.IntN(4)]
		t.call(user, "Reactions.React", &pb.ReactRequest{ConversationId: p.id, Seq: seq, Emoji: emoji})
	}, false},
	{6, func(t *town, p *place, user string, seq uint64) {
		t.call(user, "Messages.Edit", &pb.EditRequest{ConversationId: p.id, Seq: seq, Content: t.words()})
	}, true},
	{3, func(t *town, p *place, user string, seq uint64) {
		t.call(user, "Messages.Revoke", &pb.RevokeRequest{ConversationId: p.id, Seq: seq})
	}, true},
	{3, func(t *town, p *place, user string, seq uint64) {
		t.call(user, "Messages.Delete", &pb.DeleteRequest{ConversationId: p.id, Seqs: []uint64{seq}})
	}, false},
	{2, func(t *town, p *place, user string, seq uint64) {
		to := t.places[t.world.rng.IntN(len(t.places))]
		t.call(user, "Messages.Forward", &pb.ForwardRequest{ConversationId: p.id, Seqs: []uint64{seq}, ToConversationId: to.id})
	}, false},
	{5, func(t *town, p *place, _ string, _ uint64) { t.comeOrGo(p) }, false},
	{5, func(t *town, _ *place, user string, _ uint64) {
		t.call(user, "Devices.Connect", &pb.ConnectDeviceRequest{Os: "linux"})
	}, false},
	{5, func(t *town, p *place, user string, _ uint64) {
		t.call(user, "Typing.Type", &pb.TypeRequest{ConversationId: p.id})
	}, false},
	{2, func(t *town, p *place, user string, seq uint64) {
		t.call(p.in[0], "Pins.Pin", &pb.PinRequest{ConversationId: p.id, Seq: seq})
	}, false},
	{2, func(t *town, p *place, user string, _ uint64) {
		t.call(p.in[0], "Pins.Unpin", &pb.UnpinRequest{ConversationId: p.id})
	}, false},
	{12, func(t *town, p *place, user string, seq uint64) {
		if p.channel {
			t.call(user, "Channels.View", &pb.ViewRequest{ConversationId: p.id, Seq: seq})
		}
	}, false},
	{1, func(t *town, p *place, _ string, _ uint64) {
		at := t.world.now.Add(3 * time.Hour).UnixMilli()
		t.call(p.in[0], "Timers.Schedule", &pb.ScheduleRequest{ConversationId: p.id, Content: t.words(), At: at})
	}, false},
	{2, func(t *town, p *place, user string, _ uint64) {
		text := []string{"", "what I meant to say"}[t.world.rng.IntN(2)]
		t.call(user, "Dialogs.SetDraft", &pb.SetDraftRequest{ConversationId: p.id, Text: text})
	}, false},
	{1, func(t *town, p *place, user string, _ uint64) {
		t.call(user, "Dialogs.SetMuted", &pb.SetMutedRequest{ConversationId: p.id})
	}, false},
	{1, func(t *town, _ *place, user string, _ uint64) {
		t.call(user, "Presence.SetStatus", &pb.SetStatusRequest{Status: fmt.Sprint("call ", t.calls)})
	}, false},
	{1, func(t *town, _ *place, user string, _ uint64) {
		t.call(user, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: proto.String(user), Bio: proto.String(fmt.Sprint("call ", t.calls))})
	}, false},
}

// live performs a random action, usually with a recent message.
func (t *town) live() {
	rng := t.world.rng
	p := t.places[rng.IntN(len(t.places))]
	user, about := p.in[rng.IntN(len(p.in))], t.remember(p)
	if about.by == "" {
		t.send(p, user)
		return
	}
	n := 0
	for _, a := range acts {
		n += a.of
	}
	n = rng.IntN(n)
	for _, a := range acts {
		if n -= a.of; n >= 0 {
			continue
		}
		if a.by {
			user = about.by
		}
		a.do(t, p, user, about.seq)
		return
	}
}

// remember returns a recent message of a conversation that still exists, or the zero value if
// there is none.
func (t *town) remember(p *place) remark {
	memory := fresh
	if t.soak.Keep != 0 {
		memory = min(memory, time.Duration(t.soak.Keep)*time.Second)
	}
	p.said = slices.DeleteFunc(p.said, func(r remark) bool { return t.world.now.Sub(r.at) >= memory })
	if len(p.said) == 0 {
		return remark{}
	}
	return p.said[t.world.rng.IntN(len(p.said))]
}

// census restarts the node, and counts and checks the stored rows.
func (t *town) census(day int) Census {
	w := t.world
	c := Census{Day: day, Tables: map[string]Counted{}}
	if err := w.db.Close(); err != nil {
		w.fail("close the store: %w", err)
		return c
	}
	// A second time, so that the log is in a table. While the store is open, a compaction may have both its input and its output.
	if err := errors.Join(w.start(), w.db.Close()); err != nil {
		w.fail("open and close the store: %w", err)
		return c
	}
	files, err := w.disk.List("db")
	for _, name := range files {
		info, statErr := w.disk.Stat(path.Join("db", name))
		if err = cmp.Or(err, statErr); err == nil {
			c.Disk += info.Size()
		}
	}
	if err != nil {
		w.fail("measure the files of the store: %w", err)
	}
	if err := w.start(); err != nil {
		w.fail("restart the node: %w", err)
		return c
	}
	view := w.db.Snapshot()
	err = view.Scan(nil, nil, false, func(key, val []byte) bool {
		name, bytes := t.rowName(key, val), len(key)+len(val)
		n := c.Tables[name]
		c.Tables[name] = Counted{n.Rows + 1, n.Bytes + bytes}
		c.All = Counted{c.All.Rows + 1, c.All.Bytes + bytes}
		return true
	})
	_, wrong := t.reg.Verify(view, func(p entity.Problem) { w.fail("day %d: %s", day, p) }, nil)
	if err = errors.Join(err, wrong, view.Close()); err != nil {
		w.fail("read the store: %w", err)
	}
	return c
}

// rowName returns the name of a row's table. For events it adds the class.
func (t *town) rowName(key, val []byte) string {
	name, err := t.reg.TableOf(key)
	if err != nil {
		t.world.fail("a row of the table %q: %w", name, err)
	}
	if name == "Log" {
		name += " " + entity.ClassOf(val).String()
	}
	return name
}

// Tables returns the names of all tables that were counted, in order.
func Tables(all []Census) []string {
	names := map[string]bool{}
	for _, c := range all {
		for name := range c.Tables {
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}
