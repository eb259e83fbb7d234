package server_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/metrics"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/gctune"
)

const (
	benchFileBytes = 64 << 10
	benchOwners    = 100
	maxHardLinks   = 30_000 // ext4 allows 65,000, and the backup doubles them.
)

// A filesFixture is a server with many files.
type filesFixture struct {
	*testServer
	conn             *benchConn
	tokens           []string
	refs             [][]string // a sample of each owner's initial files
	upload, download time.Duration
}

// newFilesFixture starts a server with the given number of files. It writes their rows directly to the store, and
// creates their objects as hard links.
func newFilesFixture(b *testing.B, files int) *filesFixture {
	settings := []string{"storage.cache_bytes=64MiB", "storage.mem_table_bytes=16MiB"}
	s := &filesFixture{testServer: startServer(b, b.TempDir(), settings...)}
	for i := range benchOwners {
		s.Upload(b, fmt.Sprint("u", i), "first", fmt.Sprint(i))
	}
	s.AwaitSettled()
	s.Close(b)
	row := func(key entity.Key, m proto.Message) entity.Write {
		val, err := proto.Marshal(m)
		must(b, err)
		return entity.Write{Key: key, Val: val}
	}
	commitTo(b, s.Dir, func(commit func(...entity.Write)) {
		var writes []entity.Write
		var original string
		for i := range files {
			object := fmt.Sprintf("%03x%029x", i*4096/files, rand.Uint64())
			content := fmt.Sprintf("%016x%024x", rand.Uint64(), rand.Uint64())
			path := filepath.Join(s.Config.FilesDir(), datadir.Objects, "1", object[:3], object)
			must(b, os.MkdirAll(filepath.Dir(path), 0o700))
			if i%maxHardLinks == 0 {
				original = path
				must(b, os.WriteFile(path, make([]byte, benchFileBytes), 0o600))
			} else {
				must(b, os.Link(original, path))
			}
			file := &pb.OwnFile{
				State:    pb.OwnFile_READY,
				Name:     "old",
				Length:   benchFileBytes,
				Content:  content,
				Uses:     1,
				Metadata: &pb.FileMetadata{Mime: "application/octet-stream", Bytes: benchFileBytes},
			}
			writes = append(writes,
				row(tablePrefix(entity.User(1, fmt.Sprint("u", i%benchOwners)), ownFileTable).U64(uint64(i+1)), file),
				row(tablePrefix(entity.Name(1, "shard "+content[:1]), blobIndexTable).Str(content),
					&pb.IndexedBlob{Object: object, Bytes: benchFileBytes, Files: 1}))
			if len(writes) == 100_000 || i == files-1 {
				commit(writes...)
				writes = nil
			}
		}
	})
	s.testServer = startServer(b, s.Dir, settings...)
	for i := range benchOwners {
		token, err := s.UserToken(fmt.Sprint("u", i))
		must(b, err)
		var list struct{ Files []struct{ Ref string } }
		s.MustCall(b, fmt.Sprint("u", i), "Files.List", `{"limit":100}`, &list)
		s.tokens = append(s.tokens, token)
		s.refs = append(s.refs, nil)
		for _, f := range list.Files[1:] {
			s.refs[i] = append(s.refs[i], f.Ref)
		}
	}
	return s
}

// round lets each owner upload a new file, and then fetch an old one.
func (s *filesFixture) round(b *testing.B, n int) {
	exchange := func(verb, path string, owner int, body string, want int) {
		fmt.Fprintf(s.conn.conn, "%s %s HTTP/1.1\r\nHost: kith\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n%s",
			verb, path, s.tokens[owner], len(body), body)
		if err := s.conn.resp.Read(s.conn.in); err != nil || s.conn.resp.StatusCode() != want || body == "" && len(s.conn.resp.Body()) != benchFileBytes {
			b.Fatalf("%s: %v %.200s", verb, err, s.conn.resp.Body())
		}
	}
	began := serverCPUTime(b)
	for i := range benchOwners {
		exchange("POST", "/v1/uploads", i, fmt.Sprintf("%016x", rand.Uint64())+strings.Repeat("x", benchFileBytes-16), 201)
	}
	between := serverCPUTime(b)
	for i, refs := range s.refs {
		exchange("GET", "/v1/files/"+refs[n%len(refs)], i, "", 200)
	}
	s.upload += between - began
	s.download += serverCPUTime(b) - between
}

// BenchmarkAMillionFiles compares the CPU time to transfer 64 KiB files on two servers, one with a thousand files and
// one with a million. Then it checks and backs up the larger server. It takes minutes; use -benchtime 30x -timeout 1h.
func BenchmarkAMillionFiles(b *testing.B) {
	gctune.Configure(os.Getenv, os.DirFS("/"))
	const million = 1_000_000
	few, many := newFilesFixture(b, 1000), newFilesFixture(b, million)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for idle := false; !idle; { // Wait until the store has finished compacting.
		began := serverCPUTime(b)
		time.Sleep(time.Second)
		idle = serverCPUTime(b)-began < 20*time.Millisecond
	}
	few.conn = few.benchConn(b)
	many.conn = many.benchConn(b)
	for n := 0; b.Loop(); n++ {
		few.round(b, n)
		many.round(b, n)
	}
	each := func(d time.Duration) float64 { return float64(d.Microseconds()) / float64(b.N*benchOwners) }
	b.ReportMetric(each(few.upload), "cpu-µs/first-upload")
	b.ReportMetric(each(few.download), "cpu-µs/first-download")
	b.ReportMetric(each(many.upload)/each(few.upload), "times/upload")
	b.ReportMetric(each(many.download)/each(few.download), "times/download")

	began := serverCPUTime(b)
	b.ReportMetric(peakHeapGrowth(func() {
		if done, err := many.checkFiles(b, false); err != nil || done.Objects < million {
			b.Errorf("the check has found %+v: %v", done, err)
		}
	}), "MiB/check")
	between := serverCPUTime(b)
	must(b, (&cli.BackupCmd{AdminFlags: many.adminFlags(), Name: "now"}).Execute(io.Discard))
	b.ReportMetric((between - began).Seconds(), "cpu-s/check")
	b.ReportMetric((serverCPUTime(b) - between).Seconds(), "cpu-s/backup")
}

// peakHeapGrowth returns the peak growth of the live heap during do, in MiB.
func peakHeapGrowth(do func()) float64 {
	live := func() float64 {
		runtime.GC()
		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(sample)
		return float64(sample[0].Value.Uint64()) / (1 << 20)
	}
	before := live()
	most := 0.0
	over := make(chan struct{})
	go func() {
		defer close(over)
		do()
	}()
	for {
		select {
		case <-over:
			return most
		case <-time.After(250 * time.Millisecond):
			most = max(most, live()-before)
		}
	}
}

// BenchmarkLargeFiles shows that a transfer keeps only a buffer in memory, not the whole file. It uploads and downloads
// four 200 MB files at once. The reported memory includes the clients.
func BenchmarkLargeFiles(b *testing.B) {
	const size, atOnce = 200_000_000, 4
	s := startServer(b, b.TempDir())
	most := 0.0
	token, err := s.UserToken("ann")
	must(b, err)
	b.ReportAllocs()
	for b.Loop() {
		most = max(most, peakHeapGrowth(func() {
			var all sync.WaitGroup
			for i := range atOnce {
				all.Go(func() {
					ref, err := client.Upload(b.Context(), s.HTTPURL(), token, "large", size, io.LimitReader(rand.NewChaCha8([32]byte{byte(i)}), size))
					must(b, err)
					body, err := client.Fetch(b.Context(), s.HTTPURL(), token, ref)
					must(b, err)
					defer body.Close()
					_, err = io.CopyN(io.Discard, body, size)
					must(b, err)
				})
			}
			all.Wait()
		}))
	}
	b.ReportMetric(most, "MiB-live")
}
