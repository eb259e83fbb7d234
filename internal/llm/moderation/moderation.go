// Package moderation checks questions before they reach a model, and answers before they reach a user. It
// also checks messages for package automod.
//
// Each text is checked by the tenant's rules, then by its moderation endpoint, and then by its webhook.
// Moderation fails closed: any response other than a clear verdict is treated as an outage. Errors and
// verdicts never contain the text.
//
// Rules stop simple evasion, such as separators and lookalike letters, but not paraphrasing.
package moderation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"kith.example/actors/limiter"
	"kith.example/internal/llm"
	"kith.example/internal/outbound"
)

// SelfHarm is the category of texts about suicide and self-injury.
const SelfHarm = "self_harm"

// ErrDown is returned when a remote reviewer fails to return a verdict. The caller must reject the text.
var ErrDown = errors.New("the reviewer is down")

// errBlocked is returned to the producer of a blocked answer to make it stop.
var errBlocked = errors.New("the answer was blocked")

// A Verdict is the result of moderating a text. The zero value means that nothing was flagged.
type Verdict struct {
	Blocked bool
	// SelfHarm indicates that the user should be offered crisis support. It can be set for a question that
	// is not blocked.
	SelfHarm bool
	Category string // a predefined name, never part of the reviewed text
}

// A Reviewer reviews the texts of one tenant. It is safe for concurrent use.
type Reviewer struct {
	rules        *ruleSet
	remotes      []remote
	wait         time.Duration // how long to retry an unavailable remote; zero disables retries
	precondition func() error  // see WithPrecondition; may be nil
}

// A direction indicates whether a text is a user's question, a model's answer or a message between users.
type direction string

const (
	question direction = "question"
	answer   direction = "answer"
	message  direction = "message"
)

// sharedBuiltIn returns the rules of all tenants that have none of their own.
var sharedBuiltIn = sync.OnceValue(builtIn)

// New validates c and returns a Reviewer that sends its requests through a tenant's share of pool.
func New(c Config, pool *outbound.Pool, tenant limiter.Party) (*Reviewer, error) {
	b := sharedBuiltIn()
	if len(c.Rules) > 0 {
		b = builtIn()
	}
	if err := c.read(b); err != nil {
		return nil, err
	}
	r := &Reviewer{rules: b}
	if c.WhenDown != whenDownRefuse {
		r.wait = cmp.Or(c.Wait, defaultWait)
	}
	if c.Moderation != (llm.Endpoint{}) {
		client, err := llm.New(c.Moderation, llm.Limits{FirstToken: maxWait})
		if err != nil {
			return nil, fmt.Errorf("moderation: %w", err)
		}
		client.UsePool(pool, tenant)
		r.remotes = append(r.remotes, moderator{client})
	}
	if hook := c.Webhook.hook(); hook.Set() {
		r.remotes = append(r.remotes, &webhook{hook, pool.Transport(tenant, hook.InsecurePrivateAddresses), c.Rules})
	}
	return r, nil
}

// Unavailable returns a Reviewer whose reviews fail with ErrDown for the given reason.
func Unavailable(reason error) *Reviewer {
	return &Reviewer{rules: sharedBuiltIn(), remotes: []remote{failingRemote{reason}}}
}

type failingRemote struct{ reason error }

func (f failingRemote) review(context.Context, remoteRequest) (Verdict, error) {
	return Verdict{}, f.reason
}

// WithPrecondition returns a copy of r that calls still before each retry of a remote review. If still
// returns an error, the review fails with that error. Use it to avoid resending a text that has since been
// deleted. still may be nil.
func (r *Reviewer) WithPrecondition(still func() error) *Reviewer {
	return &Reviewer{rules: r.rules, remotes: r.remotes, wait: r.wait, precondition: still}
}

// Question reviews a user's text. Set strict if the user is a minor. On error, the verdict contains the
// findings so far.
func (r *Reviewer) Question(ctx context.Context, text string, strict bool) (Verdict, error) {
	return r.whole(ctx, question, text, strict)
}

// WholeAnswer is like Question, but reviews a model's complete answer.
func (r *Reviewer) WholeAnswer(ctx context.Context, text string, strict bool) (Verdict, error) {
	return r.whole(ctx, answer, text, strict)
}

// Message is like Question, but reviews a post or a message to other users.
func (r *Reviewer) Message(ctx context.Context, text string) (Verdict, error) {
	return r.whole(ctx, message, text, false)
}

func (r *Reviewer) whole(ctx context.Context, way direction, text string, strict bool) (Verdict, error) {
	p := r.begin(way, strict, func(string) error { return nil })
	p.write(text)
	p.end(ctx)
	return p.verdict, p.failure()
}

// Forbids reports whether the local rules would block text as a question. It does not contact remote
// reviewers.
func (r *Reviewer) Forbids(text string, strict bool) bool {
	v, _ := (&Reviewer{rules: r.rules}).Question(context.Background(), text, strict) // Local rules cannot fail.
	return v.Blocked
}

// Answer moderates a streaming answer. It runs produce, reviews the text that produce writes, and passes
// approved text to release. It buffers at least the last 200 characters until produce returns, so that no
// part of a forbidden phrase is released. write requires valid UTF-8, and must not be called concurrently.
//
// If the answer is blocked, write fails and Answer returns the verdict with a nil error. If produce fails,
// Answer reviews and releases the buffered text, then returns produce's error.
//
// Remote reviewers are not called after ctx is done. To stop an answer without losing the buffered text,
// give produce a separate context and cancel that one.
func (r *Reviewer) Answer(ctx context.Context, strict bool, produce func(write func(string) error) error, release func(string) error) (Verdict, error) {
	p := r.begin(answer, strict, release)
	err := produce(func(text string) error {
		p.write(text)
		if p.err == nil {
			p.advance(ctx)
		}
		return p.err
	})
	p.end(ctx)
	if p.err != nil && (err == nil || ctx.Err() == nil || p.verdict.Blocked) {
		err = p.failure()
	}
	return p.verdict, err
}

// merge combines two verdicts. The first blocking verdict determines the category.
func (v Verdict) merge(other Verdict) Verdict {
	if v.Category == "" || other.Blocked && !v.Blocked {
		v.Category = other.Category
	}
	v.Blocked = v.Blocked || other.Blocked
	v.SelfHarm = v.SelfHarm || other.SelfHarm
	return v
}
