package raft

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"kith.example/actors/entity"
	"kith.example/storage"
	"kith.example/storage/keyring"
)

// A disk holds the store of a Raft log.
type disk struct {
	t    *testing.T
	fs   *vfs.MemFS
	db   *storage.DB
	keys *keyring.Keyring
}

func newDisk(t *testing.T) *disk {
	return &disk{t: t, fs: vfs.NewCrashableMem(), keys: keyring.InMemory()}
}

func (d *disk) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// open opens the log, as after a power cut.
func (d *disk) open() *Log {
	d.fs = d.fs.CrashClone(vfs.CrashCloneCfg{})
	db, err := storage.Open(storage.Config{FS: d.fs, Dir: "log", Keys: d.keys, MemTableBytes: 1 << 20, CacheBytes: 1 << 20})
	d.must(err)
	d.db = db
	d.t.Cleanup(func() { d.must(db.Close()) })
	l, err := OpenLog(db)
	d.must(err)
	return l
}

// appending returns the messages that append entries of the given term, starting at index from.
func appending(term, from uint64, data ...string) []*pb.Message {
	m := &pb.Message{Term: &term, Vote: new(uint64(7)), Commit: new(First.Index)}
	for i, text := range data {
		m.Entries = append(m.Entries, &pb.Entry{Index: new(from + uint64(i)), Term: &term, Data: []byte(text)})
	}
	return []*pb.Message{m}
}

// filled returns a log with the entries 2 to 5, of term 2.
func (d *disk) filled() *Log {
	l := d.open()
	d.must(errors.Join(l.reconcile(First), l.write(appending(2, 2, "a", "b", "c", "d"))))
	return l
}

// text formats a log's start, entries and vote.
func (d *disk) text(l *Log) string {
	text := fmt.Sprint(l.LastTrimmed())
	for next := l.LastTrimmed().Index + 1; next <= l.Last().Index; {
		some, err := l.Entries(next, l.Last().Index+1, math.MaxUint64)
		d.must(err)
		for _, e := range some {
			text += fmt.Sprintf(" %d/%d:%.3s", e.GetIndex(), e.GetTerm(), e.Data)
		}
		next += uint64(len(some))
	}
	return text + fmt.Sprintf(" vote %d/%d", l.state.vote, l.state.term)
}

func TestLog_SurvivesPowerCut(t *testing.T) {
	for _, c := range []struct {
		name string
		do   func(*Log) error
		want string
	}{
		{"entries", func(*Log) error { return nil }, "{1 1} 2/2:a 3/2:b 4/2:c 5/2:d vote 7/2"},
		{"a vote alone", func(l *Log) error { return l.write(appending(3, 0)) }, "{1 1} 2/2:a 3/2:b 4/2:c 5/2:d vote 7/3"},
		{"another leader's end", func(l *Log) error { return l.write(appending(3, 3, "x")) }, "{1 1} 2/2:a 3/3:x vote 7/3"},
		{"two ends in one write", func(l *Log) error {
			return l.write(append(appending(2, 6, "e", "f"), appending(3, 5, "x")...))
		}, "{1 1} 2/2:a 3/2:b 4/2:c 5/3:x vote 7/3"},
		{"a trim", func(l *Log) error { return l.trim(3) }, "{3 2} 4/2:c 5/2:d vote 7/2"},
		{"a trim of all", func(l *Log) error { return l.trim(5) }, "{5 2} vote 7/2"},
		{"a machine with one of its entries", func(l *Log) error { return l.reconcile(EntryID{4, 2}) }, "{1 1} 2/2:a 3/2:b 4/2:c 5/2:d vote 7/2"},
		{"a copy from beyond its end", func(l *Log) error { return l.reconcile(EntryID{9, 2}) }, "{9 2} vote 7/2"},
		{"a copy with another entry", func(l *Log) error { return l.reconcile(EntryID{4, 3}) }, "{4 3} vote 0/3"},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := newDisk(t)
			l := d.filled()
			d.must(c.do(l))
			if before, after := d.text(l), d.text(d.open()); before != c.want || after != c.want {
				t.Errorf("the log is %q, and %q after the cut, want %q", before, after, c.want)
			}
		})
	}
}

func TestLog_ReportsMissingEntries(t *testing.T) {
	d := newDisk(t)
	l := d.filled()
	d.must(l.trim(3))
	second := func(_ any, err error) error { return err }
	for i, c := range []struct{ got, want error }{
		{second(l.Term(2)), raft.ErrCompacted},
		{second(l.Term(3)), nil},
		{second(l.Term(6)), raft.ErrUnavailable},
		{second(l.Entries(3, 5, 1)), raft.ErrCompacted},
		{second(l.Entries(4, 7, 1)), raft.ErrUnavailable},
		{l.reconcile(EntryID{2, 2}), ErrBehind},
	} {
		if c.got != c.want {
			t.Errorf("case %d: the error is %v, want %v", i, c.got, c.want)
		}
	}
}

func TestLog_CountsEntryBytes(t *testing.T) {
	const each = 1000
	d := newDisk(t)
	l := d.filled()
	data := strings.Repeat("x", each-entryBytes)
	d.must(l.write(appending(2, 2, data, data, data, data)))
	for _, l := range []*Log{l, d.open()} { // Check the log in memory, and again after reopening it.
		for most, want := range map[uint64]int{0: 1, 2*each - 1: 1, 2 * each: 2, 9 * each: 4} {
			if got, err := l.Entries(2, 6, most); len(got) != want {
				t.Errorf("%d bytes are %d entries (%v), want %d", most, len(got), err, want)
			}
		}
		if got := l.TrimIndex(each + each/2); got != 3 {
			t.Errorf("an entry and a half are after entry %d, want 3", got)
		}
	}
}

func TestLog_GapIsDamage(t *testing.T) {
	d := newDisk(t)
	d.filled()
	d.must(d.db.Commit([]entity.Write{{Key: entryKey(3)}}))
	if _, err := OpenLog(d.db); !errors.Is(err, storage.ErrDamaged) {
		t.Errorf("the error is %v, want ErrDamaged", err)
	}
}
