package storage

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/kv"
)

// The benchmarks write rows like those of messages: 150 bytes, with keys of 24 bytes
// that increase within each of 20,000 conversations, on the disk of $TMPDIR.
const (
	benchConversations = 20_000
	benchValueBytes    = 150
)

// messageGenerator generates the rows of messages in random conversations.
type messageGenerator struct {
	rng  *rand.Rand
	text []byte
	next [benchConversations]uint64
}

func newMessages() *messageGenerator {
	m := &messageGenerator{rng: rand.New(rand.NewPCG(1, 2)), text: make([]byte, 1<<20)}
	for i := range m.text { // words of few letters, which compress like text
		m.text[i] = "etaoin shrdlu"[m.rng.IntN(13)]
	}
	return m
}

func messageKey(conversation, seq uint64) []byte {
	k := make([]byte, 24)
	const shards = 64
	binary.BigEndian.PutUint16(k, uint16(conversation%shards))
	binary.BigEndian.PutUint64(k[7:], conversation)
	k[15] = 1
	binary.BigEndian.PutUint64(k[16:], seq)
	return k
}

func (m *messageGenerator) write() kv.Write {
	c := m.rng.Uint64N(benchConversations)
	m.next[c]++
	at := m.rng.IntN(len(m.text) - benchValueBytes)
	return kv.Write{Key: messageKey(c, m.next[c]), Val: m.text[at : at+benchValueBytes]}
}

func (m *messageGenerator) group(n int) []kv.Write {
	group := make([]kv.Write, n)
	for i := range group {
		group[i] = m.write()
	}
	return group
}

func openBench(b *testing.B) *DB {
	b.Helper()
	d, err := Open(Config{Dir: b.TempDir(), Fatal: func(err error) { panic(err) }})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := d.Close(); err != nil {
			b.Error(err)
		}
	})
	return d
}

// cpu returns the CPU time of this process, user and system, including flushes and
// compactions.
func cpu(b *testing.B) time.Duration {
	b.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkCommit commits one group per iteration. Use at least 20000x, so that flushes
// and compactions take part. The results include 0.1 µs for generating a write.
func BenchmarkCommit(b *testing.B) {
	for _, size := range []int{1, 10, 50, 200} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			d := openBench(b)
			m := newMessages()
			group := make([]kv.Write, size)
			b.ReportAllocs()
			began := cpu(b)
			b.ResetTimer()
			for range b.N {
				for i := range group {
					group[i] = m.write()
				}
				if err := d.Commit(group); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64((cpu(b)-began).Microseconds())/float64(b.N*size), "cpu-us/write")
		})
	}
}

// loaded returns a store with a million messages.
func loaded(b *testing.B) (*DB, *messageGenerator) {
	b.Helper()
	d := openBench(b)
	m := newMessages()
	for range 1000 {
		if err := d.Commit(m.group(1000)); err != nil {
			b.Fatal(err)
		}
	}
	d.settled()
	return d, m
}

// settled waits until no flush or compaction is running.
func (d *DB) settled() {
	for busy := true; busy; time.Sleep(10 * time.Millisecond) {
		p := d.db.Metrics()
		busy = p.Flush.NumInProgress > 0 || p.Compact.NumInProgress > 0
	}
}

// BenchmarkFill commits b.N messages in groups of 1,000 to a store that grows: use at
// least 1000000x. us/msg-n is the CPU time of a message in each quarter; all-us/msg also
// includes the compactions that are left at the end. written/byte is how often flushes and
// compactions write a byte.
func BenchmarkFill(b *testing.B) {
	const parts, size = 4, 1000
	d := openBench(b)
	m := newMessages()
	groups := max(1, b.N/parts/size)
	n := float64(groups * size)
	start := cpu(b)
	b.ResetTimer()
	for part := range parts {
		began := cpu(b)
		for range groups {
			if err := d.Commit(m.group(size)); err != nil {
				b.Fatal(err)
			}
		}
		b.ReportMetric(float64((cpu(b)-began).Microseconds())/n, fmt.Sprintf("us/msg-%d", part+1))
	}
	d.settled()
	b.ReportMetric(float64((cpu(b)-start).Microseconds())/n/parts, "all-us/msg")
	p := d.db.Metrics().Total()
	b.ReportMetric(float64(p.TableBytesFlushed+p.TableBytesCompacted)/float64(p.TableBytesFlushed), "written/byte")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkLevels fills a store in which everything has a sixteenth of its size: the memtable, the
// levels, the files, and the number of messages. After some seconds its levels have the shape of
// those with ten million messages. written/byte-n is how often flushes and compactions wrote a
// byte during the last two of n million messages. Use -benchtime 1x.
func BenchmarkLevels(b *testing.B) {
	const shrink, million = 16, 1_000_000 / 16
	d, err := Open(Config{FS: vfs.NewMem(), Dir: "levels", MemTableBytes: defaultMemTableBytes / shrink, tune: func(o *pebble.Options) {
		o.LBaseMaxBytes = 64 << 20 / shrink // Pebble's defaults are 64 MiB and 2 MiB.
		o.TargetFileSizes[0] = 2 << 20 / shrink
	}})
	if err != nil {
		b.Fatal(err)
	}
	m := newMessages()
	var flushed, written uint64
	for n := 2; n <= 10; n += 2 {
		for range 2 * million / 500 {
			if err := d.Commit(m.group(500)); err != nil {
				b.Fatal(err)
			}
			d.settled() // A server has more time for its compactions than this loop.
		}
		p := d.db.Metrics().Total()
		now := p.TableBytesFlushed + p.TableBytesCompacted
		b.ReportMetric(float64(now-written)/float64(p.TableBytesFlushed-flushed), fmt.Sprintf("written/byte-%d", n))
		flushed = p.TableBytesFlushed
		written = now
	}
	b.ReportMetric(0, "ns/op")
	if err := d.Close(); err != nil {
		b.Error(err)
	}
}

func BenchmarkGet(b *testing.B) {
	d, m := loaded(b)
	run := func(name string, key func() []byte, want bool) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, ok, err := d.Get(key()); err != nil || ok != want {
					b.Fatal(ok, err)
				}
			}
		})
	}
	run("present", func() []byte {
		c := m.rng.Uint64N(benchConversations)
		return messageKey(c, 1+m.rng.Uint64N(m.next[c]))
	}, true)
	run("present/one", func() []byte { return messageKey(7, 1) }, true)
	run("absent", func() []byte { return append(messageKey(m.rng.Uint64N(benchConversations), 1), 0) }, false)
	run("absent/one", func() []byte { return append(messageKey(7, 1), 0) }, false)
}

// BenchmarkScan reads the newest rows of a conversation.
func BenchmarkScan(b *testing.B) {
	d, m := loaded(b)
	run := func(name string, conversation func() uint64, rows int) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				c := conversation()
				n := 0
				err := d.Scan(messageKey(c, 0), messageKey(c, 1<<62), true, func(_, _ []byte) bool {
					n++
					return n < rows
				})
				if err != nil || n != rows {
					b.Fatal(n, err)
				}
			}
		})
	}
	random := func() uint64 { return m.rng.Uint64N(benchConversations) }
	one := func() uint64 { return 7 }
	run("newest", random, 1)
	run("newest/one", one, 1)
	run("newest20", random, 20)
	run("newest20/one", one, 20)
}

// BenchmarkView measures the cost of opening and closing a view.
func BenchmarkView(b *testing.B) {
	d := openBench(b)
	b.ReportAllocs()
	for b.Loop() {
		if err := d.View().Close(); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkOpen reopens a small store in memory, as the crash simulation does.
func BenchmarkOpen(b *testing.B) {
	fs := vfs.NewMem()
	cfg := Config{FS: fs, Dir: "db"}
	b.ReportAllocs()
	for b.Loop() {
		d, err := Open(cfg)
		if err != nil {
			b.Fatal(err)
		}
		if err := d.Close(); err != nil {
			b.Fatal(err)
		}
	}
}
