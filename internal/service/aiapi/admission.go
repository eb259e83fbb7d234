package aiapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/httpapi"
	"kith/internal/legal/processors"
	"kith/internal/llm"
	"kith/internal/llm/moderation"
	"kith/internal/service/assistants"
)

const (
	// checkEvery is how often an answer asks whether it may go on: a model may be silent when its person signs out or takes
	// their consent back. What rests on a grant is also checked before each piece.
	checkEvery = 500 * time.Millisecond
	// roomWithin bounds the wait for room at a model.
	roomWithin = 30 * time.Second
)

// help is for somebody whose question has signs of self-harm.
const help = "If you are going through something very hard, a person can help more than an assistant: " +
	"please talk to somebody whom you trust, or find a helpline at findahelpline.com. If you are in danger now, call your emergency number."

// refusals has the errors for the refusals of Assistants.Admit and of the reviewer.
var refusals = map[pb.Generated_Ending]*httpapi.AIError{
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
	q    *httpapi.AIRequest
	stop func() // ends the checks

	texts pb.UseTexts
	tools []string // of Kith, which were run
}

// A receipt says what a model was shown. Its fields are those of pb.AnswerReceipt, and Kith's tools that were run.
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

// admit counts a question and begins its record. The context that it returns also ends when the question may not go on.
func (api *API) admit(ctx context.Context, q *httpapi.AIRequest, a *assistants.Assistant, withTools bool) (context.Context, *admittedRequest, error) {
	pipeline := api.Worker.NewPipeline(a, q.Caller, q.Call)
	switch refusal, err := pipeline.Admit(&pb.AdmitQuestionRequest{WithTools: withTools}); {
	case err != nil:
		return nil, nil, err
	case refusal != 0:
		return nil, nil, cmp.Or(refusals[refusal], refusals[pb.Generated_REFUSED])
	}
	ctx, cancel := context.WithCancelCause(ctx)
	checked := make(chan struct{})
	u := &admittedRequest{Pipeline: pipeline, api: api, q: q, stop: func() { cancel(nil); <-checked }}
	go func() { // It ends with stop, or with the inquiry.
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

// isTransient reports whether a check could not be made. One of those between the pieces may be missed, because one follows the last.
func isTransient(err error) bool {
	return hasStatus(err, http.StatusServiceUnavailable, http.StatusTooManyRequests)
}

// hasStatus reports whether a call was refused in one of some ways.
func hasStatus(err error, one, other int) bool {
	var refused *httpapi.AIError
	return errors.As(err, &refused) && (refused.Status == one || refused.Status == other)
}

// checkAllowed fails if the question may not go on.
func (a *admittedRequest) checkAllowed() error {
	if err := a.q.Allowed(); err != nil {
		return err
	}
	return a.CheckConsent()
}

// review fails if a text must not go to the model.
func (a *admittedRequest) review(ctx context.Context, text string) error {
	ending, err := a.Review(ctx, text, nil) // The checks end ctx.
	if a.Outcome.Ending = ending; ending != 0 {
		return cmp.Or(refusals[ending], refusals[pb.Generated_REFUSED])
	}
	return err
}

// acquire waits for room at the model, which conversations use too.
func (a *admittedRequest) acquire(ctx context.Context) (leave func(), err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, roomWithin, errAIAssistantBusy)
	defer cancel()
	return a.Acquire(ctx)
}

// recordDisclosure notes what the model is about to be shown, unless that may not be any more.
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

// complete completes the record of a question that has ended with err, and returns the error for the client.
func (a *admittedRequest) complete(err error) error {
	a.stop()
	ending, _ := a.Ending(moderation.Verdict{}, llm.Result{}, err) // Any other error has stopped it.
	if failure, ok := errors.AsType[*llm.ProviderError](err); ok {
		a.api.Log.Warn("a model has failed", "assistant", a.Assistant.Item.UserId, "error", failure)
		ending, err = pb.Generated_FAILED, providerError(failure)
	} else if refusals[ending] != nil {
		err = refusals[ending]
	}
	a.Outcome.Ending = cmp.Or(a.Outcome.Ending, ending, pb.Generated_STOPPED)
	a.Complete(&a.texts)
	return err
}

// providerError returns the error for a failure of the provider. Its status is not passed on: a 401 would say that the caller's token is wrong.
func providerError(f *llm.ProviderError) error {
	e := &httpapi.AIError{Status: http.StatusBadGateway, Code: "model_failed", Err: errAIModelFailed, RetryAfter: f.RetryAfter, Final: !f.Transient}
	switch f.Status {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		e.Status, e.Code, e.Err = http.StatusBadRequest, "model_refused", errAIModelRejected
	case http.StatusTooManyRequests:
		e.Status, e.Code, e.Err = http.StatusServiceUnavailable, entity.Overloaded.String(), errAIModelOverloaded
	}
	return e
}
