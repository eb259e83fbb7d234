package host

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/test/mutant"
)

// These mutants are in the simulated network and clients, so they need no build tag.
const (
	scalarToken         mutant.ID = "scalar-token"          // a sync token has the user's revision for every set
	loginTwoSnapshots   mutant.ID = "login-two-snapshots"   // a login reads the user's position later than their chats
	checksOwnOutbox     mutant.ID = "checks-own-outbox"     // an inbox row is swept without asking the sender's set
	acceptsOldStream    mutant.ID = "accepts-old-stream"    // the tells of a broken stream still arrive later
	errorReachesHandler mutant.ID = "error-reaches-handler" // an unreachable set's entities look like missing ones
)

// A setsSimulation runs the real features on one thread, in a cluster that grows to three replica sets. Leaders
// crash, tell streams break, and sets become unreachable. Users create groups, write, sync and log in.
type setsSimulation struct {
	t      *testing.T
	rand   *rand.Rand
	mutant mutant.ID
	shards entity.ShardMap
	sets   []*simSet
	late   []simTell
	users  []*simUser
	err    error

	// The oracle's view of the durable state.
	heads map[uint64]uint64 // the last message of each conversation
	unrun map[pair][]uint64 // the numbers of the tells that have yet to run, in order
}

type simUser struct {
	entity.Caller
	joined []entity.Subscription
	token  string
	synced map[uint64]uint64 // the last seq that a sync has reported for each conversation
}

func simulateSets(t *testing.T, registry *entity.Registry, seed uint64, active mutant.ID) error {
	const users, stepsPerStage = 4, 1000
	s := &setsSimulation{t: t, rand: rand.New(rand.NewPCG(seed, 0)), mutant: active, heads: map[uint64]uint64{}, unrun: map[pair][]uint64{}}
	first := &simSet{node: newNode(t, func(c *Config) { c.Registry = registry }), s: s}
	s.sets = append(s.sets, first)
	first.restart(0)
	for i := range users {
		s.users = append(s.users, &simUser{Caller: first.caller("zeta", fmt.Sprint("user", seed, "-", i)), synced: map[uint64]uint64{}})
		s.submit(s.users[i], &pb.ConnectDeviceRequest{}, func(entity.Result) {})
	}
	first.settle()
	for i := 0; i < 3*stepsPerStage && s.err == nil; i++ {
		s.step()
		if i == stepsPerStage/4 || i == stepsPerStage {
			s.split(s.sets[len(s.sets)-1])
		}
	}
	s.finish()
	return s.err
}

func (s *setsSimulation) fail(format string, args ...any) {
	s.err = cmp.Or(s.err, fmt.Errorf(format, args...))
}

func (s *setsSimulation) owner(ref entity.Ref) *simSet { return s.ownerOfShard(ref.Shard()) }

func (s *setsSimulation) ownerOfShard(shard uint16) *simSet {
	return s.sets[slices.IndexFunc(s.sets, func(n *simSet) bool { return n.Owned().Has(shard) })]
}

func (s *setsSimulation) step() {
	n := s.sets[s.rand.IntN(len(s.sets))]
	u := s.users[s.rand.IntN(len(s.users))]
	switch p := s.rand.IntN(100); {
	case p < 2:
		n.restart(n.Owned().First)
		n.Tick()
	case p < 4:
		n.breakStreams()
	case p < 6:
		n.cutOff = s.rand.IntN(4) == 0
	case p < 10:
		s.passTime(retryAfter)
	case p < 13:
		s.submit(u, &pb.CreateGroupRequest{RequestId: fmt.Sprint(s.rand.Uint64()), Name: "Club"}, func(entity.Result) {})
	case p < 20 && len(u.joined) > 0:
		s.submit(u, &pb.SendRequest{ConversationId: u.joined[s.rand.IntN(len(u.joined))].Ref.ID, Content: pb.TextContent("hi")}, func(entity.Result) {})
	case p < 23:
		s.sync(u)
	case p < 26:
		s.logIn(u)
	case p < 50:
		n.deliverTell()
	case p < 75:
		n.run()
		n.answer()
	default:
		n.commit()
	}
}

func (s *setsSimulation) passTime(d time.Duration) {
	for _, n := range s.sets {
		n.pass(d)
		n.Tick()
	}
}

func (s *setsSimulation) split(old *simSet) {
	owned := old.Owned()
	moved := entity.ShardRange{First: (owned.First + owned.End) / 2, End: owned.End}
	n := &simSet{node: newNode(s.t, func(c *Config) { c.Registry = old.Registry }), s: s}
	var rows []entity.Write
	err := old.store.Rows().Scan(nil, nil, false, func(key, val []byte) bool {
		rows = append(rows, entity.Write{Key: bytes.Clone(key), Val: append([]byte{}, val...)})
		return true
	})
	s.err = errors.Join(s.err, err, n.store.Commit(rows))
	for _, other := range s.sets {
		other.UpdateOwnership(moved, false)
	}
	s.shards = s.shards.With(moved)
	s.sets = append(s.sets, n)
	n.wall = old.wall
	old.restart(owned.First)
	n.restart(moved.First)
	s.err = errors.Join(s.err, old.store.Commit(old.Owned().DropOthers()), n.store.Commit(moved.DropOthers()))
}

// finish runs without faults until the hourly sweep is over. No tell and no inbox row may remain.
func (s *setsSimulation) finish() {
	for _, wait := range []time.Duration{0, maxRetryAfter, maxRetryAfter, deadLetterSweepInterval, maxRetryAfter, maxRetryAfter} {
		for _, n := range s.sets {
			n.cutOff = false
		}
		s.passTime(wait)
		for i := range 100 * len(s.sets) {
			s.sets[i%len(s.sets)].deliverTell()
			s.sets[i%len(s.sets)].settle()
		}
	}
	for _, m := range s.late {
		s.owner(m.op.Target(m.tell)).RunTell(m.op, m.tell, m.done)
	}
	for _, n := range s.sets {
		n.settle()
		err := new(entity.InboxScan).Next(n.store.Rows(), math.MaxInt, func(t *entity.Tell) { s.fail("%v keeps an inbox row for %v", t.Call.To, t.From) })
		s.err = cmp.Or(s.err, err)
	}
	for of, numbers := range s.unrun {
		if len(numbers) > 0 {
			s.fail("the tells %v from %v to %v are lost", numbers, of.from, of.to)
		}
	}
}

func (s *setsSimulation) submit(u *simUser, req proto.Message, done func(entity.Result)) {
	call, err := s.sets[0].Registry.NewInternalCall(u.Caller, req)
	if err != nil {
		s.t.Fatal(err)
	}
	s.owner(call.To).Submit(call, done)
}

func (s *setsSimulation) committed(out *entity.Outcome) {
	for _, t := range out.Tells {
		s.unrun[pairOf(t)] = append(s.unrun[pairOf(t)], t.Number)
	}
	for _, e := range out.Events {
		switch body := e.Body.(type) {
		case *pb.MessageSent:
			s.heads[e.Ref.ID] = e.Seq
		case *pb.DialogJoined:
			u := s.users[slices.IndexFunc(s.users, func(u *simUser) bool { return u.Ref() == e.Ref })]
			u.joined = append(u.joined, entity.Subscription{Ref: entity.Conversation(u.Tenant, body.ConversationId), JoinSeq: e.Seq})
		}
	}
}

func (s *setsSimulation) tellRan(t *entity.Tell) {
	if unrun := s.unrun[pairOf(t)]; len(unrun) > 0 && unrun[0] == t.Number {
		s.unrun[pairOf(t)] = unrun[1:]
	} else {
		s.fail("tell %d from %v to %v ran twice or out of order", t.Number, t.From, t.Call.To)
	}
}

// sync checks that a sync either fails as overloaded, or reports every message so far.
func (s *setsSimulation) sync(u *simUser) {
	for more := true; more; {
		var result entity.Result
		s.submit(u, &pb.SyncRequest{Token: u.token, Events: 1}, func(r entity.Result) { result = r })
		s.owner(u.Ref()).answer()
		if result.Err != nil {
			if result.Err.Code != entity.Overloaded {
				s.fail("sync: %v", result.Err)
			}
			return
		}
		page := result.Reply.(*pb.SyncResponse)
		if page.Reset_ && u.token != "" {
			s.fail("sync rejected a token")
		}
		for _, d := range page.Dialogs {
			u.synced[d.Dialog.ConversationId] = d.Dialog.State.GetHead()
		}
		u.token = page.Token
		more = page.More
	}
	for _, f := range u.joined {
		if u.synced[f.Ref.ID] < s.heads[f.Ref.ID] {
			s.fail("sync missed a message: %v is at %d, want %d", f.Ref, u.synced[f.Ref.ID], s.heads[f.Ref.ID])
		}
	}
}

// logIn checks that a device gets a position in every chat whose DialogJoined it will not receive.
func (s *setsSimulation) logIn(u *simUser) {
	home := s.owner(u.Ref())
	read := func() entity.InitialPositions {
		v := home.beginRead(home.store.Snapshot())
		defer v.end()
		return v.initialPositions(u.Caller, nil, home.Policy(u.Tenant), false)
	}
	w := read()
	home.commit()
	if s.mutant == loginTwoSnapshots {
		w.Positions[0] = read().Positions[0]
	}
	for _, f := range w.Elsewhere {
		s.owner(f.Ref).SubscribedPositions(u.Caller, nil, []entity.Subscription{f}, nil, func(more entity.InitialPositions) {
			w.Positions = append(w.Positions, more.Positions...)
		})
		s.owner(f.Ref).answer()
	}
	for _, f := range u.joined {
		has := func(p entity.Position) bool {
			return p.Ref == f.Ref && p.Err == nil && p.Head >= s.heads[f.Ref.ID] || p.Ref == f.Ref && home.Owns(p.Ref)
		}
		if f.JoinSeq <= w.Positions[0].Head && !slices.ContainsFunc(w.Positions, has) {
			s.fail("login lacks a channel: %v", f.Ref)
		}
	}
}

func TestSimulatedSets_BehaveLikeOneServer(t *testing.T) {
	const seeds = 10
	registry, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	firstFailure := func(active mutant.ID) (err error) {
		for seed := uint64(1); seed <= seeds; seed++ {
			if err = simulateSets(t, registry, seed, active); err != nil {
				return fmt.Errorf("seed %d: %w", seed, err)
			}
		}
		return nil
	}
	if err := firstFailure(mutant.None); err != nil {
		t.Fatal(err)
	}
	for id, want := range map[mutant.ID]string{
		scalarToken:         "sync missed",
		loginTwoSnapshots:   "login lacks",
		checksOwnOutbox:     "ran twice",
		acceptsOldStream:    "ran twice",
		errorReachesHandler: "sync missed",
	} {
		if err := firstFailure(id); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the mutant %s fails with %v, want %q", id, err, want)
		}
	}
}
