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

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A Soak simulates a small community over many days, on the real host and the real storage. Its
// users send and read messages, join and leave conversations, and connect. It shows which rows
// a store keeps and which it deletes.
type Soak struct {
	Seed       uint64
	Policy     policy.Policy
	PerDay     int    // calls per day
	MessageTTL uint32 // in seconds, for every conversation; zero means no expiry

	// Promised, if set, replaces Policy as the source of the retention periods that are checked.
	Promised *policy.Policy
	// Daily, if set, makes additional calls at the start of each day.
	Daily func(day int, call func(user, method string, req proto.Message) proto.Message)

	// StatsDays lists days in ascending order. After each of them the node is restarted and its
	// stored rows are counted. The simulation ends with the last one.
	StatsDays []int
}

// StoreStats describes the size of a store on one day.
type StoreStats struct {
	Day    int
	Tables map[string]RowStats // by table name; log events are split by class
	All    RowStats
	Disk   int64 // total file size in bytes
	// Expired counts the rows that were deleted on time since the first day, by table name.
	Expired map[string]int
}

// RowStats is a number of rows and the total size of their keys and values.
type RowStats struct{ Rows, Bytes int }

// Run runs the simulation. It returns the store statistics for each of StatsDays, and the call counts by
// method.
func (s Soak) Run(features ...entity.Feature) ([]StoreStats, map[string]CallCounts, error) {
	reg, err := entity.New(features...)
	if err != nil {
		return nil, nil, err
	}
	t := &soakRun{
		soak: s, reg: reg, tally: map[string]CallCounts{}, expired: map[string]int{},
		world: &world{
			rng: rand.New(rand.NewPCG(s.Seed, 0)), reg: reg, trace: func(string, ...any) {},
			disk: vfs.NewMem(), clocks: newClocks(),
			policies: map[string]*policy.Policy{"town": &s.Policy},
		},
	}
	if err := t.world.start(); err != nil {
		return nil, nil, err
	}
	t.createConversations()
	var all []StoreStats
	for day := 1; day <= s.StatsDays[len(s.StatsDays)-1] && t.world.failure == nil; day++ {
		if s.Daily != nil {
			s.Daily(day, t.call)
		}
		t.runDay()
		if slices.Contains(s.StatsDays, day) {
			all = append(all, t.collectStats(day))
		}
	}
	return all, t.tally, errors.Join(t.world.failure, t.world.db.Close())
}

var soakUsers = []string{"ada", "ben", "cleo", "dora", "emil", "fay", "gus", "hal"}

// A soakRun is a Soak in progress.
type soakRun struct {
	soak          Soak
	world         *world
	reg           *entity.Registry
	tally         map[string]CallCounts
	conversations []*soakConversation
	calls         int
	expiries      map[string]time.Time // expiry times of the previous day's rows; see checkRetention
	expired       map[string]int       // see StoreStats.Expired
}

// A soakConversation is a conversation with its recent messages.
type soakConversation struct {
	id      uint64
	members []string // current members; the first one never leaves
	fixed   bool     // the members never change
	channel bool
	recent  []recentMessage // the latest messages that still exist
}

type recentMessage struct {
	seq uint64
	by  string
	at  time.Time
}

// Random actions target only a conversation's most recent messages, within these limits.
const (
	maxRecentMessages = 30
	maxRecentAge      = 36 * time.Hour
)

// createConversations creates two groups, two direct conversations and a channel.
func (t *soakRun) createConversations() {
	for i, user := range soakUsers[:2] {
		made := t.call(user, "Groups.Create", &pb.CreateGroupRequest{Name: "group", JoinRule: pb.JoinRule_OPEN})
		t.addConversation(&soakConversation{id: made.(*pb.CreateGroupResponse).ConversationId, members: []string{user}})
		other := soakUsers[(i+1)%len(soakUsers)]
		opened := t.call(user, "Directs.Open", &pb.OpenDirectRequest{UserId: other})
		t.call(other, "Directs.Open", &pb.OpenDirectRequest{UserId: user}) // Opening from both sides avoids a pending request.
		t.addConversation(&soakConversation{id: opened.(*pb.OpenDirectResponse).ConversationId, members: []string{user, other}, fixed: true})
	}
	made := t.call("hal", "Channels.Create", &pb.CreateChannelRequest{Name: "news", Public: true})
	t.addConversation(&soakConversation{id: made.(*pb.CreateChannelResponse).ConversationId, members: []string{"hal"}, channel: true})
	for _, p := range t.conversations {
		for _, user := range soakUsers {
			if !p.fixed && !slices.Contains(p.members, user) {
				t.join(p, user)
			}
		}
	}
}

func (t *soakRun) addConversation(p *soakConversation) {
	t.conversations = append(t.conversations, p)
	if t.soak.MessageTTL != 0 {
		t.call(p.members[0], "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: p.id, Seconds: t.soak.MessageTTL})
	}
}

// runDay simulates one day. Timers are checked after each call and at least every half hour.
func (t *soakRun) runDay() {
	for _, user := range soakUsers { // Connect daily, so that no account is erased for inactivity.
		t.call(user, "Devices.Connect", &pb.ConnectDeviceRequest{Os: "linux"})
	}
	const looks = 48
	steps := looks + t.soak.PerDay
	for i := range steps {
		t.world.advance(24 * time.Hour / time.Duration(steps))
		t.world.core.Tick()
		t.world.settle()
		if i*t.soak.PerDay/steps != (i+1)*t.soak.PerDay/steps {
			t.randomAction()
		}
	}
	t.checkRetention()
}

// call calls a method as user and returns the reply, or nil if the call was rejected.
func (t *soakRun) call(user, method string, req proto.Message) (reply proto.Message) {
	t.calls++
	tenant, _ := t.world.core.Tenant("town")
	caller := entity.UserCaller(tenant, user, []string{"phone", "laptop"}[t.world.rng.IntN(2)])
	if fd := req.ProtoReflect().Descriptor().Fields().ByName("request_id"); fd != nil {
		req.ProtoReflect().Set(fd, protoreflect.ValueOfString(fmt.Sprint("r", t.calls)))
	}
	call := &entity.Call{Method: t.reg.ByName(method), To: caller.Ref(), Caller: caller, Req: req}
	if !call.Method.Internal { // NewCall does not accept internal methods.
		var refused *entity.Error
		call, refused = t.reg.NewCall(call.Method, caller, req)
		if refused != nil {
			t.world.fail("%s: %s", method, refused.Msg)
			return nil
		}
	}
	t.world.core.Submit(call, func(res entity.Result) {
		if tally := t.tally[method]; res.Err == nil {
			reply = res.Reply
			t.tally[method] = CallCounts{tally.OK + 1, tally.Refused}
		} else {
			t.tally[method] = CallCounts{tally.OK, tally.Refused + 1}
		}
	})
	t.world.settle()
	return reply
}

func (t *soakRun) join(p *soakConversation, user string) {
	if t.call(user, "Groups.Join", &pb.JoinRequest{ConversationId: p.id}) != nil {
		p.members = append(p.members, user)
	}
}

// joinOrLeave makes a random user leave a conversation or join it again.
func (t *soakRun) joinOrLeave(p *soakConversation) {
	user := soakUsers[t.world.rng.IntN(len(soakUsers))]
	i := slices.Index(p.members, user)
	switch {
	case p.fixed || i == 0:
	case i < 0:
		t.join(p, user)
	case t.call(user, "Groups.Leave", &pb.LeaveRequest{ConversationId: p.id}) != nil:
		p.members = slices.Delete(p.members, i, i+1)
	}
}

// send sends a message and adds it to the recent ones.
func (t *soakRun) send(p *soakConversation, user string) {
	if p.channel {
		user = p.members[0]
	}
	reply, ok := t.call(user, "Messages.Send", &pb.SendRequest{ConversationId: p.id, Content: t.randomContent()}).(*pb.SendResponse)
	if ok {
		p.recent = append(p.recent, recentMessage{reply.Seq, user, t.world.now})
		p.recent = p.recent[max(0, len(p.recent)-maxRecentMessages):]
	}
}

func (t *soakRun) randomContent() *pb.Content {
	return pb.TextContent(fmt.Sprintf("what is said in call %d", t.calls))
}

// soakAction is a user action with its relative frequency.
type soakAction struct {
	percent    int
	do         func(t *soakRun, p *soakConversation, user string, seq uint64) // seq is the seq of a recent message
	authorOnly bool                                                           // run as the message's author
}

var soakActions = []soakAction{
	{34, func(t *soakRun, p *soakConversation, user string, _ uint64) { t.send(p, user) }, false},
	{12, func(t *soakRun, p *soakConversation, user string, seq uint64) {
		t.call(user, "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: p.id, Seq: seq})
	}, false},
	{3, func(t *soakRun, p *soakConversation, user string, seq uint64) {
		t.call(user, "Receipts.MarkDelivered", &pb.MarkDeliveredRequest{ConversationId: p.id, Seq: seq})
	}, false},
	{10, func(t *soakRun, p *soakConversation, user string, seq uint64) {
		emoji := [][]string{nil, {"👍"}, {"❤️"}, {"👍", "🎉"}}[t.world.rng.IntN(4)]
		t.call(user, "Reactions.React", &pb.ReactRequest{ConversationId: p.id, Seq: seq, Emoji: emoji})
	}, false},
	{6, func(t *soakRun, p *soakConversation, user string, seq uint64) {
		t.call(user, "Messages.Edit", &pb.EditRequest{ConversationId: p.id, Seq: seq, Content: t.randomContent()})
	}, true},
	{3, func(t *soakRun, p *soakConversation, user string, seq uint64) {
		t.call(user, "Messages.Revoke", &pb.RevokeRequest{ConversationId: p.id, Seq: seq})
	}, true},
	{3, func(t *soakRun, p *soakConversation, user string, seq uint64) {
		t.call(user, "Messages.Delete", &pb.DeleteRequest{ConversationId: p.id, Seqs: []uint64{seq}})
	}, false},
	{2, func(t *soakRun, p *soakConversation, user string, seq uint64) {
		to := t.conversations[t.world.rng.IntN(len(t.conversations))]
		t.call(user, "Messages.Forward", &pb.ForwardRequest{ConversationId: p.id, Seqs: []uint64{seq}, ToConversationId: to.id})
	}, false},
	{5, func(t *soakRun, p *soakConversation, _ string, _ uint64) { t.joinOrLeave(p) }, false},
	{5, func(t *soakRun, _ *soakConversation, user string, _ uint64) {
		t.call(user, "Devices.Connect", &pb.ConnectDeviceRequest{Os: "linux"})
	}, false},
	{5, func(t *soakRun, p *soakConversation, user string, _ uint64) {
		t.call(user, "Typing.Type", &pb.TypeRequest{ConversationId: p.id})
	}, false},
	{2, func(t *soakRun, p *soakConversation, user string, seq uint64) {
		t.call(p.members[0], "Pins.Pin", &pb.PinRequest{ConversationId: p.id, Seq: seq})
	}, false},
	{2, func(t *soakRun, p *soakConversation, user string, _ uint64) {
		t.call(p.members[0], "Pins.Unpin", &pb.UnpinRequest{ConversationId: p.id})
	}, false},
	{12, func(t *soakRun, p *soakConversation, user string, seq uint64) {
		if p.channel {
			t.call(user, "Channels.View", &pb.ViewRequest{ConversationId: p.id, Seq: seq})
		}
	}, false},
	{1, func(t *soakRun, p *soakConversation, _ string, _ uint64) {
		at := t.world.now.Add(3 * time.Hour).UnixMilli()
		t.call(p.members[0], "Timers.Schedule", &pb.ScheduleRequest{ConversationId: p.id, Content: t.randomContent(), At: at})
	}, false},
	{2, func(t *soakRun, p *soakConversation, user string, _ uint64) {
		text := []string{"", "what I meant to say"}[t.world.rng.IntN(2)]
		t.call(user, "Dialogs.SetDraft", &pb.SetDraftRequest{ConversationId: p.id, Text: text})
	}, false},
	{1, func(t *soakRun, p *soakConversation, user string, _ uint64) {
		t.call(user, "Dialogs.SetMuted", &pb.SetMutedRequest{ConversationId: p.id})
	}, false},
	{1, func(t *soakRun, _ *soakConversation, user string, _ uint64) {
		t.call(user, "Presence.SetStatus", &pb.SetStatusRequest{Status: fmt.Sprint("call ", t.calls)})
	}, false},
	{1, func(t *soakRun, _ *soakConversation, user string, _ uint64) {
		t.call(user, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: proto.String(user), Bio: proto.String(fmt.Sprint("call ", t.calls))})
	}, false},
}

// randomAction performs a random action, usually with a recent message.
func (t *soakRun) randomAction() {
	rng := t.world.rng
	p := t.conversations[rng.IntN(len(t.conversations))]
	user := p.members[rng.IntN(len(p.members))]
	about := t.pickRecentMessage(p)
	if about.by == "" {
		t.send(p, user)
		return
	}
	n := 0
	for _, a := range soakActions {
		n += a.percent
	}
	n = rng.IntN(n)
	for _, a := range soakActions {
		n -= a.percent
		if n >= 0 {
			continue
		}
		if a.authorOnly {
			user = about.by
		}
		a.do(t, p, user, about.seq)
		return
	}
}

// pickRecentMessage returns a recent message of a conversation that still exists, or the zero value if
// there is none.
func (t *soakRun) pickRecentMessage(p *soakConversation) recentMessage {
	memory := maxRecentAge
	if t.soak.MessageTTL != 0 {
		memory = min(memory, time.Duration(t.soak.MessageTTL)*time.Second)
	}
	p.recent = slices.DeleteFunc(p.recent, func(r recentMessage) bool { return t.world.now.Sub(r.at) >= memory })
	if len(p.recent) == 0 {
		return recentMessage{}
	}
	return p.recent[t.world.rng.IntN(len(p.recent))]
}

// collectStats restarts the node, and counts and checks the stored rows.
func (t *soakRun) collectStats(day int) StoreStats {
	w := t.world
	c := StoreStats{Day: day, Tables: map[string]RowStats{}, Expired: maps.Clone(t.expired)}
	if err := w.db.Close(); err != nil {
		w.fail("close the store: %w", err)
		return c
	}
	// Reopen the store to flush the WAL, and close it before measuring, because a running compaction would
	// count twice.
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
		name := t.rowName(key, val)
		bytes := len(key) + len(val)
		n := c.Tables[name]
		c.Tables[name] = RowStats{n.Rows + 1, n.Bytes + bytes}
		c.All = RowStats{c.All.Rows + 1, c.All.Bytes + bytes}
		return true
	})
	_, wrong := t.reg.Verify(view, func(p entity.Problem) { w.fail("day %d: %s", day, p) }, nil)
	if err = errors.Join(err, wrong, view.Close()); err != nil {
		w.fail("read the store: %w", err)
	}
	return c
}

// rowName returns the name of a row's table. For events it adds the class.
func (t *soakRun) rowName(key, val []byte) string {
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
func Tables(all []StoreStats) []string {
	names := map[string]bool{}
	for _, c := range all {
		for name := range c.Tables {
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}
