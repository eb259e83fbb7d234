package features

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image/jpeg"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/loadtest"
	"kith.example/loadtest/exit"
)

const (
	// MaxFileUsers limits the users of the files workload. Each needs a goroutine and two connections.
	MaxFileUsers = 200
	// fillers is the number of concurrent uploads during preloading, which lets them share commits.
	fillers = 32
	// filesOfFiller is the number of preloaded files per user. It is low enough to fit any quota.
	filesOfFiller = 100
	// fillBytes is the size of a preloaded file.
	fillBytes = 64
	// FileConnections is the number of HTTP connections that the workload needs in addition to one per
	// user.
	FileConnections = 2 * fillers
	// probeEvery is the pause between the text messages that measure how a workload affects latency.
	probeEvery = 5 * time.Millisecond
	// longestTransfer is the histograms' maximum value.
	longestTransfer = time.Hour
)

// A filesLoad is a running files workload.
type filesLoad struct {
	plan    loadtest.Plan
	server  *loadtest.Server
	samples *samples
	pairs   []*userPair
	probe   *userPair // sends only text messages
	run     uint32
	next    atomic.Uint64 // the number of the last file
}

// A round holds the measurements of one phase.
type round struct {
	mu                     sync.Mutex // guards the histograms
	upload, download, text *hdrhistogram.Histogram
	took                   time.Duration
	before, after          loadtest.Usage
	peakRSS                uint64
}

// Files measures uploading, sending and downloading files, and verifies every downloaded byte. An extra
// pair of users measures text message latency, first on an idle server for Plan.Warmup and then during the
// transfers.
func Files(ctx context.Context, s *loadtest.Server, p loadtest.Plan) (*loadtest.Report, error) {
	if p.Users < 2 || p.Users%2 != 0 || p.Users > MaxFileUsers {
		return nil, exit.Errorf(exit.Usage, "%d users cannot form pairs: --users must be even and between 2 and %d", p.Users, MaxFileUsers)
	}
	l := &filesLoad{plan: p, server: s, run: rand.Uint32()}
	var err error
	if l.samples, err = newSamples(p); err != nil {
		return nil, err
	}
	if err := l.fill(ctx); err != nil { // Preload first, since it can outlast a token.
		return nil, fmt.Errorf("preload files: %w", err)
	}
	for i := range p.Users/2 + 1 {
		l.pairs = append(l.pairs, &userPair{})
		defer l.pairs[i].close()
		if err := l.pairs[i].connect(ctx, s, i); err != nil {
			return nil, err
		}
	}
	l.probe = l.pairs[0]
	if _, err := l.round(ctx, "warming up", p.Warmup, l.pairs[1:]); err != nil {
		return nil, err
	}
	quiet, err := l.round(ctx, "text baseline", p.Warmup, nil)
	if err != nil {
		return nil, err
	}
	busy, err := l.round(ctx, "measuring", p.Duration, l.pairs[1:])
	if err != nil {
		return nil, err
	}
	p.Progress.Clear()
	r, err := p.Report(ctx, s, newFilesReport(quiet, busy, l.samples.bytes))
	r.Time("upload_", "upload latency", busy.upload)
	r.Time("download_", "download latency", busy.download)
	r.Time("quiet_", "message latency, baseline", quiet.text)
	r.Time("", "message latency under load", busy.text)
	return r, err
}

// fill preloads the server with Plan.Stored small files.
func (l *filesLoad) fill(ctx context.Context) error {
	var begun atomic.Int64
	shown := l.plan.Progress.Stage("preloading", l.plan.Stored)
	return runParallel(ctx, fillers, func(ctx context.Context, i int) (err error) {
		token := ""
		for own, n := 0, begun.Add(1); err == nil && n <= int64(l.plan.Stored); own, n = own+1, begun.Add(1) {
			if own%filesOfFiller == 0 {
				if token, err = l.server.Token(fmt.Sprint("load-filler-", n)); err != nil {
					return err
				}
			}
			_, err = client.Upload(ctx, l.server.HTTP, token, "filler", fillBytes, noise(l.number(), fillBytes))
			if i == 0 {
				shown(int(n))
			}
		}
		return err
	})
}

// number returns a file number that is unique across runs, so that the server cannot deduplicate the file.
func (l *filesLoad) number() uint64 { return uint64(l.run)<<32 + l.next.Add(1) }

// round has pairs transfer files for d, then waits for the transfers in progress.
func (l *filesLoad) round(ctx context.Context, what string, d time.Duration, pairs []*userPair) (r *round, err error) {
	r = &round{upload: newLatencies(), download: newLatencies(), text: newLatencies()}
	if r.before, err = l.server.Usage(ctx); err != nil {
		return nil, err
	}
	began := time.Now()
	shown := l.plan.Progress.Running(what, d, nil)
	var working atomic.Int64
	working.Store(int64(len(pairs)))
	going := func() bool { return time.Since(began) < d || working.Load() > 0 }
	err = runParallel(ctx, len(pairs)+2, func(ctx context.Context, i int) (err error) {
		switch i - len(pairs) {
		case 0:
			return l.chat(ctx, r, going)
		case 1:
			return l.trackPeakMemory(ctx, r, going, shown)
		}
		defer working.Add(-1)
		for err == nil && time.Since(began) < d {
			err = l.transfer(ctx, r, pairs[i])
		}
		return err
	})
	r.took = time.Since(began)
	if err == nil {
		r.after, err = l.server.Usage(ctx)
	}
	return r, err
}

// chat sends text messages one at a time and records their latency.
func (l *filesLoad) chat(ctx context.Context, r *round, going func() bool) error {
	for ; going(); time.Sleep(probeEvery) {
		began := time.Now()
		if _, err := l.probe.send(ctx, pb.TextContent("How long does this take?")); err != nil {
			return err
		}
		r.note(r.text, began)
	}
	return nil
}

// trackPeakMemory polls the server's RSS and records the maximum.
func (l *filesLoad) trackPeakMemory(ctx context.Context, r *round, going func() bool, shown func()) error {
	s := *l.server
	if s.PID != 0 {
		s.Internal = "" // Read /proc instead, which costs the server nothing.
	}
	for ; going(); time.Sleep(loadtest.ShowEvery) {
		u, err := s.Usage(ctx)
		if err != nil {
			return err
		}
		r.peakRSS = max(r.peakRSS, u.RSS)
		shown()
	}
	return nil
}

// transfer uploads, sends, downloads and verifies one file.
func (l *filesLoad) transfer(ctx context.Context, r *round, c *userPair) error {
	n := l.number()
	began := time.Now()
	ref, err := client.Upload(ctx, l.server.HTTP, c.tokens[0], "load", l.samples.bytes, l.samples.open(n))
	if err != nil {
		return fmt.Errorf("upload a file: %w", err)
	}
	r.note(r.upload, began)
	content := &pb.Content{Type: &pb.Content_File{File: &pb.File{Media: &pb.Media{Ref: ref}}}}
	if l.plan.Images {
		content.Type = &pb.Content_Image{Image: &pb.Image{Media: &pb.Media{Ref: ref}}}
	}
	e, err := c.send(ctx, content)
	sent := &pb.MessageSent{}
	if err = errors.Join(err, sent.UnmarshalVT(e.GetBody())); err != nil {
		return err
	}
	ref = sent.Content.GetFile().GetMedia().GetRef() + sent.Content.GetImage().GetMedia().GetRef() // Use the ref that the recipient sees.
	place := fmt.Sprintf("%s?conversation_id=%d&seq=%d", ref, c.conversation, e.Seq)
	began = time.Now()
	body, err := client.Fetch(ctx, l.server.HTTP, c.tokens[1], place)
	if err != nil {
		return fmt.Errorf("fetch a file: %w", err)
	}
	if err := errors.Join(compare(body, l.samples.open(n)), body.Close()); err != nil {
		return fmt.Errorf("file %s does not match the upload: %w", ref, err)
	}
	r.note(r.download, began)
	if l.plan.Images {
		return l.thumbnail(ctx, c, place)
	}
	return nil
}

// thumbnail downloads an image's thumbnail and checks that it is a JPEG.
func (l *filesLoad) thumbnail(ctx context.Context, c *userPair, place string) error {
	body, err := client.Fetch(ctx, l.server.HTTP, c.tokens[1], place+"&size=small")
	if err != nil {
		return fmt.Errorf("fetch a thumbnail: %w", err)
	}
	var whole bytes.Buffer
	if _, err = whole.ReadFrom(body); err == nil {
		_, err = jpeg.DecodeConfig(&whole)
	}
	if err = errors.Join(err, body.Close()); err != nil {
		return fmt.Errorf("read a thumbnail: %w", err)
	}
	return nil
}

func (r *round) note(h *hdrhistogram.Histogram, began time.Time) {
	took := time.Since(began)
	r.mu.Lock()
	defer r.mu.Unlock()
	recordLatency(h, took)
}

func newLatencies() *hdrhistogram.Histogram {
	return hdrhistogram.New(1, longestTransfer.Microseconds(), 3)
}

func recordLatency(h *hdrhistogram.Histogram, took time.Duration) {
	_ = h.RecordValue(min(took, longestTransfer).Microseconds()) // The value is clamped to the range.
}

// runParallel runs do in n goroutines and waits for them. The first error cancels their context.
func runParallel(ctx context.Context, n int, do func(ctx context.Context, i int) error) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() {
			if err := do(ctx, i); err != nil {
				fail(err)
			}
		})
	}
	all.Wait()
	return context.Cause(ctx)
}
