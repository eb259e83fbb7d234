package easemob

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/service/easemob/payload"
)

// maxParallelSends limits the concurrent deliveries of one request. They share commits.
const maxParallelSends = 16

// maxMessageBytes is Easemob's limit for a body and its ext together.
const maxMessageBytes = 5 << 10

func messageRoutes() []route {
	return []route{
		{pattern: "POST messages/users", serve: sendTo("users")},
		{pattern: "POST messages/chatgroups", serve: sendTo("chatgroups")},
		{pattern: "POST messages/chatrooms", serve: sendTo("chatrooms")},
		{pattern: "POST messages/msg_recall", serve: recallMessage},
		{pattern: "POST messages/users/import", serve: importToUser},
		{pattern: "POST messages/chatgroups/import", serve: importToGroup},
		{pattern: "POST chatfiles", serve: uploadFile, streams: true},
		{pattern: "GET chatfiles/{id}", serve: downloadFile},
		{pattern: "GET chatmessages/{hour}", serve: linkHistory},
		{pattern: "GET chatmessages/{hour}/{file}", serve: downloadHistory, public: true},
		// These are no longer documented, but Easemob's Java and PHP SDKs call them.
		{pattern: "POST messages", serve: sendLegacy},
		{pattern: "POST messages/recall", serve: recallLegacy},
	}
}

// messageTargets lists the kinds of recipient, with Easemob's limits per request.
var messageTargets = map[string]struct {
	limit   int
	deliver func(m *outgoingMessage, to string) (id string, err error)
}{
	"users":      {600, (*outgoingMessage).toUser},
	"chatgroups": {3, (*outgoingMessage).toGroup},
	"chatrooms":  {10, (*outgoingMessage).toRoom},
}

// undeliverable lists the errors for which a recipient is skipped, because Easemob does not check recipients.
var undeliverable = []string{
	"user_not_found", "invalid_user_id", "recipient_deleted", "recipient_blocked", "cannot_message_user",
	"cannot_message_self", "conversation_not_found", "room_not_found",
}

var (
	errMessageTooLarge    = sendError("message is too large")
	errInvalidMessageBody = newError(400, "invalid_request_body", "Request body is invalid. Please check body is correct.")
)

func sendError(format string, args ...any) error {
	return newError(400, "message_send_error", format, args...)
}

type sendParams struct {
	From  *text           `json:"from"`
	To    list[text]      `json:"to"`
	Type  string          `json:"type"`
	Body  payload.Body    `json:"body"`
	Ext   json.RawMessage `json:"ext"`
	Level string          `json:"chatroom_msg_level"`
}

func sendTo(target string) func(*request) (any, error) {
	return func(r *request) (any, error) {
		var p sendParams
		if r.decode(&p) != nil {
			return nil, errInvalidMessageBody
		}
		ids, err := r.sendMessage(target, &p)
		return &response{Data: ids}, err
	}
}

func sendLegacy(r *request) (any, error) {
	var p struct {
		sendParams
		TargetType string       `json:"target_type"`
		Target     list[text]   `json:"target"`
		Msg        payload.Body `json:"msg"`
	}
	if r.decode(&p) != nil {
		return nil, errInvalidMessageBody
	}
	p.To = p.Target
	p.Type = p.Msg.String("type")
	p.Body = p.Msg
	ids, err := r.sendMessage(p.TargetType, &p.sendParams)
	if r.query("useMsgId") != "true" {
		for to := range ids {
			ids[to] = "success"
		}
	}
	return &response{Data: ids}, err
}

// sendMessage returns a msg_id for each recipient. It tries all recipients, even if one fails.
func (r *request) sendMessage(targetType string, p *sendParams) (map[text]string, error) {
	target, ok := messageTargets[targetType]
	switch {
	case !ok:
		return nil, sendError("param target_type must be users, chatgroups or chatrooms")
	case p.From != nil && *p.From == "":
		return nil, sendError("param from can't be empty")
	case len(p.To) == 0:
		return nil, sendError("param to can't be empty")
	case len(p.To) > target.limit:
		return nil, sendError("params to's size can't exceed limit %d", target.limit)
	case p.Type == "":
		return nil, sendError("param type can't be empty")
	case len(p.Body) == 0:
		return nil, sendError("param body can't be empty")
	}
	m, err := r.newMessage(p)
	if err == nil && targetType == "users" && m.from == entity.AdminID {
		err = r.ensureAdmin()
	}
	if err != nil {
		return nil, err
	}
	recipients := slices.Compact(slices.Sorted(slices.Values(p.To)))
	ids := make([]string, len(recipients))
	var group errgroup.Group
	group.SetLimit(maxParallelSends)
	for i, to := range recipients {
		group.Go(func() (err error) {
			if ids[i], err = target.deliver(m, string(to)); slices.Contains(undeliverable, reasonOf(err)) {
				ids[i] = payload.ProvisionalID(1)
				err = nil
			}
			return err
		})
	}
	switch err := group.Wait(); {
	case reasonOf(err) == "message_too_large", reasonOf(err) == "message_too_long":
		return nil, errMessageTooLarge
	case err != nil:
		return nil, err
	}
	byRecipient := map[text]string{}
	for i, to := range recipients {
		byRecipient[to] = ids[i]
	}
	return byRecipient, nil
}

// An outgoingMessage is a message that is ready to deliver. Its methods are safe for concurrent use.
type outgoingMessage struct {
	r         *request
	params    *sendParams
	from      string // a registered user, or entity.AdminID
	content   *pb.Content
	silent    bool
	requestID string
}

func (r *request) newMessage(p *sendParams) (*outgoingMessage, error) {
	content, err := p.Body.Content(p.Type)
	if err != nil {
		return nil, sendError("%v", err)
	}
	if !r.isDisplayable(content) {
		content, _ = p.Body.Content("file") // The body has a URL, so this cannot fail.
	}
	if content.Ext, err = compactExt(p.Ext); err != nil {
		return nil, err
	}
	if content.SizeVT() > maxMessageBytes {
		return nil, errMessageTooLarge
	}
	var options struct {
		Silent boolean `json:"em_ignore_notification"`
	}
	_ = json.Unmarshal(p.Ext, &options) // The app may put any value there.
	m := &outgoingMessage{
		r: r, params: p, from: entity.AdminID, content: content, silent: bool(options.Silent),
		requestID: cmp.Or(r.x.Header("Idempotency-Key"), rand.Text()),
	}
	if p.From != nil {
		switch err := r.requireRegistered(userID(*p.From)); {
		case err == nil:
			m.from = userID(*p.From)
		case !slices.Contains(undeliverable, reasonOf(err)):
			return nil, err
		}
	}
	return m, nil
}

func compactExt(ext json.RawMessage) (string, error) {
	var compact bytes.Buffer
	_ = json.Compact(&compact, ext) // It fails only if ext is absent.
	switch s := compact.String(); {
	case slices.Contains([]string{"", "null", `""`, "{}", "[]"}, s): // PHP encodes an empty object as [].
		return "", nil
	case s[0] != '{':
		return "", sendError("param ext must be JSONObject")
	default:
		return strings.ToValidUTF8(s, "\uFFFD"), nil
	}
}

func (r *request) requireRegistered(user string) error {
	if !entity.ValidUserID(user) {
		return entity.ErrInvalidUserID.With("username")
	}
	_, err := asTenant[*pb.GetUserResponse](r, &pb.GetUserRequest{UserId: user})
	return err
}

// ensureAdmin creates the app's own account on first use.
func (r *request) ensureAdmin() error {
	err := r.requireRegistered(entity.AdminID)
	if reasonOf(err) == "user_not_found" {
		_, err = asTenant[*pb.CreateUserResponse](r, &pb.CreateUserRequest{UserId: entity.AdminID})
	}
	return err
}

func (m *outgoingMessage) toUser(name string) (string, error) {
	// Otherwise the message would wait for the next person who registers the name.
	if err := m.r.requireRegistered(userID(name)); err != nil {
		return "", err
	}
	direct, err := asUser[*pb.OpenDirectResponse](m.r, m.from, &pb.OpenDirectRequest{UserId: userID(name)})
	if err != nil {
		return "", err
	}
	return m.send(m.from, direct.ConversationId)
}

// toGroup sends a system message if the sender is not a member.
func (m *outgoingMessage) toGroup(group string) (string, error) {
	id, err := parseRecipientID(group)
	if err != nil {
		return "", err
	}
	if m.from != entity.AdminID {
		if sent, err := m.send(m.from, id); reasonOf(err) != "conversation_not_found" && reasonOf(err) != "thread_not_found" {
			return sent, err
		}
	}
	return m.send("", id)
}

// send acts as the tenant if user is empty.
func (m *outgoingMessage) send(user string, conversation uint64) (string, error) {
	sent, err := callWithKey[*pb.SendResponse](m.r, user, &pb.SendRequest{
		ConversationId: conversation, RequestId: m.requestID, Content: m.content.CloneVT(), Silent: m.silent,
	})
	return payload.MessageID(conversation, sent.GetSeq()), err
}

func (m *outgoingMessage) toRoom(room string) (string, error) {
	id, err := parseRecipientID(room)
	if err != nil {
		return "", err
	}
	priority := pb.SendToRoomRequest_Priority(pb.SendToRoomRequest_Priority_value[strings.ToUpper(m.params.Level)])
	req := &pb.SendToRoomRequest{ConversationId: id, Content: m.content.CloneVT(), Priority: priority}
	if m.content.GetText() == nil && m.content.GetCustom() == nil { // Rooms carry only these two types.
		req.Content.Type = m.params.Body.Wrap(m.params.Type).Type
	}
	if m.from == entity.AdminID {
		_, err = asTenant[*pb.SendToRoomResponse](m.r, req)
	} else {
		_, err = asUser[*pb.SendToRoomResponse](m.r, m.from, req)
	}
	return payload.ProvisionalID(id), err
}

func parseRecipientID(s string) (uint64, error) {
	id, err := strconv.ParseUint(s, 10, entity.NumberBits)
	if err != nil || id == 0 {
		return 0, sendError("param to must contain group or room IDs")
	}
	return id, nil
}
