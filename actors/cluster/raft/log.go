package raft

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"sync"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"kith.example/actors/entity"
	"kith.example/storage"
)

// EntryID identifies a log entry.
type EntryID struct{ Index, Term uint64 }

// First is the position at which every group's log starts. The founding member's state machine serves as
// the snapshot at this position.
var First = EntryID{Index: 1, Term: 1}

// Log persists a member's entries and hard state. It uses a separate storage.DB, which provides purging
// and detects corruption, disk stalls and copied directories. The rows are:
//
//	'b'           index(8) term(8)           last compacted entry
//	'g'           group(8)                   see Config.Group; absent if zero
//	'h'           term(8) vote(8) commit(8)  hard state
//	'e' index(8)  term(8) type(1) data       log entry
//
// Log implements the log methods of raft.Storage. It supports one writer and any number of concurrent
// readers.
type Log struct {
	db    *storage.DB
	group uint64    // owned by the writer
	state hardState // owned by the writer; commit may be ahead of the value on disk

	mu     sync.RWMutex // guards the fields below
	begin  EntryID
	slots  []slot // one per entry after begin
	cached int    // index of the first slot with a cached entry
}

type hardState struct{ term, vote, commit uint64 }

// slot is the in-memory metadata of a log entry.
type slot struct {
	term  uint64
	end   int64     // cumulative size through this entry; only differences are meaningful
	entry *pb.Entry // nil once evicted from the cache
}

const (
	// cacheBytes is how much of the log's tail is cached in memory. It covers about one second on a busy
	// server, and all entries in flight to a follower.
	cacheBytes = 16 << 20
	// entryBytes is the estimated overhead per entry.
	entryBytes = 64
)

var beginKey, groupKey, stateKey = []byte{'b'}, []byte{'g'}, []byte{'h'}

func entryKey(index uint64) []byte { return binary.BigEndian.AppendUint64([]byte{'e'}, index) }

func encodeUint64s(all ...uint64) (b []byte) {
	for _, w := range all {
		b = binary.BigEndian.AppendUint64(b, w)
	}
	return b
}

func uint64At(b []byte, i int) uint64 { return binary.BigEndian.Uint64(b[8*i:]) }

// OpenLog loads the log stored in db. For a new member, pass an empty db.
func OpenLog(db *storage.DB) (*Log, error) {
	l := &Log{db: db}
	var bad error
	end := int64(0)
	err := db.Scan(nil, nil, false, func(key, val []byte) bool {
		switch {
		case bytes.Equal(key, beginKey) && len(val) == 16:
			l.begin = EntryID{uint64At(val, 0), uint64At(val, 1)}
		case bytes.Equal(key, groupKey) && len(val) == 8:
			l.group = uint64At(val, 0)
		case bytes.Equal(key, stateKey) && len(val) == 24:
			l.state = hardState{uint64At(val, 0), uint64At(val, 1), uint64At(val, 2)}
		case bytes.Equal(key, entryKey(l.last()+1)) && len(val) > 8:
			end += int64(len(val[9:])) + entryBytes
			l.slots = append(l.slots, slot{term: uint64At(val, 0), end: end})
		default:
			bad = fmt.Errorf("%w: entry %d is followed by unexpected key %x", storage.ErrDamaged, l.last(), key)
		}
		return bad == nil
	})
	l.cached = len(l.slots)
	if err != nil || bad != nil {
		return nil, fmt.Errorf("read the Raft log: %w", errors.Join(err, bad))
	}
	return l, nil
}

// reconcile aligns the log with the state machine's last applied entry. If the log lacks that entry, the
// state machine was restored from a snapshot, so reconcile discards all entries but keeps the vote.
func (l *Log) reconcile(applied EntryID) error {
	if applied.Index < l.begin.Index {
		return ErrBehind
	}
	if l.state.term < applied.Term {
		l.state.term = max(applied.Term, l.Last().Term)
		l.state.vote = 0
	}
	if term, err := l.Term(applied.Index); err == nil && term == applied.Term {
		l.state.commit = max(l.state.commit, applied.Index)
		return nil
	}
	return l.db.Commit(l.reset(applied))
}

// joinGroup discards the entries and the vote if they belong to another group.
func (l *Log) joinGroup(group uint64, applied EntryID) error {
	switch {
	case group == l.group:
		return nil
	case group < l.group: // Only the state machine was rolled back, so the log's promises still count.
		return ErrRolledBack
	}
	l.group = group
	l.state = hardState{term: applied.Term}
	return l.db.Commit(append(l.reset(applied), entity.Write{Key: groupKey, Val: encodeUint64s(group)}))
}

// reset empties the log, so that it starts after applied. The caller must commit the writes.
func (l *Log) reset(applied EntryID) []entity.Write {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.begin = applied
	l.slots = nil
	l.cached = 0
	l.state.commit = applied.Index
	return []entity.Write{{Key: entryKey(0), End: entryKey(math.MaxUint64)}, l.beginRow(applied), l.stateRow()}
}

func (l *Log) beginRow(p EntryID) entity.Write {
	return entity.Write{Key: beginKey, Val: encodeUint64s(p.Index, p.Term)}
}

func (l *Log) stateRow() entity.Write {
	return entity.Write{Key: stateKey, Val: encodeUint64s(l.state.term, l.state.vote, l.state.commit)}
}

// write persists the entries and hard state in Raft's storage messages with a single fsync. It skips the
// write if only the commit index changed.
func (l *Log) write(asked []*pb.Message) error {
	var writes []entity.Write
	promised := false
	last := l.Last().Index
	for _, m := range asked {
		if m.Term != nil {
			promised = promised || m.GetTerm() != l.state.term || m.GetVote() != l.state.vote
			l.state = hardState{m.GetTerm(), m.GetVote(), m.GetCommit()}
		}
		for _, e := range m.Entries {
			if e.GetIndex() <= last { // Truncate the entries that conflict with the new leader's.
				writes = append(writes, entity.Write{Key: entryKey(e.GetIndex()), End: entryKey(last + 1)})
			}
			val := append(binary.BigEndian.AppendUint64(make([]byte, 0, 9+len(e.Data)), e.GetTerm()), byte(e.GetType()))
			writes = append(writes, entity.Write{Key: entryKey(e.GetIndex()), Val: append(val, e.Data...)})
			last = e.GetIndex()
		}
	}
	if len(writes) == 0 && !promised {
		return nil
	}
	if err := l.db.Commit(append(writes, l.stateRow())); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range asked {
		for _, e := range m.Entries {
			l.add(e)
		}
	}
	return nil
}

// add appends a slot for e, replacing any slots at or after its index. The caller must hold l.mu.
func (l *Log) add(e *pb.Entry) {
	l.slots = l.slots[:e.GetIndex()-l.begin.Index-1]
	s := slot{term: e.GetTerm(), end: int64(len(e.Data)) + entryBytes, entry: e}
	if n := len(l.slots); n > 0 {
		s.end += l.slots[n-1].end
	}
	l.cached = min(l.cached, len(l.slots))
	for l.slots = append(l.slots, s); s.end-l.slots[l.cached].end > cacheBytes; l.cached++ {
		l.slots[l.cached].entry = nil
	}
}

// trim deletes all entries up to and including index through.
func (l *Log) trim(through uint64) error {
	l.mu.Lock()
	from := l.begin.Index + 1
	if through < from {
		l.mu.Unlock()
		return nil
	}
	n := int(through - l.begin.Index)
	l.begin = EntryID{through, l.slots[n-1].term}
	clear(l.slots[:n])
	l.slots = l.slots[n:]
	l.cached = max(0, l.cached-n)
	row := l.beginRow(l.begin)
	l.mu.Unlock()
	return l.db.Commit([]entity.Write{{Key: entryKey(from), End: entryKey(through + 1)}, row, l.stateRow()})
}

// TrimIndex returns the highest index that can be trimmed while retaining more than the given number of
// bytes. If the log is too short, it returns the last trimmed index.
func (l *Log) TrimIndex(bytes int64) uint64 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	n := 0
	for n < len(l.slots) && l.slots[len(l.slots)-1].end-l.slots[n].end > bytes {
		n++
	}
	return l.begin.Index + uint64(n)
}

func (l *Log) last() uint64 { return l.begin.Index + uint64(len(l.slots)) }

// Last returns the ID of the last durable entry.
func (l *Log) Last() EntryID {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if len(l.slots) == 0 {
		return l.begin
	}
	return EntryID{l.last(), l.slots[len(l.slots)-1].term}
}

// LastTrimmed returns the ID of the last entry removed by log compaction.
func (l *Log) LastTrimmed() EntryID {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.begin
}

// FirstIndex implements raft.Storage.
func (l *Log) FirstIndex() (uint64, error) { return l.LastTrimmed().Index + 1, nil }

// LastIndex implements raft.Storage.
func (l *Log) LastIndex() (uint64, error) { return l.Last().Index, nil }

// Term implements raft.Storage.
func (l *Log) Term(index uint64) (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	switch {
	case index < l.begin.Index:
		return 0, raft.ErrCompacted
	case index > l.last():
		return 0, raft.ErrUnavailable
	case index == l.begin.Index:
		return l.begin.Term, nil
	}
	return l.slots[index-l.begin.Index-1].term, nil
}

// Entries implements raft.Storage. It returns entries in [from, to) up to a total size of most bytes, but
// always at least one entry.
func (l *Log) Entries(from, to, most uint64) (all []*pb.Entry, err error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if from <= l.begin.Index {
		return nil, raft.ErrCompacted
	}
	if to > l.last()+1 {
		return nil, raft.ErrUnavailable
	}
	size := uint64(0)
	take := func(e *pb.Entry) bool {
		size += uint64(len(e.Data)) + entryBytes
		if size <= most || len(all) == 0 {
			all = append(all, e)
		}
		return size < most
	}
	if cached := l.begin.Index + 1 + uint64(l.cached); from < cached {
		err = l.db.Scan(entryKey(from), entryKey(min(to, cached)), false, func(key, val []byte) bool {
			return take(&pb.Entry{Index: new(uint64At(key[1:], 0)), Term: new(uint64At(val, 0)), Type: new(pb.EntryType(val[8])), Data: bytes.Clone(val[9:])})
		})
		return all, err
	}
	for i := from; i < to && take(l.slots[i-l.begin.Index-1].entry); i++ {
	}
	return all, nil
}

// EntriesAfter calls yield for every entry after applied, including uncommitted entries. It is used to
// recover from a loss of quorum, when any entry may have been acknowledged to a client.
func (l *Log) EntriesAfter(applied EntryID, yield func(Entry) error) error {
	if err := l.reconcile(applied); err != nil {
		return err
	}
	return l.Range(applied.Index, l.Last().Index, yield)
}

// Range calls yield for the entries after one index and up to another. It fails if any was trimmed.
func (l *Log) Range(after, through uint64, yield func(Entry) error) error {
	for next := after + 1; next <= through; {
		some, err := l.Entries(next, through+1, cacheBytes)
		for i := 0; i < len(some) && err == nil; i, next = i+1, next+1 {
			var e Entry
			if e, _, err = entryOf(some[i]); err == nil {
				err = yield(e)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// raftStorage implements raft.Storage by adding the membership to a Log.
type raftStorage struct {
	*Log
	members *pb.ConfState // guarded by Member.mu
	fail    func(error)
}

// InitialState implements raft.Storage.
func (g *raftStorage) InitialState() (*pb.HardState, *pb.ConfState, error) {
	return &pb.HardState{Term: new(g.state.term), Vote: new(g.state.vote), Commit: new(g.state.commit)}, g.members, nil
}

// Snapshot implements raft.Storage. The snapshot contains no data, only the membership and the position at
// which the log starts.
func (g *raftStorage) Snapshot() (*pb.Snapshot, error) {
	begin := g.LastTrimmed()
	return &pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: &begin.Index, Term: &begin.Term, ConfState: g.members}}, nil
}

// Entries implements raft.Storage. It reports disk errors to g.fail, because etcd's Raft would only panic.
func (g *raftStorage) Entries(from, to, most uint64) ([]*pb.Entry, error) {
	all, err := g.Log.Entries(from, to, most)
	if err != nil && err != raft.ErrCompacted && err != raft.ErrUnavailable {
		g.fail(fmt.Errorf("read the Raft log: %w", err))
	}
	return all, err
}
