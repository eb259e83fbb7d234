package aiapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/legal/processors"
	"kith.example/internal/llm"
	"kith.example/internal/llm/moderation"
	"kith.example/internal/service/assistants"
)

const (
	// checkEvery is how often a running request rechecks its authorization, so that signing out or
	// withdrawing consent cancels it even while the model sends nothing. Answers that use granted data are
	// also checked before each chunk.
	checkEvery = 500 * time.Millisecond
	// acquireTimeout limits the wait for a free stream slot on the model.
	acquireTimeout = 30 * time.Second
)

// help is the crisis support message for a user whose question shows signs of self-harm.
const help = "If you are going through a difficult time, a person can help more than an assistant can. " +
	"Please talk to someone you trust, or find a helpline at findahelpline.com. If you are in immediate danger, call your local emergency number."

// refusals maps the endings of rejected or aborted answers to API errors.
var refusals = map[pb.Generated_Ending]*apiError{
	pb.Generated_NO_CONSENT:     {Status: http.StatusForbidden, Code: "consent_required", Err: errAIConsentRequired},
	pb.Generated_REFUSED:        {Status: http.StatusForbidden, Err: errAINotAllowed},
	pb.Generated_QUOTA_EXCEEDED: {Status: http.StatusTooManyRequests, Code: "insufficient_quota", Final: true, Err: errAIQuotaExceeded},
	pb.Generated_BUSY:           {Status: http.StatusTooManyRequests, RetryAfter: time.Second, Err: errAITooManyPending},
	pb.Generated_BLOCKED:        {Status: http.StatusBadRequest, Code: "content_filter", Err: errAIContentBlocked},
	pb.Generated_SELF_HARM:      {Status: http.StatusBadRequest, Code: "self_harm", Err: errAISelfHarm},
	pb.Generated_WITHDRAWN:      {Status: http.StatusForbidden, Code: "withdrawn", Err: errAIConsentWithdrawn},
	pb.Generated_UNREVIEWED:     {Status: http.StatusServiceUnavailable, Code: "reviewer_down", Err: errAIModerationUnavailable},
	pb.Generated_SILENT:         {Status: http.StatusGatewayTimeout, Code: "model_silent", Err: errAIModelTimeout},
}

// admittedRequest is a request that has passed admission. The caller must call complete.
type admittedRequest struct {
	*assistants.Pipeline
	api  *API
	q    *apiRequest
	stop func() // stops the periodic authorization checks

	texts pb.UseTexts
	tools []string // names of the built-in tools that ran
}

// A receipt lists the data that was sent to the model. It contains the fields of pb.AnswerReceipt, plus
// the built-in tools that ran.
type receipt struct {
	Provider  string             `json:"provider"`
	Model     string             `json:"model"`
	Local     bool               `json:"local"`
	Fields    []string           `json:"fields"`
	Reviewers []string           `json:"reviewers,omitempty"`
	Tools     []string           `json:"tools,omitempty"`
	Sources   []*pb.AnswerSource `json:"sources,omitempty"`
	Grants    []uint64           `json:"grants,omitempty"`
	LeftOut   uint32             `json:"left_out,omitempty"`
	Partial   bool               `json:"partial,omitempty"`
}

// admit charges the request to the user's quota and creates its usage record. The returned context is
// canceled if the user loses authorization or withdraws consent.
func (api *API) admit(ctx context.Context, q *apiRequest, a *assistants.Assistant, withTools bool) (context.Context, *admittedRequest, error) {
	pipeline := api.Worker.NewPipeline(a, q.Caller, q.Call)
	switch refusal, err := pipeline.Admit(&pb.AdmitQuestionRequest{WithTools: withTools}); {
	case err != nil:
		return nil, nil, err
	case refusal != 0:
		return nil, nil, cmp.Or(refusals[refusal], refusals[pb.Generated_REFUSED])
	}
	ctx, cancel := context.WithCancelCause(ctx)
	checked := make(chan struct{})
	u := &admittedRequest{Pipeline: pipeline, api: api, q: q, stop: func() {
		cancel(nil)
		<-checked
	}}
	go func() { // Exits when stop is called or the request is canceled.
		defer close(checked)
		for tick := time.Tick(checkEvery); ; {
			select {
			case <-ctx.Done():
				return
			case <-tick:
			}
			if err := u.checkAllowed(); err != nil && !isTransient(err) {
				cancel(err)
			}
		}
	}()
	return ctx, u, nil
}

// isTransient reports whether an authorization check failed because of overload or rate limiting. Periodic
// checks ignore such errors, because a final check runs after the last chunk.
func isTransient(err error) bool {
	return hasStatus(err, http.StatusServiceUnavailable, http.StatusTooManyRequests)
}

// hasStatus reports whether err is an apiError with either of the given HTTP statuses.
func hasStatus(err error, one, other int) bool {
	var refused *apiError
	return errors.As(err, &refused) && (refused.Status == one || refused.Status == other)
}

// checkAllowed returns an error if the caller is no longer authorized or has withdrawn consent.
func (a *admittedRequest) checkAllowed() error {
	if err := a.q.Allowed(); err != nil {
		return err
	}
	return a.CheckConsent()
}

// review moderates text, and returns an error if it must not be sent to the model.
func (a *admittedRequest) review(ctx context.Context, text string) error {
	ending, err := a.Review(ctx, text, nil) // No precondition is needed: the periodic checks cancel ctx.
	a.Outcome.Ending = ending
	if ending != 0 {
		return cmp.Or(refusals[ending], refusals[pb.Generated_REFUSED])
	}
	return err
}

// acquire waits up to acquireTimeout for a stream slot. The slots are shared with answers in conversations.
func (a *admittedRequest) acquire(ctx context.Context) (leave func(), err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, acquireTimeout, errAIAssistantBusy)
	defer cancel()
	return a.Acquire(ctx)
}

// recordDisclosure rechecks authorization and consent, then records the data that is about to be sent to
// the model.
func (a *admittedRequest) recordDisclosure(messages []llm.Message) error {
	if err := cmp.Or(a.q.Allowed(), processors.Assistant(a.Assistant.Item.Scopes).Admit([]string{"api"})); err != nil {
		return err
	}
	return a.RecordDisclosure(messages)
}

func (a *admittedRequest) receipt() receipt {
	r := a.Receipt
	shown := receipt{r.Provider, r.Model, r.Local, nil, r.Reviewers, a.tools, r.Sources, r.Grants, r.LeftOut, r.Partial}
	for _, field := range r.Fields {
		shown.Fields = append(shown.Fields, field.String())
	}
	return shown
}

// complete stores the request's outcome in its usage record, and converts err to the error that the client
// receives.
func (a *admittedRequest) complete(err error) error {
	a.stop()
	ending, _ := a.Ending(moderation.Verdict{}, llm.Result{}, err) // Unrecognized errors are recorded as STOPPED below.
	if failure, ok := errors.AsType[*llm.ProviderError](err); ok {
		a.api.Log.Warn("model request failed", "assistant", a.Assistant.Item.UserId, "error", failure)
		ending = pb.Generated_FAILED
		err = providerError(failure)
	} else if refusals[ending] != nil {
		err = refusals[ending]
	}
	a.Outcome.Ending = cmp.Or(a.Outcome.Ending, ending, pb.Generated_STOPPED)
	a.Complete(&a.texts)
	return err
}

// providerError converts a provider failure to an API error. It does not forward the provider's status,
// because a 401 would wrongly suggest that the caller's token is invalid.
func providerError(f *llm.ProviderError) error {
	e := &apiError{Status: http.StatusBadGateway, Code: "model_failed", Err: errAIModelFailed, RetryAfter: f.RetryAfter, Final: !f.Transient}
	switch f.Status {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		e.Status = http.StatusBadRequest
		e.Code = "model_refused"
		e.Err = errAIModelRejected
	case http.StatusTooManyRequests:
		e.Status = http.StatusServiceUnavailable
		e.Code = entity.Overloaded.String()
		e.Err = errAIModelOverloaded
	}
	return e
}
