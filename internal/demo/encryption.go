package demo

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/internal/demo/e2ee"
	"kith.example/internal/demo/e2ee/device"
)

const (
	// syncEvery is how often residents check their encrypted chats.
	syncEvery = 3 * time.Second
	// recoveryItem is the vault item in which a resident keeps their recovery key for the next start. It is not
	// encrypted, because the server that simulates the resident has the key anyway.
	recoveryItem = "demo-recovery-key"
)

// checkEncryption reads the tenant's encryption settings.
func (t *Town) checkEncryption(ctx context.Context) error {
	status := &pb.KeyStatusResponse{}
	err := t.call(ctx, t.Script.People[0].ID, "Keys.Status", &pb.KeyStatusRequest{}, status)
	t.encryption, t.encryptsDirects = status.Available, status.EncryptDirects
	return err
}

// openDevices gives each resident an encryption device. Visitors set up their own.
func (t *Town) openDevices(ctx context.Context) error {
	if !t.encryption {
		return nil
	}
	return forEachParallel(t.Script.People, func(p *Person) (err error) {
		if r := t.people[p.ID]; !p.Visitor {
			if r.device, err = t.openDevice(ctx, r); err != nil {
				err = fmt.Errorf("set up encryption for %s: %w", p.ID, err)
			}
		}
		return err
	})
}

// openDevice keeps the identity of an earlier run, so that visitors see no warning. It never replaces one.
func (t *Town) openDevice(ctx context.Context, p *resident) (*e2ee.Device, error) {
	// By default, the server drops invitations to secret chats from strangers.
	open := &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEND_MESSAGE, Audience: pb.Audience_EVERYBODY}
	if err := t.callHTTP(ctx, p, "Privacy.Set", open, &pb.SetPrivacyResponse{}); err != nil {
		return nil, err
	}
	stored := &pb.VaultEntry{}
	err := t.callHTTP(ctx, p, "Vault.Get", &pb.GetVaultItemRequest{Name: recoveryItem}, stored)
	key := string(stored.Data)
	if refused := (*client.Error)(nil); errors.As(err, &refused) && refused.Reason == "vault_item_not_found" {
		if key, err = e2ee.NewRecoveryKey(); err == nil {
			req := &pb.PutVaultItemRequest{RequestId: rand.Text(), Name: recoveryItem, Data: []byte(key)}
			err = t.callHTTP(ctx, p, "Vault.Put", req, &pb.PutVaultItemResponse{})
		}
	}
	if err != nil {
		return nil, err
	}
	return e2ee.Open(ctx, e2ee.Config{URL: t.HTTP, Token: func() (string, error) { return t.tokenOf(p) }, RecoveryKey: key, Now: t.Now})
}

// syncDevices lets all residents receive their encrypted messages.
func (t *Town) syncDevices(ctx context.Context) error {
	defer t.after(syncEvery, t.syncDevices)
	for _, p := range t.people {
		t.report(ctx, t.syncDevice(ctx, p))
	}
	return nil
}

// syncDevice syncs a resident's device, and schedules replies to new messages.
func (t *Town) syncDevice(ctx context.Context, p *resident) error {
	if p.device == nil {
		return nil
	}
	err := p.device.Sync(ctx)
	for _, c := range p.device.Chats() {
		t.noticeEncrypted(p, c)
		for _, user := range c.State().ChangedUsers { // Residents trust every visitor, even one who has lost their recovery key.
			p.device.AcceptIdentity(user)
		}
	}
	return err
}

// noticeEncrypted schedules a reply to the last message of a visitor. In a group, the first resident to
// decrypt it replies.
func (t *Town) noticeEncrypted(p *resident, chat *e2ee.Chat) {
	messages := slices.DeleteFunc(chat.Messages(), func(m device.Message) bool { return !t.isVisitor(m.Sender) })
	if len(messages) == 0 || t.noticed[messages[len(messages)-1].ID] {
		return
	}
	for _, m := range messages {
		t.noticed[m.ID] = true
	}
	last := messages[len(messages)-1]
	t.active, t.seen = time.Now(), time.Now()
	t.after(t.randomDuration(time.Second/2, 2*time.Second), func(ctx context.Context) error { return t.readEncrypted(ctx, p, chat, last) })
}

// readEncrypted sends a read receipt, and schedules the reply.
func (t *Town) readEncrypted(ctx context.Context, p *resident, chat *e2ee.Chat, m device.Message) (err error) {
	text := t.pick(t.Script.answersOf(p.Person, t.topicsOf(m.Content)))
	switch {
	case chat.Ended():
		return nil
	case chat.State().Secret != nil:
		err = errors.Join(p.device.MarkRead(chat.ID(), m.Seq), p.device.OpenMessage(chat.ID(), m.Seq))
	default:
		err = errors.Join(
			t.call(ctx, p.ID, "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: chat.ID(), Seq: m.Seq}, &pb.MarkReadResponse{}),
			t.call(ctx, p.ID, "Typing.Type", &pb.TypeRequest{ConversationId: chat.ID()}, &pb.TypeResponse{}))
	}
	t.after(typingTime(text), func(ctx context.Context) error { return t.sendEncrypted(ctx, p, chat, text) })
	return errors.Join(err, t.syncDevice(ctx, p))
}

func (t *Town) sendEncrypted(ctx context.Context, p *resident, chat *e2ee.Chat, text string) error {
	if _, err := chat.Send(pb.TextContent(text)); err != nil && !errors.Is(err, device.ErrEnded) {
		return err
	}
	return t.syncDevice(ctx, p)
}
