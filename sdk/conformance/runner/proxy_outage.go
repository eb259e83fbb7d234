package main

import (
	"encoding/json"
	"iter"
	"slices"
	"strings"

	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/encoding/protowire"
)

// To imitate a replica set that is down, the proxy rejects the requests for its chats, and removes them from syncs.
// A partial sync's token wraps the token of its request. The next sync therefore returns the missed changes, and
// repeats all others, which is the worst that a server may do. Only syncs of one page are supported.
const (
	syncMethod   = "Dialogs.Sync"
	partialToken = "partial." // The prefix of a wrapped token.
)

// The numbers of the protobuf fields that an outage reads or changes.
const (
	requestTokenField = 1 // in SyncRequest
	pageTokenField    = 1 // in SyncResponse
	pageDialogsField  = 4
	pagePartialField  = 6
	syncedDialogField = 1 // in SyncedDialog
	dialogChatField   = 1 // in DialogItem
)

// chatFields has the methods that fail for an unavailable chat, and the numbers of their conversation_id fields.
var chatFields = map[string]protowire.Number{
	"Messages.Send": 1, "Messages.History": 1, "Receipts.MarkRead": 1, "Encryption.Roster": 1,
}

func (p *proxy) setOutage(chats map[chatID]bool) { p.locked(func() { p.unavailable = chats }) }

func (p *proxy) outage() map[chatID]bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.unavailable
}

// isUnavailable reports whether a request needs a chat of the current outage.
func (s *socket) isUnavailable(method string, data []byte) bool {
	chats := s.outage()
	field, ok := chatFields[method]
	if len(chats) == 0 || !ok {
		return false
	}
	if s.isJSON {
		return chats[chatOfJSON(data)]
	}
	return chats[chatOfProto(data, field)]
}

// unwrapToken encodes a sync command with the server's own token, and remembers that token for the reply.
func (s *socket) unwrapToken(command *protocol.Command) []byte {
	unwrap := func(wrapped string) string {
		token, ok := strings.CutPrefix(wrapped, partialToken)
		if ok {
			s.count("partial_tokens", 1)
		}
		s.syncTokens.Store(command.Id, token)
		return token
	}
	if s.isJSON {
		command.Rpc.Data = rewriteJSON(command.Rpc.Data, func(request object) {
			token, _ := request["token"].(string)
			request["token"] = unwrap(token)
		})
	} else {
		token := unwrap(string(lastValue(command.Rpc.Data, requestTokenField)))
		command.Rpc.Data = appendString(command.Rpc.Data, requestTokenField, token)
	}
	return s.encode(command)
}

// partialFrame encodes the reply to a sync without the unavailable chats.
func (s *socket) partialFrame(reply *protocol.Reply, token string) []byte {
	chats := s.outage()
	if s.isJSON {
		reply.Rpc.Data = rewriteJSON(reply.Rpc.Data, func(page object) {
			dialogs, _ := page["dialogs"].([]any)
			page["dialogs"] = slices.DeleteFunc(dialogs, func(d any) bool {
				return chats[chatOfJSON([]byte(encode(d.(object)["dialog"])))]
			})
			page["token"] = partialToken + token
			page["partial"] = true
		})
	} else {
		var page []byte
		for f := range protoFields(reply.Rpc.Data) {
			if f.number != pageDialogsField || !chats[chatOfProto(lastValue(f.value, syncedDialogField), dialogChatField)] {
				page = append(page, f.encoded...)
			}
		}
		page = appendString(page, pageTokenField, partialToken+token)
		reply.Rpc.Data = protowire.AppendVarint(protowire.AppendTag(page, pagePartialField, protowire.VarintType), 1)
	}
	return s.encode(reply)
}

// chatOfJSON returns the conversation_id of a JSON object, or 0.
func chatOfJSON(data []byte) chatID {
	var value struct {
		Chat chatID `json:"conversation_id"`
	}
	_ = json.Unmarshal(data, &value) // On error, the result is 0.
	return value.Chat
}

// rewriteJSON returns data after a change. It leaves malformed data for its recipient to reject.
func rewriteJSON(data []byte, change func(object)) []byte {
	var value object
	if json.Unmarshal(data, &value) != nil || value == nil {
		return data
	}
	change(value)
	return []byte(encode(value))
}

// chatOfProto returns the chat ID in a field of a protobuf message, or 0.
func chatOfProto(data []byte, number protowire.Number) chatID {
	id, _ := protowire.ConsumeVarint(lastValue(data, number))
	return chatID(id)
}

// lastValue returns the value of a field in a protobuf message, or nil.
func lastValue(data []byte, number protowire.Number) (value []byte) {
	for f := range protoFields(data) {
		if f.number == number {
			value = f.value
		}
	}
	return value
}

// appendString sets a field of a protobuf message. A decoder uses a field's last value.
func appendString(data []byte, number protowire.Number, value string) []byte {
	return protowire.AppendString(protowire.AppendTag(slices.Clip(data), number, protowire.BytesType), value)
}

type protoField struct {
	number  protowire.Number
	encoded []byte
	value   []byte // Without the tag and the length.
}

// protoFields yields the fields of a protobuf message, up to the first malformed one.
func protoFields(data []byte) iter.Seq[protoField] {
	return func(yield func(protoField) bool) {
		for rest := data; len(rest) > 0; {
			number, kind, size := protowire.ConsumeField(rest)
			if size < 0 {
				return
			}
			value := rest[protowire.SizeTag(number):size]
			if kind == protowire.BytesType {
				value, _ = protowire.ConsumeBytes(value)
			}
			if !yield(protoField{number, rest[:size], value}) {
				return
			}
			rest = rest[size:]
		}
	}
}
