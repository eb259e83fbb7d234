package features

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/internal/demo/fakemodel"
	"kith.example/loadtest"
)

const (
	// AssistantName is the name of the assistant that the server under test must configure, backed by the
	// fake model.
	AssistantName = "load"
	// MaxPieces limits the chunks per answer, so that the answer fits in one message.
	MaxPieces = 800
	// maxUnsignalled is how many trailing bytes of an answer may arrive only in the final message. It
	// covers the 200 characters that moderation holds back and the text since the last signal.
	maxUnsignalled = 1 << 10
	// dialers limits concurrent connection attempts.
	dialers = 32
)

// An assistantLoad is a running assistant workload.
type assistantLoad struct {
	plan   loadtest.Plan
	server *loadtest.Server
	model  *fakemodel.Server
	askers []*asker
	run    uint32
}

// An asker is a user in a direct conversation with the assistant.
type asker struct {
	*client.Client
	name         string
	conversation uint64
	questions    []uint64 // seqs of the questions
	answers      []string
	gaps         int // gaps in the chunks of all answers

	mu     sync.Mutex // guards the field below
	stream *answerStream
}

// answerStream holds the signals and events that a user has received since their last question.
type answerStream struct {
	asked    time.Time
	first    time.Duration // time to first chunk
	pieces   []*pb.AnswerChunk
	messages []*pb.MessageSent // sent by the assistant
	ended    chan struct{}     // closed by AnswerEnded
	ends     int
}

// burst is the measurement of one simultaneous question from every user.
type burst struct {
	cpu     time.Duration
	signals int
	most    int // peak concurrent model requests
	first   *hdrhistogram.Histogram
}

// Assistant measures concurrently streaming answers, one per direct conversation. Each user requests three
// answers: an endless one, which is stopped after memory is measured, a short one and a long one. The CPU
// difference between the last two gives the cost per chunk.
func Assistant(ctx context.Context, s *loadtest.Server, p loadtest.Plan, model *fakemodel.Server) (*loadtest.Report, error) {
	l := &assistantLoad{plan: p, server: s, model: model, run: rand.Uint32(), askers: make([]*asker, p.Users)}
	defer l.close()
	shown := p.Progress.Running("ramping up", loadtest.JoinTimeout, nil)
	if err := l.forEach(ctx, dialers, shown, l.connect); err != nil {
		return nil, err
	}
	r := &AssistantReport{Streams: p.Users, Pieces: p.Pieces}
	if err := l.measureMemory(ctx, r); err != nil {
		return nil, err
	}
	short, err := l.runBurst(ctx, "short answers", 0)
	if err != nil {
		return nil, err
	}
	profiled := make(chan error, 1)
	go func() { profiled <- l.profile(ctx) }()
	long, err := l.runBurst(ctx, "long answers", p.Pieces)
	if err = errors.Join(err, <-profiled); err != nil {
		return nil, err
	}
	if err := l.forEach(ctx, dialers, func() {}, l.checkHistory); err != nil {
		return nil, err
	}
	p.Progress.Clear()
	for _, a := range l.askers {
		r.Gaps += a.gaps
	}
	r.compare(short, long)
	report, err := p.Report(ctx, s, r)
	report.Time("", "time to first chunk", long.first) // Includes the moderation holdback.
	return report, err
}

// forEach runs do for every user, at most atOnce at a time, and calls look periodically until all are
// done.
func (l *assistantLoad) forEach(ctx context.Context, atOnce int, look func(), do func(ctx context.Context, n int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(atOnce)
	done := make(chan error, 1)
	go func() {
		for n := 0; n < len(l.askers) && ctx.Err() == nil; n++ {
			group.Go(func() error {
				if err := do(ctx, n); err != nil {
					return fmt.Errorf("%s: %w", loadtest.UserName(n), err)
				}
				return nil
			})
		}
		done <- errors.Join(ctx.Err(), group.Wait())
	}()
	for {
		select {
		case err := <-done:
			return err
		case <-time.After(loadtest.ShowEvery):
			look()
		}
	}
}

// connect connects user n, gives consent and opens the conversation with the assistant.
func (l *assistantLoad) connect(ctx context.Context, n int) error {
	a := &asker{name: loadtest.UserName(n), stream: &answerStream{ended: make(chan struct{})}}
	token, err := l.server.Token(a.name)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, loadtest.JoinTimeout)
	defer cancel()
	if a.Client, err = client.Dial(ctx, client.Config{
		URL: l.server.URL, Token: token, App: "kith load", Signal: a.receive, Event: func(_ string, e *pb.Event) { a.receive(e) },
	}); err != nil {
		return err
	}
	l.askers[n] = a
	opened := &pb.OpenDirectResponse{}
	err = errors.Join(
		a.Call(ctx, "Consents.Give", &pb.GiveConsentRequest{Purpose: "assistants", Version: 1}, &pb.GiveConsentResponse{}),
		a.Call(ctx, "Directs.Open", &pb.OpenDirectRequest{UserId: entity.AssistantPrefix + AssistantName}, opened))
	a.conversation = opened.ConversationId
	return err
}

// measureMemory starts an endless answer for every user, measures memory per stream, and stops the
// answers.
func (l *assistantLoad) measureMemory(ctx context.Context, r *AssistantReport) error {
	before, _, err := l.server.LiveBytes(ctx)
	if err != nil {
		return err
	}
	shown := l.plan.Progress.Running("endless answers", loadtest.DrainTimeout, nil)
	if err := l.forEach(ctx, len(l.askers), shown, func(ctx context.Context, n int) error {
		a := l.askers[n]
		if err := a.ask(ctx, l.run, "never stop"); err != nil {
			return err
		}
		return loadtest.Until(ctx, "the first chunk", func() bool {
			h := a.received()
			return len(h.pieces) > 0 || h.ends > 0
		})
	}); err != nil {
		return err
	}
	during, rss, err := l.server.LiveBytes(ctx)
	if err != nil {
		return err
	}
	if open := l.model.Open(); open != len(l.askers) {
		return fmt.Errorf("%d answers are streaming concurrently, expected %d", open, len(l.askers))
	}
	r.BytesPerStream = (during - before) / float64(len(l.askers))
	r.RSS = rss
	if err := l.forEach(ctx, len(l.askers), shown, func(ctx context.Context, n int) error {
		a := l.askers[n]
		stop := &pb.StopAnswerRequest{ConversationId: a.conversation, Question: a.questions[len(a.questions)-1]}
		if err := a.Call(ctx, "Assistants.Stop", stop, &pb.StopAnswerResponse{}); err != nil {
			return err
		}
		return a.await(ctx, loadtest.DrainTimeout, pb.Generated_STOPPED, func(text string) bool { return strings.HasPrefix(counted(len(text)), text) })
	}); err != nil {
		return err
	}
	return loadtest.Until(ctx, "the stopped model requests to close", func() bool { return l.model.Open() == 0 })
}

// runBurst has every user request an answer with the given number of extra chunks.
func (l *assistantLoad) runBurst(ctx context.Context, what string, pieces int) (v burst, err error) {
	before, err := l.server.Usage(ctx)
	if err != nil {
		return v, err
	}
	takes := time.Duration(pieces+1) * l.plan.Pace
	want := counted(pieces)
	shown := l.plan.Progress.Running(what, takes, nil)
	if err := l.forEach(ctx, len(l.askers), func() {
		shown()
		v.most = max(v.most, l.model.Open())
	}, func(ctx context.Context, n int) error {
		if err := l.askers[n].ask(ctx, l.run, fmt.Sprint("count to ", pieces)); err != nil {
			return err
		}
		return l.askers[n].await(ctx, 4*takes+loadtest.DrainTimeout, pb.Generated_COMPLETE, func(text string) bool { return text == want })
	}); err != nil {
		return v, err
	}
	after, err := l.server.Usage(ctx)
	v.cpu = after.CPU - before.CPU
	v.first = hdrhistogram.New(1, time.Hour.Microseconds(), 3)
	for _, a := range l.askers {
		if h := a.received(); len(h.pieces) > 0 {
			v.signals += len(h.pieces)
			_ = v.first.RecordValue(min(h.first, time.Hour).Microseconds()) // The value is clamped to the range.
		}
	}
	return v, err
}

func (l *assistantLoad) profile(ctx context.Context) error {
	if l.plan.Profile == "" {
		return nil
	}
	return l.server.Profile(ctx, l.plan.Profile, max(time.Second, time.Duration(l.plan.Pieces)*l.plan.Pace))
}

// checkHistory verifies that user n's history contains exactly the answers that the user received.
func (l *assistantLoad) checkHistory(ctx context.Context, n int) error {
	a := l.askers[n]
	page := &pb.HistoryResponse{}
	if err := a.Call(ctx, "Messages.History", &pb.HistoryRequest{ConversationId: a.conversation}, page); err != nil {
		return err
	}
	var stored []string
	for _, e := range page.Events {
		if m := (&pb.MessageSent{}); e.Type == messageSent && e.By != a.name && e.Seq > a.questions[0] && m.UnmarshalVT(e.Body) == nil {
			stored = append(stored, m.Content.GetText().GetText())
		}
	}
	if !slices.Equal(stored, a.answers) {
		return fmt.Errorf("the %d answers in the history do not match the %d received", len(stored), len(a.answers))
	}
	return nil
}

func (l *assistantLoad) close() {
	for _, a := range l.askers {
		if a != nil {
			a.Close()
		}
	}
}

// counted returns the fake model's response to "count to n".
func counted(n int) string {
	text := []byte(fakemodel.Preface)
	for i := range n {
		text = fmt.Append(text, " ", i+1)
	}
	return string(text)
}

func (a *asker) ask(ctx context.Context, run uint32, text string) error {
	a.mu.Lock()
	a.stream = &answerStream{asked: time.Now(), ended: make(chan struct{})}
	a.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, loadtest.DrainTimeout)
	defer cancel()
	sent := &pb.SendResponse{}
	err := a.Call(ctx, "Messages.Send", &pb.SendRequest{
		ConversationId: a.conversation, RequestId: fmt.Sprint(run, "-", len(a.questions)),
		Content: pb.TextContent(text),
	}, sent)
	a.questions = append(a.questions, sent.Seq)
	return err
}

// receive records an event or signal. It drops malformed ones, which check then treats as missing.
func (a *asker) receive(e *pb.Event) {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch h, piece, message := a.stream, (&pb.AnswerChunk{}), (&pb.MessageSent{}); {
	case e.Type == answerPiece && proto.Unmarshal(e.Body, piece) == nil:
		h.pieces = append(h.pieces, piece)
		if len(h.pieces) == 1 {
			h.first = time.Since(h.asked)
		}
	case e.Type == messageSent && e.By != a.name && message.UnmarshalVT(e.Body) == nil:
		h.messages = append(h.messages, message)
	case e.Type == answerEnded:
		h.ends++
		if h.ends == 1 {
			close(h.ended)
		}
	}
}

func (a *asker) received() answerStream {
	a.mu.Lock()
	defer a.mu.Unlock()
	return *a.stream
}

// await waits for the end of the answer, and checks it.
func (a *asker) await(ctx context.Context, timeout time.Duration, ending pb.Generated_Ending, right func(text string) bool) error {
	select {
	case <-a.received().ended:
	case <-time.After(timeout):
		return fmt.Errorf("the answer did not finish within %v", timeout)
	case <-ctx.Done():
		return ctx.Err()
	}
	text, gaps, err := a.received().check(a.questions[len(a.questions)-1], ending)
	a.gaps += gaps
	a.answers = append(a.answers, text)
	if err == nil && !right(text) {
		return fmt.Errorf("the answer %.80q does not match the model's output", text)
	}
	return err
}

// check verifies that the answer ended as exactly one labeled message, and that each chunk arrived once,
// in order, and matches the message at its offset. Gaps are only counted, because signals may be lost. The
// fake model emits ASCII, so offsets are byte offsets.
func (s answerStream) check(question uint64, ending pb.Generated_Ending) (text string, gaps int, _ error) {
	if len(s.messages) != 1 || s.ends != 1 {
		return "", 0, fmt.Errorf("the answer has %d messages and %d end signals, expected one of each", len(s.messages), s.ends)
	}
	label := s.messages[0].Generated
	at := 0
	if label.GetEnding() != ending {
		return "", 0, fmt.Errorf("the answer ended as %v, expected %v", label.GetEnding(), ending)
	}
	text = s.messages[0].Content.GetText().GetText()
	for _, p := range s.pieces {
		there := text[min(int(p.Offset), len(text)):]
		outgrown := label.More && strings.HasPrefix(p.Text, there) // An endless answer's message is truncated.
		if p.Question != question || p.Attempt != 1 || int(p.Offset) < at || !strings.HasPrefix(there, p.Text) && !outgrown {
			return "", 0, fmt.Errorf("at byte %d of the answer to question %d, chunk %v does not match the final message", at, question, p)
		}
		if int(p.Offset) > at {
			gaps++
		}
		at = int(p.Offset) + len(p.Text)
	}
	if len(text)-at > maxUnsignalled {
		gaps++
	}
	return text, gaps, nil
}

var answerPiece, answerEnded = numberOf(&pb.AnswerChunk{}), numberOf(&pb.AnswerEnded{})

func numberOf(event proto.Message) uint32 {
	return proto.GetExtension(event.ProtoReflect().Descriptor().Options(), pb.E_Event).(*pb.EventType).Number
}
