package sim

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/cockroachdb/datadriven"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Stores is the number of stores of a sharded Server.
const Stores = 4

// revisionGap separates the first revisions of the stores, so that comparing two stores' revisions gives
// wrong results.
const revisionGap = 1_000_000

// scanFrames matches the stack frames between a feature's scan and its loop body.
var scanFrames = regexp.MustCompile(`\n.*(sim/model|sim/stores|slices/iter)\.go:.*`)

// StoreOf returns the store of a sharded Server that owns a shard.
func StoreOf(shard uint16) int { return int(shard) * Stores / entity.Shards }

// NewShardedServer is like NewServer, but spreads the shards over four stores with independent revisions.
// It calls report when a call, tell or timer:
//
//   - reads or writes a row of another store
//   - asks in a loop
//   - takes more sequential round trips than its method allows
//
// Every ask to another entity counts as remote, even if both entities are on the same store.
func NewShardedServer(reg *entity.Registry, report func(violation string)) *Server {
	s := NewServer(reg)
	s.network.report = report
	s.reg = reg.WithStores(&s.network).WithLoopCheck(func(stack string) {
		s.network.violate("asks in a loop; use entity.Each, AskAll, Prefetch or ReadAhead:\n%s", scanFrames.ReplaceAllString(stack, ""))
	})
	s.results = resultMap{}
	s.stores = nil
	for i := range Stores {
		s.stores = append(s.stores, &store{
			network: &s.network, rows: NewModel(), from: uint16(i * entity.Shards / Stores), to: uint16((i + 1) * entity.Shards / Stores),
			revision: uint64(i) * revisionGap, lastWrites: map[entity.Ref]uint64{},
		})
		s.commit(s.stores[i], nil)
	}
	return s
}

// runSharded runs a script on four stores. It returns each distinct violation with its first position.
func runSharded(reg *entity.Registry, directives []datadriven.TestData) (violations []string) {
	var d datadriven.TestData
	seen := map[string]bool{}
	report := func(violation string) {
		if !seen[violation] {
			seen[violation] = true
			violations = append(violations, d.Pos+": "+violation)
		}
	}
	s := NewShardedServer(reg, report)
	for _, d = range directives {
		if got, err := s.do(&d); err != nil {
			report(err.Error())
		} else if got != d.Expected {
			report(fmt.Sprintf("the output differs. On four stores:\n%son one store:\n%s", got, d.Expected))
		}
	}
	return violations
}

// Traffic describes the communication between stores during one call, including nested asks.
type Traffic struct {
	RoundTrips int // in sequence
	Batches    int
	Asks       int
}

// Traffic returns the traffic of the last call or WithView, without its tells. It is zero on a single store.
func (s *Server) Traffic() Traffic { return s.traffic }

// Rows returns the stored rows. A sharded Server returns a merged copy, whose revisions are inconsistent.
func (s *Server) Rows() *Model {
	if len(s.stores) == 1 {
		return s.stores[0].rows
	}
	all := NewModel()
	for _, st := range s.stores {
		for _, key := range st.rows.keys {
			all.put(key, st.rows.rows[key])
		}
	}
	return all
}

func (s *Server) storeOf(shard uint16) *store {
	return s.stores[int(shard)*len(s.stores)/entity.Shards]
}

// queryEnv returns the environment of a query on a store.
func (s *Server) queryEnv(st *store) entity.Env {
	env := s.env()
	if len(s.stores) > 1 {
		env.LastWrite = st.lastWrite
		env.Results = s.results
	}
	return env
}

// resultMap is an entity.ResultCache that drops nothing. Only a sharded Server has one, so each script compares
// cached results with computed ones.
type resultMap map[entity.ResultKey]any

// Get implements entity.ResultCache.
func (m resultMap) Get(key entity.ResultKey) any { return m[key] }

// Put implements entity.ResultCache.
func (m resultMap) Put(key entity.ResultKey, value any, _ int) { m[key] = value }

// commit stamps the writes with the store's next revision and stores them.
func (s *Server) commit(st *store, writes []entity.Write) {
	st.revision++
	for i := range writes {
		writes[i].SetRevision(st.revision)
		st.checkOwned("writes", writes[i].Key)
	}
	st.rows.Commit(append(slices.Clone(writes), entity.RevisionRow(st.revision, entity.CommitMeta{At: s.now})))
}

// A store holds the rows of the shards in [from, to). It reports any access to other shards.
type store struct {
	network    *network
	rows       *Model
	from, to   uint16
	revision   uint64
	lastWrites map[entity.Ref]uint64 // revision of each entity's last write
}

// Get implements entity.Reader.
func (st *store) Get(key []byte) ([]byte, bool, error) {
	st.checkOwned("reads", key)
	return st.rows.Get(key)
}

// Scan implements entity.Reader.
func (st *store) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	st.checkOwned("reads", lower)
	end := binary.BigEndian.AppendUint16(nil, st.to)
	if bytes.Compare(lower, end) < 0 && (upper == nil || bytes.Compare(upper, end) > 0) {
		st.checkOwned("reads", end)
	}
	return st.rows.Scan(lower, upper, reverse, yield)
}

func (st *store) lastWrite(ref entity.Ref) uint64 {
	st.checkOwned("reads the revision of", binary.BigEndian.AppendUint16(nil, ref.Shard()))
	return st.lastWrites[ref]
}

// checkOwned reports a key that belongs to another store. Each store has its own node rows, which follow
// the last shard.
func (st *store) checkOwned(verb string, key []byte) {
	var prefix [2]byte
	copy(prefix[:], key)
	if shard := binary.BigEndian.Uint16(prefix[:]); shard < st.from || shard >= st.to && shard < entity.Shards {
		st.network.violate("%s a row of another store; use an ask or a tell", verb)
	}
}

// network carries batches between the stores of a Server, and measures the current call.
type network struct {
	server *Server
	report func(violation string)

	method  string   // the current call
	path    []string // the methods asked in each of its sequential round trips, indented by depth
	traffic Traffic
}

// StoreOf implements entity.Stores.
func (n *network) StoreOf(shard uint16) int { return StoreOf(shard) }

// Available implements entity.Stores.
func (n *network) Available(shard uint16) bool {
	return n.server.Down == nil || !n.server.Down(StoreOf(shard))
}

// Exchange implements entity.Stores. Real stores would work in parallel, so only the batch with the most
// nested round trips adds to the path.
func (n *network) Exchange(batches []*entity.Batch) error {
	s := n.server
	before := n.path
	var methods, slowest []string
	for _, b := range batches {
		if s.Unreachable != nil && s.Unreachable(b.Store) || s.Down != nil && s.Down(b.Store) {
			return errors.New("the store is unreachable")
		}
		n.path = nil
		var out entity.Outcome
		st := s.stores[b.Store]
		b.Reply, out = s.reg.AnswerBatch(s.queryRows(st), b.Request, s.queryEnv(st))
		if out.Panic != "" {
			n.violate("panics on another store: %s", out.Panic)
		}
		if len(n.path) > len(slowest) {
			slowest = n.path
		}
		methods = append(methods, methodsOf(b)...)
	}
	n.traffic.Batches += len(batches)
	n.traffic.Asks += len(methods)
	slices.Sort(methods)
	n.path = append(before, strings.Join(slices.Compact(methods), ", "))
	for _, nested := range slowest {
		n.path = append(n.path, "  "+nested)
	}
	return nil
}

// methodsOf returns the method of each ask in a batch.
func methodsOf(b *entity.Batch) (methods []string) {
	var request pb.PeerAsks
	_ = request.UnmarshalVT(b.Request) // AnswerBatch reports a malformed request.
	for _, ask := range request.Asks {
		var call pb.PeerCall
		_ = call.UnmarshalVT(ask.Call) // As above.
		methods = append(methods, call.Method)
	}
	return methods
}

// begin starts measuring a call, a tell or a timer.
func (n *network) begin(method string) {
	n.method = method
	n.path = nil
	n.traffic = Traffic{}
}

// end checks the round trips since begin.
func (n *network) end() {
	limit := entity.MaxRoundTrips
	if m := n.server.reg.ByName(n.method); m != nil && m.ExtraRoundTrips {
		limit = entity.MaxExtraRoundTrips
	}
	n.traffic.RoundTrips = len(n.path)
	if len(n.path) > limit {
		n.violate("takes %d round trips in sequence, but the limit is %d:\n%s", len(n.path), limit, strings.Join(n.path, "\n"))
	}
}

func (n *network) violate(format string, args ...any) {
	n.report(n.method + " " + fmt.Sprintf(format, args...))
}
