package aiapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/assist"
	"kith/gateway/httpapi"
	"kith/gateway/models"
	"kith/gateway/processors"
	"kith/gateway/review"
)

const (
	// checkEvery is how often an answer asks whether it may go on: a model may be silent when its person signs out or takes
	// their consent back. What rests on a grant is also checked before each piece.
	checkEvery = 500 * time.Millisecond
	// roomWithin bounds the wait for room at a model.
	roomWithin = 30 * time.Second
)

var (
	errNoScope   = entity.Errorf(entity.Denied, "kith_tools needs a key with the scope read")
	errNoRoom    = entity.Errorf(entity.Overloaded, "this assistant is writing too many answers; try again")
	errWithdrawn = &httpapi.AIError{Status: http.StatusForbidden, Code: "withdrawn", Message: "a grant or the consent was taken back during the answer"}
)

// refusals has the errors for the refusals of Assistants.Admit and of the reviewer.
var refusals = map[pb.Generated_Ending]*httpapi.AIError{
	pb.Generated_NOT_AGREED: {Status: http.StatusForbidden, Code: "consent_required",
		Message: `agree to the purpose "assistants" first: in the app, or with Consents.Give`},
	pb.Generated_REFUSED: {Status: http.StatusForbidden, Code: entity.Denied.String(), Message: "this account cannot ask assistants now"},
	pb.Generated_NONE_LEFT: {Status: http.StatusTooManyRequests, Code: "insufficient_quota", Final: true,
		Message: "you have used up your questions for now; they come back one by one, and Assistants.List says how many there are"},
	pb.Generated_BUSY: {Status: http.StatusTooManyRequests, Code: entity.Exhausted.String(), RetryAfter: time.Second,
		Message: "too many of your questions are open; wait for some answers"},
	pb.Generated_BLOCKED: {Status: http.StatusBadRequest, Code: "content_filter", Message: "the reviewer has refused this text"},
	pb.Generated_SELF_HARM: {Status: http.StatusBadRequest, Code: "self_harm",
		Message: "It sounds as if you may be going through something very hard. An assistant is not the right help for that, but a person can be: " +
			"please talk to somebody whom you trust, or find a helpline at findahelpline.com. If you are in danger now, call your emergency number."},
	pb.Generated_UNREVIEWED: {Status: http.StatusServiceUnavailable, Code: "reviewer_down", Message: "the reviewer cannot be reached, and nothing passes unreviewed"},
	pb.Generated_SILENT:     {Status: http.StatusGatewayTimeout, Code: "model_silent", Message: "the model was silent for too long"},
}

// A use is a question that was admitted. It must be settled.
type use struct {
	api       *API
	q         *httpapi.Inquiry
	assistant *assist.Assistant
	reviewer  *review.Reviewer
	number    uint64
	strict    bool
	grants    []*pb.Grant
	stop      func() // ends the checks

	outcome pb.AssistantUse
	texts   pb.UseTexts
	receipt receipt
}

// A receipt says what a model was shown. Its fields are those of pb.AnswerReceipt, and Kith's tools that were run.
type receipt struct {
	Provider  string   `json:"provider"`
	Model     string   `json:"model"`
	Local     bool     `json:"local"`
	Fields    []string `json:"fields"`
	Reviewers []string `json:"reviewers,omitempty"`
	Tools     []string `json:"tools,omitempty"`
	Sources   []source `json:"sources,omitempty"`
	Grants    []uint64 `json:"grants,omitempty"`
	LeftOut   uint32   `json:"left_out,omitempty"`
	Partial   bool     `json:"partial,omitempty"`
}

// admit counts a question and begins its record. The context that it returns also ends when the question may not go on.
func (api *API) admit(ctx context.Context, q *httpapi.Inquiry, a *assist.Assistant, withTools bool) (context.Context, *use, error) {
	admitted, err := call[*pb.AdmitQuestionResponse](q, &pb.AdmitQuestionRequest{Assistant: a.Item.UserId, WithTools: withTools})
	if err != nil {
		return nil, nil, err
	}
	if admitted.Refusal != pb.Generated_ENDING_UNSPECIFIED {
		return nil, nil, cmp.Or(refusals[admitted.Refusal], refusals[pb.Generated_REFUSED])
	}
	ctx, cancel := context.WithCancelCause(ctx)
	checked := make(chan struct{})
	u := &use{
		api: api, q: q, assistant: a, reviewer: api.Worker.Reviewer(q.Caller.Tenant), number: admitted.Use, strict: admitted.Strict, grants: admitted.Grants,
		receipt: receipt{Provider: a.Item.Provider, Model: a.Item.Model, Local: a.Item.Local, Reviewers: api.Worker.Reviewers(q.Caller.Tenant)},
		stop:    func() { cancel(nil); <-checked },
	}
	go func() { // It ends with stop, or with the inquiry.
		defer close(checked)
		for tick := time.Tick(checkEvery); ; {
			select {
			case <-ctx.Done():
				return
			case <-tick:
			}
			if err := u.holds(); err != nil && !passing(err) {
				cancel(err)
			}
		}
	}()
	return ctx, u, nil
}

// passing reports whether a check could not be made. One of those between the pieces may be missed, because one follows the last.
func passing(err error) bool {
	return hasStatus(err, http.StatusServiceUnavailable, http.StatusTooManyRequests)
}

// hasStatus reports whether a call was refused in one of some ways.
func hasStatus(err error, one, other int) bool {
	var refused *httpapi.AIError
	return errors.As(err, &refused) && (refused.Status == one || refused.Status == other)
}

// holds fails if the question may not go on.
func (u *use) holds() error {
	if err := u.q.Allowed(); err != nil {
		return err
	}
	return u.granted()
}

// granted fails if the consent or a grant of the question was taken back.
func (u *use) granted() error {
	still, err := call[*pb.StillAskedResponse](u.q, &pb.StillAskedRequest{Use: u.number})
	if err == nil && !still.Yes {
		return errWithdrawn
	}
	return err
}

// reviewQuestion fails if a text must not go to the model. Somebody who may be in danger is told where they find help instead.
func (u *use) reviewQuestion(ctx context.Context, text string) error {
	v, err := u.reviewer.Question(ctx, text, u.strict)
	if v.Blocked = v.Blocked || v.SelfHarm; !v.Blocked {
		return err
	}
	u.outcome.Ending, u.outcome.Verdict = assist.EndingOf(v, models.Result{}, nil), v.Category
	return refusals[u.outcome.Ending]
}

// enter waits for room at the model, which conversations use too.
func (u *use) enter(ctx context.Context) (leave func(), err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, roomWithin, errNoRoom)
	defer cancel()
	return u.assistant.Enter(ctx, u.q.Caller.Ref())
}

// shows notes what the model is about to be shown, unless that may not be any more.
func (u *use) shows(messages []models.Message) error {
	if err := u.holds(); err != nil {
		return err
	}
	if err := processors.Assistant(u.assistant.Item.Scopes).Admit(append([]string{"api"}, u.receipt.Fields...)); err != nil {
		return err
	}
	u.sends(pb.AnswerReceipt_QUESTION)
	u.outcome.Digest = u.api.Worker.Digest(u.q.Caller.Tenant, messages)
	return nil
}

// sends notes a kind of data that leaves the server.
func (u *use) sends(field pb.AnswerReceipt_Field) {
	u.outcome.Fields, u.receipt.Fields = appendNew(u.outcome.Fields, field), appendNew(u.receipt.Fields, field.String())
}

// settle completes the record of a question that has ended with err, and returns the error for the client.
func (u *use) settle(err error) error {
	u.stop()
	ending := assist.EndingOf(review.Verdict{}, models.Result{}, err)
	var failure *models.Failure
	switch {
	case errors.As(err, &failure):
		u.api.Log.Warn("a model has failed", "assistant", u.assistant.Item.UserId, "error", failure)
		ending, err = pb.Generated_FAILED, failed(failure)
	case refusals[ending] != nil:
		err = refusals[ending]
	case errors.Is(err, errWithdrawn):
		ending = pb.Generated_WITHDRAWN
	}
	u.outcome.Ending, u.outcome.Sources = cmp.Or(u.outcome.Ending, ending, pb.Generated_STOPPED), uint32(len(u.receipt.Sources))
	u.api.Worker.Count(u.assistant, &u.outcome)
	if _, err := u.q.Call(&pb.SettleQuestionRequest{Use: u.number, Outcome: &u.outcome, Texts: &u.texts}); err != nil {
		u.api.Log.Warn("the record of a question stays without its end", "error", err)
	}
	return err
}

// failed returns the error for a failure of the provider. Its status is not passed on: a 401 would say that the caller's token is wrong.
func failed(f *models.Failure) error {
	e := &httpapi.AIError{Status: http.StatusBadGateway, Code: "model_failed", Message: "the model has failed", RetryAfter: f.RetryAfter, Final: !f.Passing}
	switch f.Status {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		e.Status, e.Code, e.Message = http.StatusBadRequest, "model_refused", "the model has refused the request; it may be too long, or have a field that this model lacks"
	case http.StatusTooManyRequests:
		e.Status, e.Code, e.Message = http.StatusServiceUnavailable, entity.Overloaded.String(), "the model is overloaded; try again"
	}
	return e
}
