package translate

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/internal/legal/processors"
	"kith.example/internal/llm"
	"kith.example/internal/outbound"
)

const (
	// maxChars limits the text to translate. It covers the longest post, and fits in the smallest quota.
	maxChars = 5000
	// minChars is the minimum quota charge, because every request has a fixed cost.
	minChars = 50
	// A translation is limited to growth times the original's size, plus spareBytes. For comparison,
	// English text triples in bytes when translated to Hindi.
	growth, spareBytes = 6, 256
	// languagesTTL is how long a provider's language list is cached. listRetryDelay is the retry delay after a
	// failed fetch.
	languagesTTL, listRetryDelay = 10 * time.Minute, 5 * time.Second
	// listTime is the timeout for fetching the language list.
	listTime = 5 * time.Second
)

// translationInput is all the data that a translator receives.
type translationInput struct {
	Text     string `json:"text"`
	Language string `json:"language"`
}

func (i translationInput) maxResultBytes() int { return growth*len(i.Text) + spareBytes }

// translator is a client for one provider protocol. An *entity.Error that it returns is shown to the user.
// Its other errors must not contain any of the provider's response.
type translator interface {
	targets(ctx context.Context) ([]string, error)
	translate(ctx context.Context, q translationInput) (result, error)
	UsePool(pool *outbound.Pool, party limiter.Party)
}

func (t Translator) open() (translator, error) {
	client, err := llm.New(t.endpoint(), llm.Limits{FirstToken: maxTime, Silence: maxTime}) // callProvider applies the timeout.
	switch {
	case err != nil:
		return nil, err
	case t.Kind == kindLibre:
		return libre{client}, nil
	case t.Kind == kindApertium:
		return &apertium{Client: client}, nil
	}
	return model{client}, nil
}

func (v *request) translate(language string) (*pb.TranslateResponse, error) {
	if v.translator == nil {
		return nil, errTranslationNotConfigured
	}
	original, err := v.read()
	if err != nil {
		return nil, err
	}
	targets, err := v.targets()
	chars := utf8.RuneCountInString(original.Text)
	switch {
	case err != nil:
		return nil, err
	case !slices.Contains(targets, language):
		return nil, entity.ErrFieldInvalid.With("language", "must be one of the languages that Translations.Capabilities returns")
	case chars > maxChars:
		return nil, errTextTooLongToTranslate.With(maxChars)
	case !strings.ContainsFunc(original.Text, unicode.IsLetter):
		return &pb.TranslateResponse{}, nil
	case v.forbids(original.Text):
		return nil, errForbidden
	}
	own := v.cache.key(v.caller.Tenant, []byte(original.Text), v.scope(language, true))
	r, known := v.cache.get(own, v.Steady())
	if !known {
		err := v.withQuota(max(chars, minChars), func() (err error) {
			r, err = v.sharedTranslation(original, language)
			return err
		})
		if err == nil {
			err = v.review(original, r.text)
		}
		if err == nil {
			err = v.recheck(original)
		}
		if err != nil {
			return nil, err
		}
		v.cache.put(own, r, v.Steady())
	}
	return &pb.TranslateResponse{Text: r.text, From: r.from}, nil
}

// review returns an error if moderation blocks a translation. Output from a language model also goes to
// the remote reviewers, because prompt injection can make a model write anything. Output from other
// translators is checked only locally.
func (v *request) review(original *pb.OriginalResponse, text string) error {
	if _, generated := v.translator.(model); !generated {
		if v.forbids(text) {
			return errForbidden
		}
		return nil
	}
	still := func() error { return v.recheck(original) }
	if err := still(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(v.ctx, min(v.translating.timeout, maxReviewTime))
	defer cancel()
	verdict, err := v.Reviewer(v.caller.Tenant).WithPrecondition(still).WholeAnswer(ctx, text, v.strict)
	switch _, ours := errors.AsType[*entity.Error](err); {
	case verdict.Blocked:
		return errForbidden
	case err != nil && !ours:
		return errTranslationServiceUnavailable.With("moderation")
	}
	return err
}

// flight is a translation in progress that several readers can wait for. result and err are valid once
// done is closed.
type flight struct {
	done chan struct{}
	result
	err         error
	isAbandoned bool // the reader who started it has disconnected, so another must start again
}

// sharedTranslation translates a message once for all of its readers, and guards against two side
// channels:
//   - Every reader queues for a slot and then waits as long as the first request took. A fast cache hit
//     would tell the author that the message has been read.
//   - Results are cached per message, not per text. Otherwise a user could translate a guessed text to
//     learn whether anyone else has sent it.
//
// A cache hit is still detectable while the translator is down, or by a user who holds all other slots and sees
// one released at once.
func (v *request) sharedTranslation(original *pb.OriginalResponse, language string) (result, error) {
	end, err := v.acquireSlot(&v.translating)
	if err != nil {
		return result{}, err
	}
	end = sync.OnceFunc(end)
	defer end()
	if err := v.recheck(original); err != nil {
		return result{}, refundableError{err}
	}
	k := v.cache.key(v.caller.Tenant, []byte(original.Text), v.scope(language, false))
	began := v.Steady()
	first, joined := v.flights.LoadOrStore(k.name(), &flight{done: make(chan struct{})})
	f := first.(*flight)
	if !joined {
		v.runFlight(f, k, translationInput{original.Text, language}, began)
	}
	end()
	if joined {
		select {
		case <-f.done:
		case <-v.ctx.Done():
			return result{}, errTranslationServiceUnavailable.With(v.translating.name)
		}
		if f.isAbandoned {
			return v.sharedTranslation(original, language)
		}
	}
	select {
	case <-time.After(f.took - v.Steady().Sub(began)):
	case <-v.ctx.Done():
	}
	return f.result, f.err
}

// runFlight completes f from the cache or by calling the translator.
func (v *request) runFlight(f *flight, k key, q translationInput, began time.Time) {
	defer close(f.done)
	defer v.flights.Delete(k.name())
	var known bool
	f.result, known = v.cache.get(k, began)
	if known {
		return
	}
	f.err = errors.New("translation aborted") // Waiters get this error if the call panics.
	f.result, f.err = v.callTranslator(q)
	f.isAbandoned = f.err != nil && v.ctx.Err() != nil
	f.took = v.Steady().Sub(began)
	if f.err == nil {
		v.cache.put(k, f.result, v.Steady())
	}
}

func (v *request) callTranslator(q translationInput) (r result, err error) {
	if err := processors.Translator.Admit(q); err != nil {
		return r, err
	}
	err = v.callProvider(v.ctx, &v.translating, func(ctx context.Context) (err error) {
		if r, err = v.translator.translate(ctx, q); err == nil && (len(r.text) > q.maxResultBytes() || stripControls(r.text) == "") {
			return llm.ErrTooLarge
		}
		return err
	})
	r.text = stripControls(r.text)
	if r.text == stripControls(q.Text) {
		r.text = ""
	}
	if !isLanguage(r.from) {
		r.from = ""
	}
	return r, err
}

// languageCache caches the languages that a translator supports.
type languageCache struct {
	sync.Mutex // guards the fields below, and is held during a refresh
	codes      []string
	err        error
	until      time.Time
}

// targets returns the available target languages. If a refresh fails, it returns the stale list.
func (v *request) targets() ([]string, error) {
	if len(v.Translator.Languages) > 0 {
		return v.Translator.Languages, nil
	}
	l := &v.languages
	l.Lock()
	defer l.Unlock()
	if now := v.Steady(); now.After(l.until) {
		l.err = v.callProvider(v.Service.ctx, &v.translating, func(ctx context.Context) error {
			ctx, cancel := context.WithTimeoutCause(ctx, listTime, llm.ErrSilent)
			defer cancel()
			codes, err := v.translator.targets(ctx)
			if err == nil {
				codes = slices.Compact(slices.Sorted(slices.Values(slices.DeleteFunc(codes, func(c string) bool { return !isLanguage(c) }))))
				l.codes = codes[:min(len(codes), maxLanguages)]
			}
			return err
		})
		l.until = now.Add(languagesTTL)
		if l.err != nil {
			l.until = v.Steady().Add(listRetryDelay)
		}
	}
	if len(l.codes) > 0 {
		return l.codes, nil
	}
	return nil, l.err
}
