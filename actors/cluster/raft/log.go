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

	"kith/actors/entity"
	"kith/actors/mutant"
	"kith/storage"
)

// EntryID identifies a log entry.
type EntryID struct{ Index, Term uint64 }

// First is where the log of every group begins: the machine that founds it is its first snapshot.
var First = EntryID{Index: 1, Term: 1}

// A Log has the entries of one member, and its vote. It is a store of its own, so that it notices damage, a stuck disk and
// a copied folder like the main one does, and can be purged. Its rows are
//
//	'b'          index(8) term(8)           the last entry that it has dropped
//	'h'          term(8) vote(8) commit(8)
//	'e' index(8) term(8) type(1) data
//
// It implements raft.Storage. One goroutine writes it, and any number read.
type Log struct {
	db     *storage.DB
	mutant mutant.Switch
	state  hardState // the writer's; the commit may be newer than on the disk

	mu     sync.RWMutex // guards what is below
	begin  EntryID
	slots  []slot // of the entries after begin
	cached int    // the first slot with an entry
}

type hardState struct{ term, vote, commit uint64 }

// A slot is what is always in memory of an entry.
type slot struct {
	term  uint64
	end   int64     // the bytes of the entries up to its end, since some earlier one
	entry *pb.Entry // only of the latest ones
}

const (
	// cacheBytes is how much of the log's end is in memory. 16 MiB: a second of a busy server, and what may be on its way to a follower.
	cacheBytes = 16 << 20
	// entryBytes is what an entry counts beside its data.
	entryBytes = 64
)

var beginKey, stateKey = []byte{'b'}, []byte{'h'}

func entryKey(index uint64) []byte { return binary.BigEndian.AppendUint64([]byte{'e'}, index) }

func encodeUint64s(all ...uint64) (b []byte) {
	for _, w := range all {
		b = binary.BigEndian.AppendUint64(b, w)
	}
	return b
}

func uint64At(b []byte, i int) uint64 { return binary.BigEndian.Uint64(b[8*i:]) }

// OpenLog reads the log in a store, which is empty for a new member.
func OpenLog(db *storage.DB) (*Log, error) {
	l := &Log{db: db}
	var bad error
	end := int64(0)
	err := db.Scan(nil, nil, false, func(key, val []byte) bool {
		switch {
		case bytes.Equal(key, beginKey) && len(val) == 16:
			l.begin = EntryID{uint64At(val, 0), uint64At(val, 1)}
		case bytes.Equal(key, stateKey) && len(val) == 24:
			l.state = hardState{uint64At(val, 0), uint64At(val, 1), uint64At(val, 2)}
		case bytes.Equal(key, entryKey(l.last()+1)) && len(val) > 8:
			end += int64(len(val[9:])) + entryBytes
			l.slots = append(l.slots, slot{term: uint64At(val, 0), end: end})
		default:
			bad = fmt.Errorf("%w: after entry %d it has the row %x", storage.ErrDamaged, l.last(), key)
		}
		return bad == nil
	})
	if l.cached = len(l.slots); err != nil || bad != nil {
		return nil, fmt.Errorf("read the cluster's log: %w", errors.Join(err, bad))
	}
	return l, nil
}

// reconcile makes the log fit a machine that has applied an entry. If it lacks that entry, the machine is a copy of another
// member's, and nothing in the log counts any more. The vote stays.
func (l *Log) reconcile(applied EntryID) error {
	if applied.Index < l.begin.Index {
		return ErrBehind
	}
	if l.state.term < applied.Term || l.mutant.Is(mutant.VoteNotKept) {
		l.state.term, l.state.vote = max(applied.Term, l.Last().Term), 0
	}
	if term, err := l.Term(applied.Index); err == nil && term == applied.Term {
		l.state.commit = max(l.state.commit, applied.Index)
		return nil
	}
	l.begin, l.slots, l.cached, l.state.commit = applied, nil, 0, applied.Index
	return l.db.Commit([]entity.Write{{Key: entryKey(0), End: entryKey(math.MaxUint64)}, l.beginRow(applied), l.stateRow()})
}

func (l *Log) beginRow(p EntryID) entity.Write {
	return entity.Write{Key: beginKey, Val: encodeUint64s(p.Index, p.Term)}
}

func (l *Log) stateRow() entity.Write {
	return entity.Write{Key: stateKey, Val: encodeUint64s(l.state.term, l.state.vote, l.state.commit)}
}

// write stores what some messages of raft ask for, with one fsync. A commit alone is not worth one.
func (l *Log) write(asked []*pb.Message) error {
	var writes []entity.Write
	promised, last := false, l.Last().Index
	for _, m := range asked {
		if m.Term != nil {
			promised = promised || m.GetTerm() != l.state.term || m.GetVote() != l.state.vote
			l.state = hardState{m.GetTerm(), m.GetVote(), m.GetCommit()}
		}
		for _, e := range m.Entries {
			if e.GetIndex() <= last { // Another leader has other entries here.
				writes = append(writes, entity.Write{Key: entryKey(e.GetIndex()), End: entryKey(last + 1)})
			}
			val := append(binary.BigEndian.AppendUint64(make([]byte, 0, 9+len(e.Data)), e.GetTerm()), byte(e.GetType()))
			writes, last = append(writes, entity.Write{Key: entryKey(e.GetIndex()), Val: append(val, e.Data...)}), e.GetIndex()
		}
	}
	if len(writes) == 0 && !promised {
		return nil
	}
	commit := l.db.Commit
	if l.mutant.Is(mutant.LogNotSynced) {
		commit = l.db.Apply
	}
	if err := commit(append(writes, l.stateRow())); err != nil {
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

// add adds the slot of an entry, in place of all from its index on. l.mu is held.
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

// trim drops the entries up to one.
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
	l.slots, l.cached = l.slots[n:], max(0, l.cached-n)
	row := l.beginRow(l.begin)
	l.mu.Unlock()
	return l.db.Commit([]entity.Write{{Key: entryKey(from), End: entryKey(through + 1)}, row, l.stateRow()})
}

// TrimIndex returns the last entry after which the log has more than so many bytes, or the last one that it has dropped.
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

// Last returns the last entry that is durable.
func (l *Log) Last() EntryID {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if len(l.slots) == 0 {
		return l.begin
	}
	return EntryID{l.last(), l.slots[len(l.slots)-1].term}
}

// LastTrimmed returns the last entry that it has dropped.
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

// Entries implements raft.Storage: it returns those in [from, to), and after the first only as many as have so many bytes.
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
		if size += uint64(len(e.Data)) + entryBytes; size <= most || len(all) == 0 {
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

// EntriesAfter yields the data of all entries after one, committed or not, with whether they change the members. It is for the last
// survivor of a group: any of them may have been acknowledged.
func (l *Log) EntriesAfter(applied EntryID, yield func(Entry) error) error {
	if err := l.reconcile(applied); err != nil {
		return err
	}
	for next := applied.Index + 1; next <= l.Last().Index; {
		some, err := l.Entries(next, l.Last().Index+1, cacheBytes)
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
	members *pb.ConfState // guarded by the Member's mu
	fail    func(error)
}

// InitialState implements raft.Storage.
func (g *raftStorage) InitialState() (*pb.HardState, *pb.ConfState, error) {
	return &pb.HardState{Term: new(g.state.term), Vote: new(g.state.vote), Commit: new(g.state.commit)}, g.members, nil
}

// Snapshot implements raft.Storage. It only says where the log begins.
func (g *raftStorage) Snapshot() (*pb.Snapshot, error) {
	begin := g.LastTrimmed()
	return &pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: &begin.Index, Term: &begin.Term, ConfState: g.members}}, nil
}

// Entries reports a disk that cannot be read, at which raft only panics.
func (g *raftStorage) Entries(from, to, most uint64) ([]*pb.Entry, error) {
	all, err := g.Log.Entries(from, to, most)
	if err != nil && err != raft.ErrCompacted && err != raft.ErrUnavailable {
		g.fail(fmt.Errorf("read the cluster's log: %w", err))
	}
	return all, err
}
