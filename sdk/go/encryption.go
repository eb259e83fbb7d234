package kith

import (
	"context"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/e2ee/enginepb"
)

// storeKeyBytes is the size of EncryptionOptions.Key.
const storeKeyBytes = 32

// EncryptionOptions turns end-to-end encryption on. Get it from package e2ee, which links the engine.
type EncryptionOptions struct {
	// Directory holds each user's keys, encrypted history and files. Exclude it from backups, because a restored copy
	// would reuse keys. Use one per tenant: before the first token, SignOut erases the store by Options.UserID alone.
	Directory string
	// Key is optional, and has 32 bytes that seal the store. Without it, the store contains its own key.
	Key []byte
	// NewEngine is set by package e2ee.
	NewEngine func() Engine
}

// Engine is the encryption engine, as package e2ee provides it. See sdk/engine/README.md.
type Engine interface {
	Exchange(*enginepb.Input) *enginepb.Outputs
	Close()
}

func (o *EncryptionOptions) check() error {
	switch {
	case o.NewEngine == nil || o.Directory == "":
		return newError(CodeInvalid, "encryption needs a directory; use e2ee.In")
	case o.Key != nil && len(o.Key) != storeKeyBytes:
		return newError(CodeInvalid, "the encryption store's key must have %d bytes", storeKeyBytes)
	}
	return nil
}

// Encryption manages a device's keys and encrypted chats. Without Options.Encryption, its methods fail with the reason
// "encryption_unavailable". See docs/encryption.md.
type Encryption struct{ client *Client }

// Encryption returns the client's end-to-end encryption.
func (c *Client) Encryption() Encryption { return Encryption{c} }

// Device returns whether this device can encrypt. A user's first device becomes READY by itself, and later ones are
// LOCKED until [Encryption.Unlock] or [Encryption.ApproveLink].
func (e Encryption) Device() Observable[*enginepb.DeviceStatus] {
	c := e.client
	return Observable[*enginepb.DeviceStatus]{c, c.ctx, &c.encryptionChanged, func() *enginepb.DeviceStatus {
		switch {
		case c.opts.Encryption == nil:
			return &enginepb.DeviceStatus{State: enginepb.DeviceStatus_UNAVAILABLE}
		case c.device == nil:
			return &enginepb.DeviceStatus{State: enginepb.DeviceStatus_STARTING}
		}
		return c.device
	}}
}

// Chats returns the encrypted chats by ID: who can read each, and why it cannot send. Show NewMembers until the user
// dismisses them, because a dishonest server could otherwise add a reader unnoticed.
func (e Encryption) Chats() Observable[map[uint64]*enginepb.ChatStatus] {
	c := e.client
	return Observable[map[uint64]*enginepb.ChatStatus]{c, c.ctx, &c.encryptionChanged, func() map[uint64]*enginepb.ChatStatus {
		chats := make(map[uint64]*enginepb.ChatStatus, len(c.encrypted))
		for id, update := range c.encrypted {
			chats[id] = update.Status
		}
		return chats
	}}
}

// RecoveryKey returns the key that the user's other devices need. It fails with the reason "device_locked".
func (e Encryption) RecoveryKey(ctx context.Context) (string, error) {
	resp, err := callLocal[enginepb.RecoveryKeyValue](ctx, e.client, "RecoveryKey", &enginepb.Empty{})
	return resp.GetRecoveryKey(), err
}

// ConfirmRecoveryKey records that the user has saved the recovery key.
func (e Encryption) ConfirmRecoveryKey(ctx context.Context) error {
	return e.do(ctx, "ConfirmRecoveryKey", &enginepb.Empty{})
}

// Unlock links this device to the user's identity. It fails with the reason "wrong_recovery_key".
func (e Encryption) Unlock(ctx context.Context, recoveryKey string) error {
	return e.do(ctx, "Unlock", &enginepb.RecoveryKeyValue{RecoveryKey: recoveryKey})
}

// ResetIdentity replaces the user's identity and recovery key. Other devices become locked, and backups are deleted.
func (e Encryption) ResetIdentity(ctx context.Context) error {
	return e.do(ctx, "ResetIdentity", &enginepb.Empty{})
}

// RequestLink returns what a locked device shows: Link as a QR code, and Code beside it.
func (e Encryption) RequestLink(ctx context.Context) (*enginepb.DeviceLink, error) {
	return callLocal[enginepb.DeviceLink](ctx, e.client, "RequestLink", &enginepb.Empty{})
}

// ApproveLink unlocks the device that shows link. The user must type code. It fails with the reason "invalid_link".
func (e Encryption) ApproveLink(ctx context.Context, link, code string) error {
	return e.do(ctx, "ApproveLink", &enginepb.DeviceLink{Link: link, Code: code})
}

// Safety returns the safety number with a user. It fails with the reason "peer_has_no_device".
func (e Encryption) Safety(ctx context.Context, userID string) (*enginepb.SafetyNumber, error) {
	return callLocal[enginepb.SafetyNumber](ctx, e.client, "Safety", &enginepb.UserRequest{UserId: userID})
}

// SetVerified marks a user's identity as verified or not. It has no effect if number is no longer the safety number.
func (e Encryption) SetVerified(ctx context.Context, userID, number string, verified bool) error {
	return e.do(ctx, "SetVerified", &enginepb.SafetyNumber{UserId: userID, Number: number, Verified: verified})
}

// AcceptIdentity accepts a user's changed identity, which resumes sending. Call it only if the user agrees.
func (e Encryption) AcceptIdentity(ctx context.Context, userID string) error {
	return e.do(ctx, "AcceptIdentity", &enginepb.UserRequest{UserId: userID})
}

// AcknowledgeMembers removes the users that the user has been shown from a chat's NewMembers.
func (e Encryption) AcknowledgeMembers(ctx context.Context, chatID uint64, userIDs ...string) error {
	return e.do(ctx, "AcknowledgeMembers", &enginepb.AcknowledgeMembersRequest{ConversationId: chatID, UserIds: userIDs})
}

// AllowUnencrypted turns a chat with CanAllowUnencrypted into an ordinary chat. Call it only if the user agrees.
func (e Encryption) AllowUnencrypted(ctx context.Context, chatID uint64) error {
	return e.do(ctx, "AllowUnencrypted", &enginepb.ChatRequest{ConversationId: chatID})
}

// StartSecretChat invites a user to a new secret chat, whose ID is valid only on this device. To end the chat, call
// Messages.ClearHistory with DeleteChat.
func (e Encryption) StartSecretChat(ctx context.Context, userID string) (chatID uint64, err error) {
	resp, err := callLocal[enginepb.ChatRequest](ctx, e.client, "StartSecretChat", &enginepb.UserRequest{UserId: userID})
	return resp.GetConversationId(), err
}

// OpenMessage starts the timer of a secret chat's photo or video that expires in less than a minute.
func (e Encryption) OpenMessage(ctx context.Context, chatID, seq uint64) error {
	return e.do(ctx, "OpenMessage", &enginepb.MessageRequest{ConversationId: chatID, Seq: seq})
}

// Search returns the newest messages on this device that contain all words of a text.
func (e Encryption) Search(ctx context.Context, req *enginepb.LocalSearchRequest) (messages []Message, err error) {
	resp, err := callLocal[enginepb.LocalSearchResponse](ctx, e.client, "Search", req)
	for _, found := range resp.GetMessages() {
		if m := messageOf(decodeEvent(found.ConversationId, found.Message)); m != nil {
			messages = append(messages, *m)
		}
	}
	return messages, err
}

// Evidence returns what a report or Encryption.Verify needs to prove a message.
func (e Encryption) Evidence(ctx context.Context, chatID, seq uint64) (*enginepb.MessageEvidence, error) {
	return callLocal[enginepb.MessageEvidence](ctx, e.client, "Evidence", &enginepb.MessageRequest{ConversationId: chatID, Seq: seq})
}

// Preview decrypts the message of a push notification. It fails with the reason "preview_unavailable" for a message
// that it cannot decrypt or that has a timer. Without an open client, use the function [Preview].
func (e Encryption) Preview(ctx context.Context, chatID, seq uint64) (Message, error) {
	found, err := callLocal[enginepb.FoundMessage](ctx, e.client, "Preview", &enginepb.MessageRequest{ConversationId: chatID, Seq: seq})
	if err != nil {
		return Message{}, err
	}
	return previewOf(found)
}

// BackUp adds to the user's backup what it lacks, and removes what was deleted. req can be nil.
func (e Encryption) BackUp(ctx context.Context, req *enginepb.BackUpRequest) (*enginepb.BackupResult, error) {
	return callLocal[enginepb.BackupResult](ctx, e.client, "BackUp", req)
}

// Restore adds the backup's messages and files to this device. It fails with the reason "vault_item_not_found" if
// there is no backup.
func (e Encryption) Restore(ctx context.Context) (*enginepb.BackupResult, error) {
	return callLocal[enginepb.BackupResult](ctx, e.client, "Restore", &enginepb.Empty{})
}

func (e Encryption) do(ctx context.Context, method string, req proto.Message) error {
	_, err := callLocal[enginepb.Empty](ctx, e.client, method, req)
	return err
}

// callLocal calls a method of the service Engine.
func callLocal[Res any](ctx context.Context, c *Client, method string, req proto.Message) (*Res, error) {
	if err := c.stoppedError(); err != nil {
		return nil, err
	}
	resp := new(Res)
	if _, err := c.callEngine(ctx, engineMethodPrefix+method, req, any(resp).(proto.Message)); err != nil {
		return nil, publicError(ctx, err)
	}
	return resp, nil
}
