package main

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/proto"

	"kith/actors/pb"
)

// To imitate a replica set that is down, the proxy rejects the requests for its chats, and removes them from syncs.
// A partial sync's token wraps the token of its request. The next sync therefore returns the missed changes, and
// repeats all others, which is the worst that a server may do. Only syncs of one page are supported.
const (
	syncMethod   = "Dialogs.Sync"
	partialToken = "partial." // The prefix of a wrapped token.
)

// chatRequests has the methods that fail for an unavailable chat, and their requests.
var chatRequests = map[string]interface {
	proto.Message
	GetConversationId() uint64
}{
	"Messages.Send":     &pb.SendRequest{},
	"Messages.History":  &pb.HistoryRequest{},
	"Receipts.MarkRead": &pb.MarkReadRequest{},
	"Encryption.Roster": &pb.RosterRequest{},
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
	prototype := chatRequests[method]
	if len(chats) == 0 || prototype == nil {
		return false
	}
	if s.isJSON {
		return chats[chatOfJSON(data)]
	}
	request := proto.CloneOf(prototype)
	return proto.Unmarshal(data, request) == nil && chats[chatID(request.GetConversationId())]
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
		command.Rpc.Data = rewriteProto(command.Rpc.Data, &pb.SyncRequest{}, func(request *pb.SyncRequest) {
			request.Token = unwrap(request.Token)
		})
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
		reply.Rpc.Data = rewriteProto(reply.Rpc.Data, &pb.SyncResponse{}, func(page *pb.SyncResponse) {
			page.Dialogs = slices.DeleteFunc(page.Dialogs, func(d *pb.SyncedDialog) bool {
				return chats[chatID(d.Dialog.GetConversationId())]
			})
			page.Token = partialToken + token
			page.Partial = true
		})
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

// rewriteProto is like rewriteJSON, and decodes data into message.
func rewriteProto[M proto.Message](data []byte, message M, change func(M)) []byte {
	if proto.Unmarshal(data, message) != nil {
		return data
	}
	change(message)
	changed, err := proto.Marshal(message)
	if err != nil {
		panic(err)
	}
	return changed
}
