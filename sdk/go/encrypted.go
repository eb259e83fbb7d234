package kith

import (
	"context"
	"regexp"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
)

// contentFree matches the methods whose requests reveal nothing that an encrypted chat protects.
var contentFree = regexp.MustCompile(`^(Groups|Receipts|Typing|Directs|Modes|Folders|Push|People|Profiles|Reports|Encryption|Calls|Dialogs)\.` +
	`|^(Messages\.(History|Revoke|Delete|ClearHistory)|Timers\.(Set)?AutoDelete|Search\.Members)$`)

// refusePlaintext fails if a request would reveal an encrypted chat's content. The server rejects such requests too,
// but only after it has seen them.
func (c *Client) refusePlaintext(ctx context.Context, method api.MethodInfo, req proto.Message) error {
	if !mayHavePlaintext(method, req) {
		return nil
	}
	encrypted, known := c.isEncrypted(chatOf(req))
	if !encrypted && !known && !method.Query { // A chat can be used before this connection has synced it.
		_, err := Call(ctx, c, api.EncryptionRoster, &api.RosterRequest{ConversationId: chatOf(req)})
		if err != nil && toError(err).Reason != "chat_not_encrypted" && !hasCode(err, CodeNotFound) && !hasCode(err, CodeDenied) {
			return err
		}
		encrypted = err == nil
		c.mu.Lock()
		if c.isBehind() {
			c.unencrypted[chatOf(req)] = !encrypted
		}
		c.mu.Unlock()
	}
	if encrypted {
		return encryptionRequired()
	}
	return nil
}

func mayHavePlaintext(method api.MethodInfo, req proto.Message) bool {
	if message, ok := req.(interface{ GetContent() *api.Content }); ok && message.GetContent().GetEncrypted() != nil {
		return false
	}
	return chatOf(req) != 0 && (method.Name == api.DialogsSetDraft.Name || !contentFree.MatchString(method.Name))
}

func (c *Client) isEncrypted(chatID uint64) (encrypted, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.threads[chatID] != nil { // Encrypted groups have no threads on the server.
		return false, true
	}
	ch := c.chats[chatID]
	if ch == nil || ch.dialog.Info == nil {
		return false, c.isBehind() && c.unencrypted[chatID]
	}
	return ch.dialog.Info.Encrypted, !c.isBehind() || c.unencrypted[chatID]
}

func encryptionRequired() *Error {
	return &Error{Code: CodeInvalid, Reason: "encryption_required", Message: "the chat is end-to-end encrypted, and Options.Encryption is not set"}
}
