package webhooks

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/outbound"
)

// askCallbacks translates a check for a tenant's pre-send callbacks, and their responses into one verdict. They run in
// order, and each sees the earlier replacements.
func (w *Worker) askCallbacks(ctx context.Context, t entity.Tenant, req *pb.CheckMessageRequest, replaced []*pb.CheckedText) *pb.CheckMessageResponse {
	contents := req.Forwarded
	if contents == nil {
		contents = []*pb.Content{req.Content}
	}
	for _, id := range outbound.CallbackIDs {
		w.mu.Lock()
		tq := w.callbackQueue(t, id)
		e := tq.endpoint
		isServing := w.node != nil
		w.mu.Unlock()
		if e == nil || e.rule.Kind != outbound.PreSend {
			continue
		}
		if !isServing || w.group.GraceContext().Err() != nil {
			return &pb.CheckMessageResponse{Busy: true}
		}
		for i, content := range contents {
			prefix := "content."
			if req.Forwarded != nil {
				prefix = fmt.Sprintf("messages[%d].", i)
			}
			m := proto.CloneOf(req.Callback)
			m.Content = withReplacements(content, prefix, replaced)
			v, err := w.askCallback(ctx, tq, e, m)
			// A long batch must not bypass a working endpoint by using up the time.
			if err != nil && (e.rule.Required() || i > 0 && ctx.Err() != nil) {
				return &pb.CheckMessageResponse{Failed: true}
			}
			if errors.Is(err, errCallbackDown) {
				break
			}
			if v.refused {
				return &pb.CheckMessageResponse{Refused: true, Reason: v.code}
			}
			for _, text := range v.texts {
				replaced = append(replaced, &pb.CheckedText{Field: prefix + text.Field, Text: text.Text})
			}
		}
	}
	return &pb.CheckMessageResponse{Texts: replaced, Busy: w.group.GraceContext().Err() != nil}
}

// errCallbackDown means that the rest of a batch should not wait for the endpoint.
var errCallbackDown = errors.New("the endpoint is not responding")

// askCallback makes one request, or fails immediately if the circuit breaker is open.
func (w *Worker) askCallback(ctx context.Context, tq *tenantQueue, e *endpoint, m *pb.CallbackMessage) (v callbackVerdict, err error) {
	if _, err := w.availableEndpoint(tq, &tq.checks, entity.Ref{}); err != nil {
		return v, errCallbackDown
	}
	b := w.newCallbackBody(ctx, tq.number, m)
	b.CallID = b.AppKey + "_" + rand.Text()
	b.Timestamp = e.now().UnixMilli()
	a := Attempt{At: time.Now(), Type: "pre_send", MessageID: b.MessageID}
	var answer checkAnswer
	var how outcome
	if how, a.Status, err = e.postCallback(ctx, b, &answer); err == nil {
		if v, err = parseCallbackVerdict(&answer, m.Content, b.Payload); err != nil {
			how = serverError
		}
	}
	a.Result = v.result()
	w.recordAttempt(tq, a, cmp.Or(err, v.unusable))
	if !w.failsAgain(tq, m.From, how) {
		w.updateHealth(tq, &tq.checks, how, err)()
	}
	if how == timedOut {
		err = errCallbackDown
	}
	return v, err
}

// A callbackVerdict is a pre-send callback's decision. The zero value accepts the message.
type callbackVerdict struct {
	refused bool
	code    string
	texts   []*pb.CheckedText // replacements, with paths within the content
	// unusable is why a rewrite could not be applied. The message is then refused, whatever on_failure says.
	unusable error
}

func (v callbackVerdict) result() string {
	switch {
	case v.refused:
		return "refused"
	case v.texts != nil:
		return "rewritten"
	}
	return "accepted"
}

// parseCallbackVerdict parses {"valid", "code", "payload"}. A refusal holds even if the other fields are
// malformed. sent is the payload that the endpoint received for original.
func parseCallbackVerdict(answer *checkAnswer, original *pb.Content, sent any) (v callbackVerdict, err error) {
	var said struct {
		Valid         *bool
		Code, Payload json.RawMessage
	}
	switch isValid := json.Unmarshal(answer.Bytes(), &said) == nil && said.Valid != nil; {
	case !isValid && !answer.isComplete:
		return callbackVerdict{refused: true, unusable: errAnswerIncomplete}, nil
	case !isValid && bytes.Contains(answer.Bytes(), []byte(`"payload"`)):
		return callbackVerdict{refused: true, unusable: errMalformedPayload}, nil
	case !isValid:
		return v, errors.New(`the response is not a JSON object with a boolean "valid"`)
	case !*said.Valid:
		if json.Unmarshal(said.Code, &v.code) != nil {
			v.code = string(said.Code) // such as a number
		}
		return callbackVerdict{refused: true, code: shortReason(v.code)}, nil
	case said.Payload != nil:
		v.texts, v.unusable = rewrite(original, sent, said.Payload)
		v.refused = v.unusable != nil
	}
	return v, nil
}
