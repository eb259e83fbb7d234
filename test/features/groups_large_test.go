package features_test

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/storage"
)

var members = flag.Int("members", 3000, "how many people the large group of a test has")

// A hostFixture is a real host with a real store in memory, and many users.
type hostFixture struct {
	*testing.T
	ctx    context.Context
	reg    *entity.Registry
	db     *storage.DB
	host   *host.Host
	tenant entity.Tenant
	policy *policy.Policy

	mu           sync.Mutex     // guards the fields below
	joined, left map[uint64]int // DialogJoined and DialogLeft events, by conversation
	// news signals that a count has changed. Its capacity is 1, because one pending signal is enough.
	news chan struct{}
}

// awaitTimeout is how long a test waits for an expected result.
const awaitTimeout = 5 * time.Minute

func newHostFixture(t *testing.T) *hostFixture {
	ctx, cancel := context.WithTimeout(t.Context(), awaitTimeout)
	t.Cleanup(cancel)
	pol, _ := policy.Profile("dev")
	policy.KeyOf("max_acquainted").Set(&pol, *members) // Lets one member add all the others.
	c := &hostFixture{
		T: t, ctx: ctx, policy: &pol,
		joined: map[uint64]int{}, left: map[uint64]int{}, news: make(chan struct{}, 1),
	}
	var err error
	if c.reg, err = entity.New(feature.All...); err != nil {
		t.Fatal(err)
	}
	fatal := func(err error) { panic(err) }
	if c.db, err = storage.Open(storage.Config{FS: vfs.NewMem(), Dir: "db", Fatal: fatal, Logger: slog.New(slog.DiscardHandler)}); err != nil {
		t.Fatal(err)
	}
	c.host, err = host.Start(host.Config{
		Registry: c.reg, Storage: c.db, Listener: c, Log: slog.New(slog.DiscardHandler),
		Tenants: map[string]*policy.Policy{"acme": &pol}, Fatal: fatal, IdleAfter: 10 * time.Second, Resolver: fakeApprover{},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.host.Stop(context.Background()); err != nil {
			t.Error(err)
		}
		if err := c.db.Close(); err != nil {
			t.Error(err)
		}
	})
	c.tenant, _ = c.host.Tenant("acme")
	return c
}

// Published counts DialogJoined and DialogLeft events.
func (c *hostFixture) Published(e *entity.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch body := e.Body.(type) {
	case *pb.DialogJoined:
		c.joined[body.ConversationId]++
	case *pb.DialogLeft:
		c.left[body.ConversationId]++
	default:
		return
	}
	select {
	case c.news <- struct{}{}:
	default:
	}
}

// Released does nothing.
func (c *hostFixture) Released() {}

// await waits until a conversation's count in dialogs reaches many.
func (c *hostFixture) await(dialogs map[uint64]int, conversation uint64, many int) {
	c.Helper()
	for {
		c.mu.Lock()
		got := dialogs[conversation]
		c.mu.Unlock()
		if got >= many {
			return
		}
		select {
		case <-c.news:
		case <-c.ctx.Done():
			c.Fatalf("%d dialogs were informed, want %d", got, many)
		}
	}
}

func (c *hostFixture) person(i int) entity.Caller { return caller(c.tenant, fmt.Sprint("person", i)) }

// newCall builds a call, and fails the test if the request is rejected.
func (c *hostFixture) newCall(who entity.Caller, method string, req proto.Message) *entity.Call {
	c.Helper()
	call, refused := c.reg.NewCall(c.reg.ByName(method), who, req)
	if refused != nil {
		c.Fatalf("%s: %v", method, refused)
	}
	return call
}

// ask makes a call and waits for its outcome.
func (c *hostFixture) ask(who entity.Caller, method string, req proto.Message) entity.Result {
	c.Helper()
	answer := make(chan entity.Result, 1)
	c.host.Submit(c.newCall(who, method, req), func(res entity.Result) { answer <- res })
	select {
	case res := <-answer:
		return res
	case <-c.ctx.Done():
		c.Fatalf("%s was not answered", method)
		return entity.Result{}
	}
}

// must is like ask, but a refusal fails the test.
func must[Resp proto.Message](c *hostFixture, who entity.Caller, method string, req proto.Message) Resp {
	c.Helper()
	res := c.ask(who, method, req)
	if res.Err != nil {
		c.Fatalf("%s: %v", method, res.Err)
	}
	return res.Reply.(Resp)
}

// fill has users join a group concurrently.
func (c *hostFixture) fill(group uint64, people int) {
	c.Helper()
	room := make(chan struct{}, 512) // Stay below the limit on queued calls per entity.
	for i := 1; i < people; i++ {
		room <- struct{}{}
		c.host.Submit(c.newCall(c.person(i), "Groups.Join", &pb.JoinRequest{ConversationId: group}), func(res entity.Result) {
			<-room
			if res.Err != nil {
				c.Errorf("Groups.Join: %v", res.Err)
			}
		})
	}
	c.await(c.joined, group, people)
}

func (c *hostFixture) createGroup(name string, n int) uint64 {
	c.Helper()
	req := &pb.CreateGroupRequest{RequestId: name, Name: name, JoinRule: pb.JoinRule_OPEN}
	id := must[*pb.CreateGroupResponse](c, c.person(0), "Groups.Create", req).ConversationId
	c.fill(id, n)
	return id
}

// TestGroups_ThousandsOfMembers invites all members of one group to another, sends a message
// there, and dissolves it.
// It counts allocations, so it is not parallel.
func TestGroups_ThousandsOfMembers(t *testing.T) {
	c := newHostFixture(t)
	many := *members
	owner := c.person(0)
	start := time.Now()
	lap := func(what string) { t.Logf("%6.1fs %s", time.Since(start).Seconds(), what) }
	trio, club := c.createGroup("trio", 3), c.createGroup("club", many)
	lap("everybody has joined")

	team := c.createGroup("team", 1)
	invited := 0
	for req := (&pb.InviteAllRequest{ConversationId: team, Via: club}); ; {
		page := must[*pb.InviteAllResponse](c, owner, "Groups.InviteAll", req)
		invited += len(page.UserIds)
		req = (&pb.InviteAllRequest{ConversationId: team, Via: club, Cursor: page.Cursor})
		if page.Cursor == "" {
			break
		}
	}
	if invited != many {
		t.Errorf("%d were invited, want all %d", invited, many)
	}
	c.await(c.joined, team, many)
	lap("everybody was invited")
	all := must[*pb.GetGroupResponse](c, owner, "Groups.Get", &pb.GetGroupRequest{ConversationId: team})
	if int(all.Members) != many || !all.Large {
		t.Errorf("%d are in, and it is large: %v; want %d, true", all.Members, all.Large, many)
	}

	small, large := c.measure(trio), c.measure(team)
	if large.reads > small.reads || large.writes != small.writes || large.allocs > small.allocs {
		t.Errorf("a message in a group of %d costs %+v, and in one of 3 %+v", many, large, small)
	}
	lap(fmt.Sprintf("a message costs %+v, and in a group of three %+v", large, small))

	must[*pb.DissolveResponse](c, owner, "Groups.Dissolve", &pb.DissolveRequest{ConversationId: team})
	late := c.ask(c.person(many-1), "Messages.Send", &pb.SendRequest{ConversationId: team, Content: pb.TextContent("too late")})
	if late.Err == nil || late.Err.Code != entity.NotFound {
		t.Errorf("a message after the dissolution: %v, %v; want not found", late.Reply, late.Err)
	}
	c.await(c.left, team, many)
	lap("everybody has heard that it was dissolved")
	c.verify()
	lap("everything was recounted")
}

// verify verifies every row.
func (c *hostFixture) verify() {
	view := c.db.Snapshot()
	defer func() {
		if err := view.Close(); err != nil {
			c.Error(err)
		}
	}()
	if _, err := c.reg.Verify(view, func(p entity.Problem) { c.Error(p) }, nil); err != nil {
		c.Fatal(err)
	}
}

// A sendCost is the cost of one message: rows read with a cold cache, rows written, and allocations with a warm cache.
type sendCost struct {
	reads, writes int
	allocs        float64
}

// measure runs Messages.Send on the rows of a group, without the host.
func (c *hostFixture) measure(group uint64) (cost sendCost) {
	c.Helper()
	view := c.db.Snapshot()
	defer func() {
		if err := view.Close(); err != nil {
			c.Error(err)
		}
	}()
	rows := &rowCounter{Reader: view}
	m := entity.NewMemory(entity.Conversation(c.tenant, group), func() (entity.Reader, func()) { return rows, func() {} })
	call := c.newCall(c.person(1), "Messages.Send", &pb.SendRequest{ConversationId: group, Content: pb.TextContent("hello")})
	send := func() {
		out := m.Step(c.reg, call, entity.Env{Now: time.Now(), Policy: c.policy})
		if out.Err != nil {
			c.Fatalf("Messages.Send: %v", out.Err)
		}
		cost.writes = len(out.Writes)
		m.MarkDurable(out.Version)
	}
	send()
	cost.reads = rows.n
	cost.allocs = math.Inf(1)
	for range 10 { // The host still works in the background, and its allocations are counted too.
		cost.allocs = min(cost.allocs, testing.AllocsPerRun(20, send))
	}
	return cost
}

// rowCounter counts the rows that are read.
type rowCounter struct {
	entity.Reader
	n int
}

func (r *rowCounter) Get(key []byte) ([]byte, bool, error) {
	r.n++
	return r.Reader.Get(key)
}

func (r *rowCounter) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	return r.Reader.Scan(lower, upper, reverse, func(key, val []byte) bool {
		r.n++
		return yield(key, val)
	})
}
