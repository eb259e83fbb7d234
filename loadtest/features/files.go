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

	"kith/actors/pb"
	"kith/gateway/client"
	"kith/loadtest"
	"kith/loadtest/exit"
)

const (
	// MaxFileUsers bounds the users of a load with files. Each has a goroutine and two connections.
	MaxFileUsers = 200
	// fillers is the number of uploads at once with which a server is filled: they share their commits.
	fillers = 32
	// filesOfFiller is how many of them one person uploads: a million files are those of many people, and fit every quota.
	filesOfFiller = 100
	// fillBytes is the size of such a file.
	fillBytes = 64
	// FileConnections is what a load with files needs for HTTP besides a connection for each user.
	FileConnections = 2 * fillers
	// probeEvery is the pause between two texts that show what files do to messages.
	probeEvery = 5 * time.Millisecond
	// longestTransfer is the end of the histograms.
	longestTransfer = time.Hour
)

// A filesLoad is a load with files in progress. Unlike the others it has a goroutine for each user: the
// bytes cost much more than that.
type filesLoad struct {
	plan    loadtest.Plan
	server  *loadtest.Server
	samples *samples
	pairs   []*userPair
	probe   *userPair // sends only texts
	run     uint32
	next    atomic.Uint64 // the number of the last file
}

// userPair is a sender and a recipient.
type userPair struct {
	clients      [2]*client.Client
	tokens       [2]string
	conversation uint64
	arrived      chan *pb.Event // the sender's messages, at the recipient; one is in flight
}

// A round is what has happened in one part of a load.
type round struct {
	mu                     sync.Mutex // guards the histograms
	upload, download, text *hdrhistogram.Histogram
	took                   time.Duration
	before, after          loadtest.Usage
	peakRSS                uint64
}

// Files measures users who upload files and send them to others, who fetch them and compare every byte.
// Two more exchange texts: first alone, for as long as the warm-up, then among the files.
func Files(ctx context.Context, s *loadtest.Server, p loadtest.Plan) (*loadtest.Report, error) {
	if p.Users < 2 || p.Users%2 != 0 || p.Users > MaxFileUsers {
		return nil, exit.Errorf(exit.Usage, "%d users cannot form pairs: the number must be even and from 2 to %d", p.Users, MaxFileUsers)
	}
	l := &filesLoad{plan: p, server: s, run: rand.Uint32()}
	var err error
	if l.samples, err = newSamples(p); err != nil {
		return nil, err
	}
	if err := l.fill(ctx); err != nil { // First, because it may take longer than a token lasts.
		return nil, fmt.Errorf("fill the server: %w", err)
	}
	defer l.close()
	for i := range p.Users/2 + 1 {
		if err := l.connectPair(ctx, i); err != nil {
			return nil, err
		}
	}
	l.probe = l.pairs[0]
	if _, err := l.round(ctx, "warming up", p.Warmup, l.pairs[1:]); err != nil {
		return nil, err
	}
	quiet, err := l.round(ctx, "only texts", p.Warmup, nil)
	if err != nil {
		return nil, err
	}
	busy, err := l.round(ctx, "measuring", p.Duration, l.pairs[1:])
	if err != nil {
		return nil, err
	}
	p.Progress.Clear()
	r, err := p.Report(ctx, s, newFilesReport(quiet, busy, l.samples.bytes))
	r.Time("upload_", "uploaded after", busy.upload)
	r.Time("download_", "fetched after", busy.download)
	r.Time("quiet_", "texts without files", quiet.text)
	r.Time("", "texts among files", busy.text)
	return r, err
}

// connectPair connects the nth pair and opens its conversation.
func (l *filesLoad) connectPair(ctx context.Context, n int) (err error) {
	c := &userPair{arrived: make(chan *pb.Event, 1)}
	l.pairs = append(l.pairs, c)
	names := [2]string{loadtest.UserName(2 * n), loadtest.UserName(2*n + 1)}
	ctx, cancel := context.WithTimeout(ctx, loadtest.JoinTimeout)
	defer cancel()
	for i, name := range names {
		if c.tokens[i], err = l.server.Token(name); err != nil {
			return err
		}
		if c.clients[i], err = client.Dial(ctx, client.Config{URL: l.server.URL, Token: c.tokens[i], App: "kith load", Event: func(_ string, e *pb.Event) {
			if i == 1 && e.By == names[0] && e.Type == messageSent {
				select {
				case c.arrived <- e:
				default: // Then send finds another one than it waits for.
				}
			}
		}}); err != nil {
			return fmt.Errorf("connect %s: %w", name, err)
		}
	}
	for i := range names { // Both open it, because a stranger can send only a request.
		opened := &pb.OpenDirectResponse{}
		if err := c.clients[i].Call(ctx, "Directs.Open", &pb.OpenDirectRequest{UserId: names[1-i]}, opened); err != nil {
			return fmt.Errorf("open the conversation of %s: %w", names[i], err)
		}
		c.conversation = opened.ConversationId
	}
	return nil
}

func (l *filesLoad) close() {
	for _, c := range l.pairs {
		for _, connection := range c.clients {
			if connection != nil {
				connection.Close()
			}
		}
	}
}

// fill uploads small files that are never sent.
func (l *filesLoad) fill(ctx context.Context) error {
	var begun atomic.Int64
	shown := l.plan.Progress.Stage("filling", l.plan.Stored)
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

// number returns one that no other file has, also of earlier runs: the server stores equal files once.
func (l *filesLoad) number() uint64 { return uint64(l.run)<<32 + l.next.Add(1) }

// round lets pairs begin files for some time, and waits for the last ones.
func (l *filesLoad) round(ctx context.Context, what string, d time.Duration, pairs []*userPair) (r *round, err error) {
	histogram := func() *hdrhistogram.Histogram { return hdrhistogram.New(1, longestTransfer.Microseconds(), 3) }
	r = &round{upload: histogram(), download: histogram(), text: histogram()}
	if r.before, err = l.server.Usage(ctx); err != nil {
		return nil, err
	}
	began, shown := time.Now(), l.plan.Progress.Running(what, d, nil)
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
	if r.took = time.Since(began); err == nil {
		r.after, err = l.server.Usage(ctx)
	}
	return r, err
}

// chat sends texts, one at a time.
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

// trackPeakMemory finds the most memory that the server takes.
func (l *filesLoad) trackPeakMemory(ctx context.Context, r *round, going func() bool, shown func()) error {
	s := *l.server
	if s.PID != 0 {
		s.Internal = "" // The kernel's answer costs the server nothing.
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

// transfer takes one file from a sender to a recipient.
func (l *filesLoad) transfer(ctx context.Context, r *round, c *userPair) error {
	n, began := l.number(), time.Now()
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
	ref = sent.Content.GetFile().GetMedia().GetRef() + sent.Content.GetImage().GetMedia().GetRef() // As the recipient knows it.
	place := fmt.Sprintf("%s?conversation_id=%d&seq=%d", ref, c.conversation, e.Seq)
	began = time.Now()
	body, err := client.Fetch(ctx, l.server.HTTP, c.tokens[1], place)
	if err != nil {
		return fmt.Errorf("fetch a file: %w", err)
	}
	if err := errors.Join(compare(body, l.samples.open(n)), body.Close()); err != nil {
		return fmt.Errorf("the file %s is not what was uploaded: %w", ref, err)
	}
	if r.note(r.download, began); l.plan.Images {
		return l.thumbnail(ctx, c, place)
	}
	return nil
}

// thumbnail fetches what a chat shows of an image.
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

// send sends a message, and returns it when the recipient has it.
func (p *userPair) send(ctx context.Context, content *pb.Content) (*pb.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, loadtest.Stragglers)
	defer cancel()
	sent := &pb.SendResponse{}
	if err := p.clients[0].Call(ctx, "Messages.Send", &pb.SendRequest{ConversationId: p.conversation, Content: content}, sent); err != nil {
		return nil, fmt.Errorf("send a message: %w", err)
	}
	select {
	case e := <-p.arrived:
		if e.Seq != sent.Seq {
			return nil, fmt.Errorf("message %d of conversation %d has arrived instead of %d", e.Seq, p.conversation, sent.Seq)
		}
		return e, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("message %d of conversation %d has not arrived: %w", sent.Seq, p.conversation, context.Cause(ctx))
	}
}

func (r *round) note(h *hdrhistogram.Histogram, began time.Time) {
	took := min(time.Since(began), longestTransfer)
	r.mu.Lock()
	defer r.mu.Unlock()
	_ = h.RecordValue(took.Microseconds()) // It is within the range.
}

// runParallel calls do n times at once, and waits for all. The first error ends the others.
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

var messageSent = numberOf(&pb.MessageSent{})
