package search_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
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

// A node is a real host with a store and an index, on a disk that can lose unsynced data. Its index is updated only
// when the test requests it.
type node struct {
	testing.TB
	policy policy.Policy
	clock  clock
	disk   *vfs.MemFS

	db       *storage.DB
	index    *storage.Scratch
	reader   *host.Reader
	host     *host.Host
	tenant   entity.Tenant
	requests int
	maxJobs  int // MaxIndexJobs

	atSync atomic.Pointer[func()] // runs before each fsync of the index
}

// A clock is a system clock that tests can advance.
type clock struct {
	began   time.Time
	skipped atomic.Int64
	stride  atomic.Int64 // added each time the clock is read

	indexDelay atomic.Int64 // added once, at the next read of the index
}

func (c *clock) Now() time.Time { return c.began.Add(c.Elapsed()) }
func (c *clock) Elapsed() time.Duration {
	return time.Since(c.began) + time.Duration(c.skipped.Add(c.stride.Load()))
}
func (*clock) Status() host.ClockStatus { return host.ClockStatus{} }

// newNode starts a node with some policy keys, each followed by its value.
func newNode(t testing.TB, keys ...any) *node {
	n := &node{TB: t, disk: vfs.NewCrashableMem(), clock: clock{began: time.Now()}}
	n.policy, _ = policy.Profile("dev")
	for i := 0; i < len(keys); i += 2 {
		policy.KeyOf(keys[i].(string)).Set(&n.policy, keys[i+1])
	}
	n.start(true)
	t.Cleanup(func() { n.stop() })
	return n
}

func (n *node) must(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

var registry = sync.OnceValues(func() (*entity.Registry, error) { return entity.New(feature.All...) })

func (n *node) start(withIndex bool) {
	n.Helper()
	reg, err := registry()
	n.must(err)
	log := slog.New(slog.DiscardHandler)
	fatal := func(err error) { panic(err) }
	n.db, err = storage.Open(storage.Config{FS: n.disk, Dir: "store", MemTableBytes: 1 << 20, Fatal: fatal, Logger: log})
	n.must(err)
	hooked := storage.SyncHook(n.disk, func() {
		if hook := n.atSync.Load(); hook != nil {
			(*hook)()
		}
	})
	n.index, err = storage.OpenScratch(storage.Config{FS: hooked, Dir: "index", Fatal: fatal, Logger: log}, n.db)
	n.must(err)
	cfg := host.Config{
		Registry:    reg,
		Storage:     n.db,
		Clock:       &n.clock,
		TrustClock:  true,
		Log:         log,
		Tenants:     map[string]*policy.Policy{"acme": &n.policy, "other": &n.policy},
		Fatal:       fatal,
		IndexPaused: func() bool { return true },
	}
	if withIndex {
		cfg.Index = slowIndex{n.index, &n.clock}
		cfg.MaxIndexJobs = n.maxJobs
	}
	n.reader, err = host.Open(cfg)
	n.must(err)
	n.host, err = n.reader.Lead(nil, fatal)
	n.must(err)
	n.tenant, _ = n.host.Tenant("acme")
}

func (n *node) stop() {
	n.Helper()
	n.must(n.host.Stop(context.Background()))
	n.reader.Stop()
	n.must(n.index.Close())
	n.must(n.db.Close())
}

// cutPower simulates a power cut and restarts the node. If the index has pending work, the power fails during an index
// write.
func (n *node) cutPower() {
	var left *vfs.MemFS
	cut := sync.OnceFunc(func() { left = n.disk.CrashClone(vfs.CrashCloneCfg{}) })
	n.atSync.Store(&cut)
	n.host.IndexSome()
	n.atSync.Store(nil)
	cut()
	n.stop()
	n.disk = left
	n.start(true)
}

// catchUp runs the indexer until the index is up to date.
func (n *node) catchUp() {
	for n.host.IndexSome() {
	}
}

// slowly runs the given number of index commits, with one job in each.
func (n *node) slowly(commits int) {
	defer n.clock.indexDelay.Store(0)
	for range commits {
		n.clock.indexDelay.Store(int64(10 * time.Second))
		n.host.IndexSome()
	}
}

// slowIndex advances the clock by its indexDelay at the next read. Unlike a stride, this charges a job
// the same time however often other goroutines read the clock.
type slowIndex struct {
	host.IndexStore
	clock *clock
}

func (s slowIndex) Snapshot() entity.Snapshot { return slowSnapshot{s.IndexStore.Snapshot(), s.clock} }

type slowSnapshot struct {
	entity.Snapshot
	clock *clock
}

func (s slowSnapshot) Get(key []byte) ([]byte, bool, error) {
	s.clock.skipped.Add(s.clock.indexDelay.Swap(0))
	return s.Snapshot.Get(key)
}

// skip advances the clock, and waits for the work that becomes due.
func (n *node) skip(d time.Duration) {
	n.clock.skipped.Add(int64(d))
	for now := n.host.Now(); n.host.FireOverdue(now); {
		time.Sleep(time.Millisecond)
	}
	n.settle()
}

func (n *node) settle() {
	for !n.host.Settled() {
		time.Sleep(time.Millisecond)
	}
}

func (n *node) try(user string, req proto.Message) (proto.Message, error) {
	call, refused := n.host.Registry.NewInternalCall(entity.UserCaller(n.tenant, user, "phone"), req)
	if refused != nil {
		return nil, refused
	}
	return n.host.Await(call)
}

func do[Reply proto.Message](n *node, user string, req proto.Message) Reply {
	n.Helper()
	reply, err := n.try(user, req)
	n.must(err)
	return reply.(Reply)
}

// group creates an open group with some members. The first one owns it.
func (n *node) group(members ...string) uint64 {
	n.requests++
	id := do[*pb.CreateGroupResponse](n, members[0], &pb.CreateGroupRequest{
		RequestId: fmt.Sprint(n.requests),
		Name:      "Walks",
		JoinRule:  pb.JoinRule_OPEN,
	}).ConversationId
	for _, m := range members[1:] {
		do[*pb.JoinResponse](n, m, &pb.JoinRequest{ConversationId: id})
	}
	n.settle()
	return id
}

// tribe creates a public tribe with an owner and one member.
func (n *node) tribe(owner, member string) uint64 {
	id := do[*pb.CreateTribeResponse](n, owner, &pb.CreateTribeRequest{RequestId: "tribe", Name: "Walks", Visibility: pb.Conversation_PUBLIC}).ConversationId
	do[*pb.JoinResponse](n, member, &pb.JoinRequest{ConversationId: id})
	return id
}

func text(s string) *pb.Content { return pb.TextContent(s) }

// say sends a text the given number of times, and returns the last seq.
func (n *node) say(user string, in uint64, times int, s string) (seq uint64) {
	n.Helper()
	for range times {
		seq = do[*pb.SendResponse](n, user, &pb.SendRequest{ConversationId: in, Content: text(s)}).Seq
	}
	return seq
}

// findAll reads all pages of a search, in one conversation unless in is 0. It also returns the last page, and how many there were.
func (n *node) findAll(user string, in uint64, sought *pb.SearchFilter, limit uint32) (all []*pb.FoundMessage, last *pb.SearchMessagesResponse, pages int) {
	n.Helper()
	for ; pages == 0 || last.Cursor != ""; pages++ {
		var req proto.Message = &pb.SearchWithinRequest{ConversationId: in, Filter: sought, Cursor: last.GetCursor(), Limit: limit}
		if in == 0 {
			req = &pb.SearchMessagesRequest{Filter: sought, Cursor: last.GetCursor(), Limit: limit}
		}
		last = do[*pb.SearchMessagesResponse](n, user, req)
		if pages > 10_000 {
			n.Fatalf("the pages of %v do not end", sought)
		}
		all = append(all, last.Found...)
	}
	return all, last, pages
}

// wantFound checks how many messages a user's search finds.
func (n *node) wantFound(user, words string, want int) {
	n.Helper()
	if found, last, _ := n.findAll(user, 0, &pb.SearchFilter{Words: words}, 50); len(found) != want || last.Unindexed != 0 {
		n.Errorf("%s finds %d messages with %s, and %d are not indexed; want %d", user, len(found), words, last.Unindexed, want)
	}
}

// indexHas reports whether a word is in any row of the index.
func (n *node) indexHas(word string) (has bool) {
	view := n.index.Snapshot()
	n.must(view.Scan(nil, nil, false, func(_, val []byte) bool {
		has = bytes.Contains(val, []byte(word))
		return !has
	}))
	n.must(view.Close())
	return has
}

// rowsOf returns the writes that store all rows of a view.
func rowsOf(n *node, view entity.Reader) (all []entity.Write) {
	n.must(view.Scan(nil, nil, false, func(key, val []byte) bool {
		all = append(all, entity.Write{Key: bytes.Clone(key), Val: bytes.Clone(val)})
		return true
	}))
	return all
}

// logHas reports whether the message at seq contains word, ignoring read permissions.
func (n *node) logHas(in, seq uint64, word string) bool {
	view := n.db.Snapshot()
	e, err := n.host.Registry.EventAt(view, entity.JournalEntry{Ref: entity.Conversation(n.tenant, in), Seq: seq}, &n.policy)
	n.must(errors.Join(err, view.Close()))
	return e != nil && strings.Contains(e.Body.(*pb.MessageSent).GetContent().GetText().GetText(), word)
}
