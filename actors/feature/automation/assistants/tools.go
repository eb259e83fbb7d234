package assistants

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A tool call is in the receipt before anything is sent, and only Confirm can start one that is not read-only.

// maxToolCalls limits the calls in a receipt, over all attempts.
const maxToolCalls = 16

func recordCall(tx *entity.Tx, req *pb.RecordToolCallRequest) (*pb.RecordToolCallResponse, error) {
	if !checkOpen(tx, req.Question) {
		return &pb.RecordToolCallResponse{}, nil
	}
	a, _ := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: req.Question})
	r := receipts.Edit(tx, pb.AnswerReceiptKey{Seq: req.Question})
	call := callNumbered(r, req.Call.GetNumber())
	switch {
	case a.Attempt != req.Attempt || a.Attempt == 0 || req.Call == nil || call == nil && req.Call.Number != 0:
		return &pb.RecordToolCallResponse{}, nil
	case call == nil && len(r.ToolCalls) == maxToolCalls:
		end(tx, req.Question, pb.Generated_TOO_LARGE, "")
		return &pb.RecordToolCallResponse{}, nil
	case call == nil:
		call = proto.CloneOf(req.Call)
		call.Number = uint32(len(r.ToolCalls) + 1)
		call.State = pb.ToolCall_WAITING
		if call.ReadOnly {
			call.State = pb.ToolCall_RUNNING
		}
		r.Asker = a.Asker
		r.ToolCalls = append(r.ToolCalls, call)
	case serverMayChange(call.State, req.Call.State):
		call.State = req.Call.State
	default:
		return &pb.RecordToolCallResponse{Call: call}, nil
	}
	saveCalls(tx, req.Question, r)
	return &pb.RecordToolCallResponse{Call: proto.CloneOf(call)}, nil
}

func serverMayChange(from, to pb.ToolCall_State) bool {
	switch to {
	case pb.ToolCall_EXPIRED:
		return from == pb.ToolCall_WAITING
	case pb.ToolCall_DONE, pb.ToolCall_FAILED, pb.ToolCall_INTERRUPTED:
		return from == pb.ToolCall_RUNNING
	}
	return false
}

func confirm(tx *entity.Tx, req *pb.ConfirmToolCallRequest) (*pb.ConfirmToolCallResponse, error) {
	me, err := conversation.RequireChatMember(tx)
	if err != nil {
		return nil, err
	}
	r := receipts.Edit(tx, pb.AnswerReceiptKey{Seq: req.Question})
	call := callNumbered(r, req.Call)
	switch {
	case call == nil || r.Asker != me.Number || !openAnswers.Has(tx, pb.OpenAnswerKey{Seq: req.Question}):
		return nil, errToolCallNotWaiting
	case req.Allow && wasAllowed(call), !req.Allow && call.State == pb.ToolCall_DECLINED: // A retry.
		return &pb.ConfirmToolCallResponse{}, nil
	case call.State != pb.ToolCall_WAITING:
		return nil, errToolCallNotWaiting
	case req.Allow:
		call.State = pb.ToolCall_RUNNING
	default:
		call.State = pb.ToolCall_DECLINED
	}
	saveCalls(tx, req.Question, r)
	return &pb.ConfirmToolCallResponse{}, nil
}

func callNumbered(r *pb.AnswerReceipt, number uint32) *pb.ToolCall {
	if number == 0 || int(number) > len(r.ToolCalls) {
		return nil
	}
	return r.ToolCalls[number-1]
}

// wasAllowed reports whether the asker has confirmed a call.
func wasAllowed(call *pb.ToolCall) bool {
	return !call.ReadOnly && !slices.Contains([]pb.ToolCall_State{pb.ToolCall_WAITING, pb.ToolCall_DECLINED, pb.ToolCall_EXPIRED}, call.State)
}

func saveCalls(tx *entity.Tx, question uint64, r *pb.AnswerReceipt) {
	receipts.Put(tx, pb.AnswerReceiptKey{Seq: question}, r)
	tx.EmitAnonymous(&pb.AnswerChanged{Question: question})
}

// settleCalls ends the unfinished calls in r, whose attempt is over. It reports whether there were any.
func settleCalls(r *pb.AnswerReceipt) (changed bool) {
	for _, call := range r.ToolCalls {
		switch call.State {
		case pb.ToolCall_WAITING:
			call.State = pb.ToolCall_EXPIRED
		case pb.ToolCall_RUNNING:
			call.State = pb.ToolCall_INTERRUPTED
		default:
			continue
		}
		changed = true
	}
	return changed
}

func clearArguments(r *pb.AnswerReceipt) {
	for _, call := range r.ToolCalls {
		call.Arguments = ""
	}
}

// toolCallsFor returns the calls of an open answer as the member me may see them.
func toolCallsFor(v entity.Viewer, question uint64, me *pb.Member) []*pb.ToolCall {
	r := receipts.Edit(v, pb.AnswerReceiptKey{Seq: question})
	if r.Asker != me.Number {
		depersonalize(r)
	}
	return r.ToolCalls
}
