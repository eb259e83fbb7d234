package webhooks

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/outbound"
)

// preSendTimeout limits all pre-send requests of one command. It is shorter than the host's timeout for
// asks, so that on_failure decides what happens when an endpoint hangs.
const preSendTimeout = 2800 * time.Millisecond

// preSend runs a tenant's pre-send callbacks in order. Each one sees the changes of the previous ones.
func (w *Worker) preSend(t entity.Tenant, req *pb.PreSendRequest) *pb.PreSendResponse {
	ctx, cancel := context.WithTimeout(w.group.GraceContext(), preSendTimeout)
	defer cancel()
	messages := proto.CloneOf(req).Messages
	rewritten := false
	for _, id := range outbound.CallbackIDs {
		w.mu.Lock()
		tq := w.callbackQueue(t, id)
		e := tq.endpoint
		w.mu.Unlock()
		if e == nil || e.rule.Kind != outbound.PreSend {
			continue
		}
		for i, m := range messages {
			v, err := w.askCallback(ctx, tq, e, m)
			// A long batch must not bypass a working endpoint by using up the time.
			if err != nil && (e.rule.Required() || i > 0 && ctx.Err() != nil) {
				return &pb.PreSendResponse{Failed: true}
			}
			if errors.Is(err, errCallbackDown) {
				break
			}
			if v.refused {
				return &pb.PreSendResponse{Refused: true, Code: v.code}
			}
			if v.content != nil {
				m.Content = v.content
				rewritten = true
			}
		}
	}
	resp := &pb.PreSendResponse{Busy: w.group.GraceContext().Err() != nil}
	if rewritten {
		for _, m := range messages {
			resp.Contents = append(resp.Contents, m.Content)
		}
	}
	return resp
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
	var answer bytes.Buffer
	var how outcome
	if how, a.Status, err = e.postCallback(ctx, b, &answer); err == nil {
		if v, err = parseCallbackVerdict(answer.Bytes(), m.Content, b.Payload); err != nil {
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
	content *pb.Content // nil unless the message was rewritten
	// unusable is why a rewrite could not be applied. The message is then refused, whatever on_failure says.
	unusable error
}

func (v callbackVerdict) result() string {
	switch {
	case v.refused:
		return "refused"
	case v.content != nil:
		return "rewritten"
	}
	return "accepted"
}

// parseCallbackVerdict parses {"valid", "code", "payload"}. A refusal holds even if the other fields are
// malformed. sent is the payload that the endpoint received for original.
func parseCallbackVerdict(answer []byte, original *pb.Content, sent any) (v callbackVerdict, err error) {
	var said struct {
		Valid         *bool
		Code, Payload json.RawMessage
	}
	switch {
	case json.Unmarshal(answer, &said) != nil || said.Valid == nil:
		return v, errors.New(`the response is not a JSON object with a boolean "valid"`)
	case !*said.Valid:
		if json.Unmarshal(said.Code, &v.code) != nil {
			v.code = string(said.Code) // such as a number
		}
		return callbackVerdict{refused: true, code: shortReason(v.code)}, nil
	case said.Payload != nil:
		v.content, v.unusable = rewrite(original, sent, said.Payload)
		v.refused = v.unusable != nil
	}
	return v, nil
}
