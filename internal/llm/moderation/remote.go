package moderation

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
	"unicode/utf8"

	"kith.example/internal/legal/processors"
	"kith.example/internal/llm"
	"kith.example/internal/outbound"
)

const (
	// minAttemptTimeout is the minimum timeout for a request to a remote reviewer. A request can use all
	// that remains of Config.Wait, because a slow model would never finish if every attempt were cut
	// short.
	minAttemptTimeout = 10 * time.Second
	// Retries use exponential backoff, from firstPause up to longestPause.
	firstPause   = 100 * time.Millisecond
	longestPause = 5 * time.Second
	// maxRequestTextBytes limits the text per request, because moderation models truncate or reject long
	// input. Longer texts are split into parts that overlap by overlapBytes.
	maxRequestTextBytes = 16 << 10
	overlapBytes        = heldChars * utf8.UTFMax
	// maxVerdictBytes limits the size of a webhook response.
	maxVerdictBytes = 16 << 10
	// strictScore is the category score at which a text is blocked for minors, even if the moderation
	// endpoint did not flag it.
	strictScore = 0.25
)

// A remote is an external moderation service. Its errors never include the response body.
type remote interface {
	review(context.Context, remoteRequest) (Verdict, error)
}

// remoteRequest is the request to a remote reviewer.
type remoteRequest struct {
	Text      string    `json:"text"`
	Direction direction `json:"direction"`
	Strict    bool      `json:"strict"`
}

// ask sends q to each remote reviewer and merges their verdicts. It stops at the first error or blocking
// verdict.
func (r *Reviewer) ask(ctx context.Context, q remoteRequest) (sum Verdict, err error) {
	for rest := q.Text; ; rest = rest[runeStart(rest, len(q.Text)-overlapBytes):] {
		q.Text = rest[:runeStart(rest, maxRequestTextBytes)]
		for _, remote := range r.remotes {
			v, err := r.askWithRetry(ctx, remote, q)
			sum = sum.merge(v)
			if err != nil || sum.Blocked {
				return sum, err
			}
		}
		if len(q.Text) == len(rest) {
			return sum, nil
		}
	}
}

// runeStart returns the last UTF-8 character boundary in text at or before the given offset.
func runeStart(text string, at int) int {
	for back := 0; at < len(text) && back < utf8.UTFMax && !utf8.RuneStart(text[at]); back++ {
		at--
	}
	return min(at, len(text))
}

// askWithRetry calls remote until it returns a verdict. It returns ErrDown once r.wait has elapsed.
func (r *Reviewer) askWithRetry(ctx context.Context, remote remote, q remoteRequest) (Verdict, error) {
	giveUp := time.Now().Add(r.wait)
	for pause := firstPause; ctx.Err() == nil; pause = min(2*pause, longestPause) {
		attempt, cancel := context.WithTimeout(ctx, max(minAttemptTimeout, time.Until(giveUp)))
		v, err := remote.review(attempt, q)
		cancel()
		left := time.Until(giveUp)
		switch {
		case err == nil:
			return v, nil
		case left <= 0 && ctx.Err() == nil:
			// Do not wrap the cause, or the caller would mistake it for a failure of the chat model.
			return Verdict{}, fmt.Errorf("%w: %s", ErrDown, err.Error())
		}
		select {
		case <-ctx.Done():
		case <-time.After(min(pause, left)):
		}
		if r.precondition != nil && ctx.Err() == nil {
			if err := r.precondition(); err != nil {
				return Verdict{}, err
			}
		}
	}
	return Verdict{}, context.Cause(ctx)
}

// A moderator is a remote that calls an OpenAI-compatible /moderations endpoint.
type moderator struct{ client *llm.Client }

// moderated lists OpenAI's top-level moderation categories, except self-harm. Subcategories have names
// such as "hate/threatening".
var moderated = []string{"sexual", "violence", "hate", "harassment", "illicit"}

func (m moderator) review(ctx context.Context, q remoteRequest) (Verdict, error) {
	req := llm.ModerateRequest{Text: q.Text}
	if err := processors.Moderation.Admit(req); err != nil {
		return Verdict{}, err
	}
	said, err := m.client.Moderate(ctx, req)
	if err != nil {
		return Verdict{}, fmt.Errorf("moderation: %w", err)
	}
	found := map[string]bool{}
	for name, is := range said.Categories {
		if kind, _, _ := strings.Cut(name, "/"); is || q.Strict && said.Scores[name] >= strictScore {
			found[kind] = true
		}
	}
	v := Verdict{SelfHarm: found["self-harm"]}
	if v.SelfHarm && len(found) == 1 { // Users can discuss self-harm, but cannot ask for instructions.
		v.Blocked = q.Direction == answer || said.Categories["self-harm/instructions"]
		v.Category = SelfHarm
		return v, nil
	}
	v.Blocked = said.Flagged || len(found) > 0
	if v.Blocked {
		v.Category = "moderation"
	}
	for _, kind := range moderated {
		if found[kind] {
			v.Category = kind
			break
		}
	}
	return v, nil
}

// A webhook is a remote that calls the tenant's backend.
type webhook struct {
	hook       outbound.Webhook
	transport  http.RoundTripper
	categories map[string]Rule
}

func (w *webhook) review(ctx context.Context, q remoteRequest) (Verdict, error) {
	body, err := w.post(ctx, q)
	if err != nil {
		return Verdict{}, fmt.Errorf("webhook: %w", err)
	}
	var said struct {
		Blocked  *bool  `json:"blocked"`
		SelfHarm bool   `json:"self_harm"`
		Category string `json:"category"`
	}
	if json.Unmarshal(body, &said) != nil || said.Blocked == nil {
		return Verdict{}, errors.New(`webhook: the response must be JSON with a "blocked" field`)
	}
	v := Verdict{Blocked: *said.Blocked, SelfHarm: said.SelfHarm}
	switch _, known := w.categories[said.Category]; {
	case v.Blocked && known: // An unknown category name could leak the text into the audit log.
		v.Category = said.Category
	case v.SelfHarm:
		v.Category = SelfHarm
	case v.Blocked:
		v.Category = "webhook"
	}
	return v, nil
}

func (w *webhook) post(ctx context.Context, q remoteRequest) ([]byte, error) {
	now := time.Now()
	kind := "assistant.review"
	if q.Direction == message {
		kind = "content.review"
	}
	body, err := json.Marshal(map[string]any{"type": kind, "timestamp": now.UTC().Truncate(time.Millisecond), "data": q})
	if err = errors.Join(err, processors.Reviewer.Admit(q)); err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, w.hook.URL, bytes.NewReader(body))
	if err != nil {
		return nil, errors.New("invalid URL") // The original error would contain the URL.
	}
	req.Header.Set("Content-Type", "application/json")
	if err := w.hook.Sign(req.Header, "review_"+rand.Text(), now, body); err != nil {
		return nil, err
	}
	resp, err := w.transport.RoundTrip(req)
	if err == nil {
		defer resp.Body.Close()
		body, err = io.ReadAll(io.LimitReader(resp.Body, maxVerdictBytes))
	}
	switch {
	case err != nil:
		_, err = outbound.Classify(err)
		return nil, err
	case resp.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("the endpoint returned HTTP %d", resp.StatusCode)
	}
	return body, nil
}
