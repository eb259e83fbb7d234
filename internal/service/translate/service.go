// Package translate translates messages and transcribes voice messages through external providers,
// per reader.
//
// A client identifies a message and never sends its text. A method that accepted any text would be a
// free translation service, and could not reject protected content.
//
// The translations feature checks consent, read access and permission to send the message out. The
// check runs before anything is sent, after any wait for a slot, and before the result is returned.
//
// A provider receives only the text and target language, or the recording. Its response is
// size-limited plain text, moderated like an assistant's answer. A model has no tools and sees no
// other messages, so prompt injection can only spoil that one translation.
package translate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/gateway/auth"
	"kith.example/gateway/httpapi"
	"kith.example/internal/legal/processors"
	"kith.example/internal/llm"
	"kith.example/internal/llm/moderation"
	"kith.example/internal/outbound"
	"kith.example/internal/service/files"
)

const (
	// maxTranslating and maxTranscribing limit concurrent requests to one tenant's providers.
	maxTranslating, maxTranscribing = 16, 4
	// maxOwn limits one user's concurrent requests, so that no user can occupy every slot.
	maxOwn = 3
	// maxTenantRequests limits a tenant's running and queued requests. Each counts toward http.max_conns.
	maxTenantRequests = 128
	// slotTimeout limits the wait for a provider slot, and callTimeout limits a call to an entity.
	slotTimeout, callTimeout = 10 * time.Second, 10 * time.Second
)

// Deps are the dependencies of a Service.
type Deps struct {
	Registry *entity.Registry
	Node     invoke.Submitter
	Files    *files.Service
	Register func(entity.Tenant) processors.Register
	Tenants  *tenancy.Registry
	Settings func(*tenancy.Tenant) Tenant // returns validated settings
	Pool     *outbound.Pool
	Reviewer func(entity.Tenant) *moderation.Reviewer
	Steady   func() time.Time
	Log      *slog.Logger
}

// Service implements the Translations methods. It is safe for concurrent use.
type Service struct {
	Deps
	tenants *tenancy.Slot[tenant]
	cache   *cache
	flights sync.Map // translations in progress, from entryID to *flight
	ctx     context.Context
	stop    context.CancelFunc
}

type tenant struct {
	Tenant
	err                       error       // if not nil, an API key could not be read and the fields below are unset
	translator                translator  // nil if not configured
	transcriber               *llm.Client // nil if not configured
	translating, transcribing provider
	languages                 languageCache
	requests                  *limiter.Pool // running and queued
}

// provider is an external translation or transcription server.
type provider struct {
	name    string
	timeout time.Duration
	slots   *limiter.Queue
	down    atomic.Bool
}

// New returns a Service. It does not contact the providers.
func New(deps Deps) *Service {
	s := &Service{Deps: deps, cache: newCache()}
	s.tenants = tenancy.NewSlot(s.newTenant)
	s.ctx, s.stop = context.WithCancel(context.Background())
	return s
}

func (s *Service) newTenant(t *tenancy.Tenant, old *tenant) *tenant {
	settings := s.Settings(t)
	if old != nil && reflect.DeepEqual(old.Tenant, settings) {
		return old
	}
	opened, err := settings.open()
	if err != nil {
		return &tenant{Tenant: settings, err: err}
	}
	if opened.translator != nil {
		opened.translator.UsePool(s.Pool, limiter.Party{Tenant: t.Number})
	}
	if opened.transcriber != nil {
		opened.transcriber.UsePool(s.Pool, limiter.Party{Tenant: t.Number})
	}
	return opened
}

// LoadKeys reads a tenant's API key files, if it has any.
func (s *Service) LoadKeys(t *tenancy.Tenant) error {
	if c := s.Settings(t); c.Translator.KeyFile == "" && c.Transcriber.KeyFile == "" {
		return nil
	}
	return s.tenants.Of(t).err
}

func (t Tenant) open() (_ *tenant, err error) {
	queue := limiter.Config{Capacity: maxTenantRequests, PerAccount: maxOwn}
	opened := &tenant{
		Tenant: t, requests: limiter.NewTenantPool(queue),
		translating:  provider{name: "translation", timeout: t.Translator.timeout(), slots: limiter.NewTenantQueue(queue, maxTranslating)},
		transcribing: provider{name: "transcription", timeout: cmp.Or(t.Transcriber.Timeout, modelTimeout), slots: limiter.NewTenantQueue(queue, maxTranscribing)},
	}
	if t.Translator.URL != "" {
		if opened.translator, err = t.Translator.open(); err != nil {
			return nil, fmt.Errorf("translator: %w", err)
		}
	}
	if t.Transcriber.URL != "" {
		if opened.transcriber, err = llm.New(t.Transcriber.endpoint(), llm.Limits{Bytes: maxTranscriptBytes}); err != nil {
			return nil, fmt.Errorf("transcriber: %w", err)
		}
	}
	return opened, nil
}

// Stop cancels the requests in progress.
func (s *Service) Stop() { s.stop() }

// request holds the state of one client request.
type request struct {
	*Service
	*tenant
	ctx       context.Context // canceled when the client disconnects or the service stops
	caller    entity.Caller
	allowed   func() error // returns an error once the device is signed out or the key is revoked
	place     *pb.OriginalRequest
	voice     bool
	automatic bool // whether the caller is translating a whole chat
	strict    bool // whether the caller is a minor
}

// Mount adds the translation methods to h.
func (s *Service) Mount(h *httpapi.Server) error { return h.Handle(s, "Translations") }

// Answer implements httpapi.Handler.
func (s *Service) Answer(from *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	v := &request{Service: s, tenant: s.tenants.Of(s.Tenants.Get(from.Caller.Tenant)), caller: from.Caller, allowed: from.Allowed}
	switch {
	case v.tenant == nil:
		return nil, auth.ErrTokenTenantUnknown
	case v.err != nil:
		return nil, v.err
	}
	if req, ok := req.(*pb.TranslationCapabilitiesRequest); ok {
		return v.offer(req), nil
	}
	if !from.MayRead {
		return nil, errTranslationReadScopeRequired
	}
	lease, err := v.requests.Take(limiter.PartyOf(from.Caller), 1)
	if err != nil {
		return nil, errTooManyConcurrentTranslations
	}
	defer lease.Release()
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	stopWatching := from.Watch(cancel)
	defer stopWatching()
	v.ctx = ctx
	switch req := req.(type) {
	case *pb.TranslateRequest:
		v.place = &pb.OriginalRequest{ConversationId: req.ConversationId, Seq: req.Seq}
		v.automatic = req.Automatic
		return v.translate(req.Language)
	case *pb.TranscribeRequest:
		v.place = &pb.OriginalRequest{ConversationId: req.ConversationId, Seq: req.Seq}
		v.voice = true
		return v.transcribe()
	}
	return nil, fmt.Errorf("unexpected request type %T", req)
}

func (v *request) offer(req *pb.TranslationCapabilitiesRequest) *pb.TranslationCapabilitiesResponse {
	list := v.Register(v.caller.Tenant).List(req.Language)
	resp := &pb.TranslationCapabilitiesResponse{Path: list.Path}
	for _, p := range list.Processors {
		switch p.Id {
		case processors.TranslatorID:
			resp.Translator = p
			resp.Languages, _ = v.targets() // The error is already logged.
		case processors.TranscriberID:
			resp.Transcriber = p
		}
	}
	return resp
}

// read returns the original message, or an error if the caller may not send it to a provider.
func (v *request) read() (*pb.OriginalResponse, error) {
	if err := v.allowed(); err != nil {
		return nil, err
	}
	allowed, err := call[*pb.TranslationAllowedResponse](v, &pb.TranslationAllowedRequest{Voice: v.voice, Automatic: v.automatic})
	if err != nil {
		return nil, err
	}
	v.strict = allowed.Strict
	return call[*pb.OriginalResponse](v, v.place)
}

// recheck returns an error if the caller has lost access or the message has changed.
func (v *request) recheck(was *pb.OriginalResponse) error {
	is, err := v.read()
	if err == nil && !proto.Equal(is, was) {
		return errMessageEditedDuringTranslation
	}
	return err
}

// forbids reports whether the tenant's local moderation rules block text. It makes no network requests.
func (v *request) forbids(text string) bool {
	return v.Reviewer(v.caller.Tenant).Forbids(text, v.strict)
}

// scope returns the cache scope for this message and language. If own is true, the scope is private to the
// caller.
func (v *request) scope(language string, own bool) string {
	var reader uint64
	if own {
		reader = v.caller.Number
	}
	return fmt.Sprintln(v.place.ConversationId, v.place.Seq, language, reader)
}

// spend charges amount to the caller's quota.
func (v *request) spend(amount int) error {
	_, err := call[*pb.SpendTranslationResponse](v, &pb.SpendTranslationRequest{Voice: v.voice, Amount: uint32(amount)})
	return err
}

// withQuota charges amount, runs do, and refunds the charge on a refundableError such as a provider
// outage. Timeouts, oversized responses and rejections are not refunded, because they cost the operator
// money and a sender can provoke them.
func (v *request) withQuota(amount int, do func() error) error {
	if err := v.spend(amount); err != nil {
		return err
	}
	err := do()
	if _, free := errors.AsType[refundableError](err); free {
		// The refund is best effort.
		_, _ = call[*pb.SpendTranslationResponse](v, &pb.SpendTranslationRequest{
			Voice:  v.voice,
			Amount: uint32(amount),
			Back:   true,
		})
	}
	return err
}

// refundableError marks a failure that cost the provider no work, so the quota is refunded.
type refundableError struct{ error }

func (e refundableError) Unwrap() error { return e.error }

// acquireSlot waits up to slotTimeout for a free slot at provider o. The caller must call end to release
// it.
func (v *request) acquireSlot(o *provider) (end func(), err error) {
	ctx, cancel := context.WithTimeout(v.ctx, slotTimeout)
	defer cancel()
	end, err = o.slots.Acquire(ctx, limiter.PartyOf(v.caller))
	if errors.Is(err, entity.ErrServerOverloaded) {
		err = errTranslationServiceBusy.With(o.name)
	}
	if err != nil {
		return nil, refundableError{err}
	}
	return end, nil
}

// callProvider runs do with the provider's timeout. Users get only a generic error; the cause is logged
// once per outage.
func (v *request) callProvider(parent context.Context, o *provider, do func(context.Context) error) error {
	if parent.Err() != nil {
		return refundableError{errTranslationServiceUnavailable.With(o.name)}
	}
	ctx, cancel := context.WithTimeoutCause(parent, o.timeout, llm.ErrTooLong)
	defer cancel()
	err := do(ctx)
	if err != nil && parent.Err() != nil { // The provider is not at fault, and may have done the work.
		return errTranslationServiceUnavailable.With(o.name)
	}
	if errors.Is(err, llm.ErrTooLarge) {
		return errTranslationFailed.With(o.name)
	}
	if _, ours := errors.AsType[*entity.Error](err); ours || err == nil {
		o.down.Store(false)
		return err
	}
	if !o.down.Swap(true) {
		v.Log.Warn("translation or transcription provider failed", "tenant", v.Name, "server", o.name, "error", err)
	}
	failed := errTranslationServiceUnavailable.With(o.name)
	switch f, ok := errors.AsType[*llm.ProviderError](err); {
	case !ok || f.Status == http.StatusOK:
		return failed
	case f.Status == http.StatusBadRequest, f.Status == http.StatusRequestEntityTooLarge, f.Status == http.StatusUnprocessableEntity:
		return errTranslationFailed.With(o.name) // Not an outage: one message that trips a filter must not stop a whole chat's translation.
	}
	return refundableError{failed}
}

func call[Resp proto.Message](v *request, req proto.Message) (Resp, error) {
	ctx, cancel := context.WithTimeoutCause(context.Background(), callTimeout, entity.ErrServerOverloaded)
	defer cancel()
	return invoke.Call[Resp](ctx, v.Node, v.Registry, v.caller, req)
}

// stripControls removes control characters other than newline and tab, so that text cannot contain
// terminal escapes or reorder the surrounding text.
func stripControls(text string) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if (unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)) && !slices.Contains([]rune("\n\t"), r) {
			return -1
		}
		return r
	}, text))
}
