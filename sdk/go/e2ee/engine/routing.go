package engine

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	pb "kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/e2ee/internal/device"
)

// errPass means that the host may send a request to the server unchanged.
var errPass = errors.New("the request has nothing to hide")

// contentFree matches the methods whose requests reveal nothing that an encrypted conversation protects.
var contentFree = regexp.MustCompile(`^(Groups|Receipts|Typing|Directs|Modes|Folders|Push|People|Profiles|Reports|Encryption|Calls)\.` +
	`|^(Dialogs\.(SetPinned|SetMuted|SetArchived|SetHidden|MarkUnread)|Messages\.(Revoke|Delete|ClearHistory)|Timers\.(Set)?AutoDelete|Search\.Members)$`)

// emptyQueries ask about features that encrypted chats lack. SDKs call them for every open chat.
var emptyQueries = []string{"Assistants.OpenAnswers", "Threads.List", "Pins.List", "Timers.Scheduled"}

// A handler answers a method. It decodes the request with decode.
type handler func(e *Engine, decode func(proto.Message) error) (proto.Message, error)

// A message is a pointer to a generated message.
type message[T any] interface {
	*T
	proto.Message
}

// handle returns a handler that runs in its own task, without the device's lock.
func handle[T any, Req message[T]](answer func(*Engine, Req) (proto.Message, error)) handler {
	return func(e *Engine, decode func(proto.Message) error) (proto.Message, error) {
		req := Req(new(T))
		if err := decode(req); err != nil {
			return nil, &device.Error{Code: "invalid", Reason: "invalid_request", Message: "the request is malformed: " + err.Error()}
		}
		return answer(e, req)
	}
}

// writes returns a handler that may change the device. A nil response is empty.
func writes[T any, Req message[T]](answer func(*device.Device, Req) (proto.Message, error)) handler {
	return handle(func(e *Engine, req Req) (resp proto.Message, err error) {
		err = e.change(func(d *device.Device) (err error) {
			resp, err = answer(d, req)
			return err
		})
		return resp, err
	})
}

// acts is like writes, for a method with an empty response.
func acts[T any, Req message[T]](act func(*device.Device, Req) error) handler {
	return writes(func(d *device.Device, req Req) (proto.Message, error) { return nil, act(d, req) })
}

// sends is like writes, but runs one request of a chat at a time, even while the device yields. The requests of a blocked
// secret chat stay in the SDK's outbox, so that they do not show as sent.
func sends[T any, Req interface {
	message[T]
	GetConversationId() uint64
	GetRequestId() string
}](answer func(*device.Device, Req) (proto.Message, error)) handler {
	return handle(func(e *Engine, req Req) (resp proto.Message, err error) {
		err = e.tasks.holding(fmt.Sprint("send ", req.GetConversationId()), func() error {
			return e.change(func(d *device.Device) (err error) {
				if err := d.CheckDeliverable(req.GetConversationId(), req.GetRequestId()); err != nil {
					return err
				}
				resp, err = answer(d, req)
				return err
			})
		})
		return resp, err
	})
}

// reads returns a handler for a query about one chat.
func reads[T any, Req interface {
	message[T]
	GetConversationId() uint64
}](answer func(*device.Chat, Req) (proto.Message, error)) handler {
	return handle(func(e *Engine, req Req) (resp proto.Message, err error) {
		err = e.read(func(d *device.Device) (err error) {
			c := d.Chat(req.GetConversationId())
			if c == nil {
				return &device.Error{Code: "not_found", Reason: "chat_not_found", Message: "this device has no such encrypted chat"}
			}
			resp, err = answer(c, req)
			return err
		})
		return resp, err
	})
}

func (e *Engine) serve(req *pb.Request) {
	var resp proto.Message
	err := e.protect(func() error {
		answer, err := e.route(req)
		if err == nil {
			resp, err = answer(e, func(into proto.Message) error { return e.unmarshal(req.Body, into) })
		}
		return err
	})
	if resp == nil {
		resp = &pb.Empty{}
	}
	e.reply(req.GetId(), resp, err)
	if req.GetMethod() == "Engine.StartSecretChat" || slices.ContainsFunc(req.GetConversationIds(), device.IsLocal) {
		e.retryNow() // Secret chats send in the background, and must not wait because another chat has failed.
	}
}

func answerEmpty(*Engine, func(proto.Message) error) (proto.Message, error) { return nil, nil }

// route returns the handler of a request. Without one, it fails with errPass only if nothing that is encrypted can leak.
func (e *Engine) route(req *pb.Request) (handler, error) {
	method := req.GetMethod()
	if e.config == nil {
		return nil, errNotOpen
	}
	if answer := generalMethods[method]; answer != nil {
		return answer, nil
	}
	if strings.HasPrefix(method, "Engine.") {
		if answer := engineMethods[method]; answer != nil {
			return answer, nil
		}
		return nil, &device.Error{Code: "unsupported", Reason: "unknown_method", Message: "the engine has no such method"}
	}
	ids := slices.DeleteFunc(slices.Clone(req.ConversationIds), func(id uint64) bool { return id == 0 })
	isContentFree := contentFree.MatchString(method)
	if !isContentFree {
		if err := e.classify(ids); err != nil {
			return nil, err
		}
	}
	i := slices.IndexFunc(ids, func(id uint64) bool { return device.IsLocal(id) || e.device.Chat(id) != nil })
	if i < 0 {
		return nil, errPass
	}
	c := e.device.Chat(ids[i])
	isListed := c != nil && c.IsListedByServer()
	switch {
	case chatMethods[method] != nil:
		return chatMethods[method], nil
	case slices.Contains(emptyQueries, method):
		return answerEmpty, nil
	case c != nil && c.Secret != nil && secretMethods[method] != nil:
		return secretMethods[method], nil
	case !isListed && unlistedMethods[method] != nil:
		return unlistedMethods[method], nil
	case device.IsLocal(ids[i]) || !isContentFree:
		return nil, device.ErrUnsupported
	case conversationMethods[method] != nil:
		return conversationMethods[method], nil
	}
	return nil, errPass
}

// classify makes sure that the device knows whether some conversations are encrypted.
func (e *Engine) classify(ids []uint64) error {
	for _, id := range ids {
		if device.IsLocal(id) || e.device.Chat(id) != nil || e.device.IsPlain(id) {
			continue
		}
		if err := e.change(func(d *device.Device) error { return d.Classify(id) }); err != nil {
			return err
		}
	}
	return nil
}
