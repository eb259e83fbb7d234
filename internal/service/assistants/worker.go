// Package assistants generates assistants' answers with language models. The feature of the same
// name decides who may ask and what the model sees, and stores the answers. This package moves text
// between that feature, moderation and the model.
//
// Worker consumes the journal. When an answer is requested or ends, it fetches the conversation's
// open answers, starts the missing ones and cancels the rest. A timer in the conversation requests
// stalled answers again, so no state here has to survive a crash.
//
// answer.go generates one answer, prompt.go builds its prompt, and tool_calls.go runs its tools. pipeline.go and quotes.go are
// shared with the AI API. Questions and answers are never logged.
package assistants

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/internal/llm"
	"kith.example/internal/llm/moderation"
	"kith.example/internal/mcpclient"
	"kith.example/internal/outbound"
	"kith.example/internal/workgroup"
)

// ConsumerName identifies the Worker as a journal consumer.
const ConsumerName = "assistants"

// maxAnswers limits the running and queued answers, which caps their memory at about 200 MB. Answers
// beyond the limit are requested again later by their conversations.
const maxAnswers = 20_000

// Deps contains a Worker's configuration and dependencies.
type Deps struct {
	Registry   *entity.Registry
	Secret     entity.Secret
	Assistants map[string]Config // by name; validated
	Tenants    *tenancy.Registry
	Review     func(*tenancy.Tenant) moderation.Config // returns validated settings
	Pool       *outbound.Pool                          // for moderation requests and tool calls
	// MCPServers returns a tenant's validated MCP servers, by name.
	MCPServers func(*tenancy.Tenant) map[string]mcpclient.Config
	// Recipient returns the display name of one of a tenant's data processors, for receipts.
	Recipient func(t entity.Tenant, id string) string
	// Reviewers returns the display names of a tenant's external moderation services, for receipts.
	Reviewers func(entity.Tenant) []string
	Log       *slog.Logger
	Metrics   prometheus.Registerer
}

// A Node executes entity calls. It is implemented by host.Host.
type Node interface {
	invoke.Submitter
	Now() time.Time
}

// An Assistant combines a model client with its configuration and concurrency limits.
type Assistant struct {
	Config
	Item   *pb.AssistantItem
	Client *llm.Client

	streams *limiter.Queue
}

// userStreamsDivisor limits one user to a quarter of a model's streams, because an answer can take 30 minutes.
const userStreamsDivisor = 4

func newAssistant(name string, c Config, client *llm.Client, limits *limiter.Limiter) *Assistant {
	streams := limiter.Config{
		Name: "assistant_streams:" + name, Capacity: maxAnswers, WorkersPerAccount: int64(max(1, c.Connections()/userStreamsDivisor)),
	}
	return &Assistant{Config: c, Item: c.Item(name), Client: client, streams: limits.NewQueue(streams, c.Connections())}
}

// Acquire waits for a stream slot for asker, and fails if ctx is done first. Call leave to release the
// slot.
func (a *Assistant) Acquire(ctx context.Context, asker limiter.Party) (leave func(), err error) {
	leave, err = a.streams.Acquire(ctx, asker)
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	return leave, nil
}

// A Worker generates assistant answers for all tenants. It implements host.Consumer, and defers events
// until Serve is called.
type Worker struct {
	deps        Deps
	assistants  map[string]*Assistant // by name
	reviewers   *tenancy.Slot[reviewer]
	toolServers *tenancy.Slot[toolServers]
	metrics     *metrics
	slots       *limiter.Pool // one for each running or queued answer
	startedAt   int64         // Unix milliseconds

	workers *workgroup.Group
	node    Node // set by Serve

	mu      sync.Mutex                               // guards the fields below
	answers map[entity.Ref]map[uint64]*runningAnswer // by conversation and question
}

// A runningAnswer controls the goroutine of an answer.
type runningAnswer struct {
	cancel  context.CancelFunc
	changed chan struct{} // has room for one signal
}

// New creates a Worker, with a client for each assistant. It fails if an API key file cannot be read.
func New(deps Deps) (w *Worker, err error) {
	w = &Worker{
		deps: deps, assistants: map[string]*Assistant{}, workers: workgroup.New(deps.Log),
		answers: map[entity.Ref]map[uint64]*runningAnswer{}, startedAt: time.Now().UnixMilli(),
	}
	w.slots = deps.Tenants.Limiter().NewPool(limiter.Config{Name: "assistant_answers", Capacity: maxAnswers})
	for name, c := range deps.Assistants {
		client, err := llm.New(c.endpoint(), llm.Limits{FirstToken: c.FirstTokenTimeout, Silence: c.Silence})
		if err != nil {
			return nil, fmt.Errorf("assistants.%s.%w", name, err)
		}
		w.assistants[name] = newAssistant(name, c, client, deps.Tenants.Limiter())
	}
	w.reviewers = tenancy.NewSlot(w.newReviewer)
	w.toolServers = tenancy.NewSlot(w.newToolServers)
	w.metrics, err = newMetrics(deps.Metrics)
	return w, err
}

// Serve starts processing events and returns immediately. Call it once.
func (w *Worker) Serve(node Node) {
	w.node = node
	w.workers.MarkReady()
}

// Stop cancels all answers and waits for their goroutines. Unfinished answers remain open, and are
// regenerated after the server restarts.
func (w *Worker) Stop() {
	w.workers.Stop(context.Background(), 0)
	for _, a := range w.assistants {
		a.Client.Close()
	}
}

// Yield cancels the running answers when this node loses leadership. The new leader restarts them.
func (w *Worker) Yield() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, answers := range w.answers {
		for _, running := range answers {
			running.cancel()
		}
	}
}

// Assistant looks up a tenant's assistant by name or user ID, and returns nil if there is none.
func (w *Worker) Assistant(t entity.Tenant, name string) *Assistant {
	tenant := w.deps.Tenants.Get(t)
	if a := w.assistants[strings.TrimPrefix(name, entity.AssistantPrefix)]; a != nil && tenant != nil && a.Serves(tenant.Name) {
		return a
	}
	return nil
}

// reviewer is the result of building a tenant's moderation.Reviewer from config.
type reviewer struct {
	*moderation.Reviewer
	config moderation.Config
	err    error
}

func (w *Worker) newReviewer(t *tenancy.Tenant, old *reviewer) *reviewer {
	r := &reviewer{config: w.deps.Review(t)}
	if old != nil && reflect.DeepEqual(old.config, r.config) {
		return old
	}
	r.Reviewer, r.err = moderation.New(r.config, w.deps.Pool, limiter.Party{Tenant: t.Number})
	if r.err != nil {
		r.Reviewer = moderation.Unavailable(r.err)
	}
	return r
}

// LoadKeys reads the API key file of a tenant's moderation service, if it has one.
func (w *Worker) LoadKeys(t *tenancy.Tenant) error {
	if w.deps.Review(t).Moderation.KeyFile != "" && w.reviewers.Of(t).err != nil {
		return fmt.Errorf("review.%w", w.reviewers.Of(t).err)
	}
	return nil
}

// Reviewer returns a tenant's moderation reviewer. If the tenant has been removed, all reviews fail.
func (w *Worker) Reviewer(t entity.Tenant) *moderation.Reviewer {
	if r := w.reviewers.Of(w.deps.Tenants.Get(t)); r != nil {
		return r.Reviewer
	}
	return moderation.Unavailable(errors.New("the tenant has been removed"))
}

// Wants implements host.Consumer.
func (w *Worker) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer.
func (w *Worker) Handle(e entity.JournalEntry, done func(error)) {
	w.workers.Go(func() {
		if !w.workers.WaitReady() {
			return // The event is redelivered after a restart.
		}
		defer done(nil)
		waiting, err := call[*pb.WaitingAnswersResponse](
			w.workers.Context(),
			w,
			entity.Caller{Tenant: e.Ref.Tenant},
			&pb.WaitingAnswersRequest{ConversationId: e.Ref.ID},
		)
		if err == nil { // On error, the conversation's timer requests the answer again.
			w.reconcile(e, waiting.Questions)
		}
	})
}

// reconcile starts an answer for each open question, and cancels running answers that are no longer open.
// It does not cancel questions newer than e, because the list may predate them.
func (w *Worker) reconcile(e entity.JournalEntry, questions []uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for question, running := range w.answers[e.Ref] {
		if question < e.Seq && !slices.Contains(questions, question) {
			running.cancel()
		}
		select {
		case running.changed <- struct{}{}:
		default:
		}
	}
	for _, question := range questions {
		if w.answers[e.Ref][question] != nil || w.workers.Context().Err() != nil {
			continue
		}
		slot, err := w.slots.Take(limiter.Party{Tenant: e.Ref.Tenant}, 1)
		if err != nil {
			continue
		}
		if w.answers[e.Ref] == nil {
			w.answers[e.Ref] = map[uint64]*runningAnswer{}
		}
		ctx, cancel := context.WithCancel(w.workers.Context())
		running := &runningAnswer{cancel, make(chan struct{}, 1)}
		w.answers[e.Ref][question] = running
		w.metrics.open.Inc()
		w.workers.Go(func() {
			defer slot.Release()
			defer w.drop(e.Ref, question)
			(&answer{w: w, in: e.Ref, question: question, changed: running.changed}).run(ctx)
		})
	}
}

func (w *Worker) drop(in entity.Ref, question uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.answers[in][question].cancel()
	delete(w.answers[in], question)
	if len(w.answers[in]) == 0 {
		delete(w.answers, in)
	}
	w.metrics.open.Dec()
}

const (
	// While the server is overloaded, a call is attempted up to maxTries times, tryPause apart.
	maxTries, tryPause = 10, 200 * time.Millisecond
)

// call invokes an entity method, retrying while the server is overloaded.
func call[Resp proto.Message](ctx context.Context, w *Worker, caller entity.Caller, req proto.Message) (reply Resp, err error) {
	for try := 1; ; try++ {
		reply, err = invoke.Call[Resp](ctx, w.node, w.deps.Registry, caller, req)
		if refusal, ok := errors.AsType[*entity.Error](err); !ok || refusal.Code != entity.Overloaded || try == maxTries || !workgroup.Sleep(ctx, tryPause) {
			return reply, err
		}
	}
}

type metrics struct {
	open            prometheus.Gauge
	endings, tokens *prometheus.CounterVec
}

func newMetrics(r prometheus.Registerer) (*metrics, error) {
	m := &metrics{
		open: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "kith_assistant_answers_open", Help: "Number of assistant answers in conversations that are running or queued.",
		}),
		endings: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_assistant_answers_total", Help: "Finished assistant answers in conversations and the AI API, by outcome.",
		}, []string{"assistant", "ending"}),
		tokens: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_assistant_tokens_total", Help: "Input (read) and output (written) tokens used by assistants.",
		}, []string{"assistant", "direction"}),
	}
	return m, errors.Join(r.Register(m.open), r.Register(m.endings), r.Register(m.tokens))
}

// count records the ending and token usage of a finished answer.
func (m *metrics) count(a *Assistant, outcome *pb.AssistantUse) {
	m.endings.WithLabelValues(a.Item.UserId, strings.ToLower(outcome.Ending.String())).Inc()
	m.tokens.WithLabelValues(a.Item.UserId, "read").Add(float64(outcome.PromptTokens))
	m.tokens.WithLabelValues(a.Item.UserId, "written").Add(float64(outcome.AnswerTokens))
}
