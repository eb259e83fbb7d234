package easemob

import (
	"cmp"
	"errors"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/service/easemob/payload"
)

// maxRecalls limits the messages in one legacy request. Each takes a commit.
const maxRecalls = 100

const recallErrorKind = "message_recall_error"

var (
	errRecallNotFound = newError(403, recallErrorKind, "not_found msg")
	errRecallTooLate  = newError(403, recallErrorKind, "exceed recall time limit")
)

// recallParams identifies a message by ID alone. To, From and ChatType are only echoed.
type recallParams struct {
	ID       text    `json:"msg_id"`
	To       text    `json:"to"`
	From     text    `json:"from"`
	ChatType text    `json:"chat_type"`
	Force    boolean `json:"force"`
}

func (p recallParams) result(recalled string) object {
	return object{"msg_id": p.ID, "recalled": recalled, "from": cmp.Or(p.From, entity.AdminID), "to": p.To, "chattype": p.ChatType}
}

func recallMessage(r *request) (any, error) {
	var p recallParams
	if err := r.decode(&p); err != nil {
		return nil, err
	}
	return &response{Data: p.result("yes")}, r.recall(p)
}

// recallLegacy reports why a message was not recalled in its "recalled" field.
func recallLegacy(r *request) (any, error) {
	var p struct {
		Messages list[recallParams] `json:"msgs"`
	}
	if err := r.decode(&p); err != nil {
		return nil, err
	}
	if len(p.Messages) == 0 || len(p.Messages) > maxRecalls {
		return nil, newError(400, recallErrorKind, "param msgs must have 1 to %d items", maxRecalls)
	}
	var results []object
	for _, m := range p.Messages {
		var refused *apiError
		switch err := r.recall(m); {
		case err == nil:
			results = append(results, m.result("yes"))
		case errors.As(err, &refused):
			results = append(results, m.result(refused.description))
		default:
			return nil, err
		}
	}
	return &response{Data: object{"msgs": results}}, nil
}

func (r *request) recall(p recallParams) error {
	if p.ID == "" {
		return newError(400, recallErrorKind, "param msg_id can't be empty")
	}
	conversation, seq, ok := payload.ParseMessageID(string(p.ID))
	if !ok {
		return errRecallNotFound
	}
	revoked, err := asTenant[*pb.RevokeResponse](r, &pb.RevokeRequest{ConversationId: conversation, Seq: seq, EnforceWindow: !bool(p.Force)})
	switch reason := reasonOf(err); {
	case reason == "conversation_not_found", reason == "message_not_found", err == nil && revoked.Seq == 0:
		return errRecallNotFound
	case reason == "revoke_window_expired":
		return errRecallTooLate
	case reason == "revoke_disabled":
		return forbiddenOp("message recall service is unopened")
	}
	return err
}
