package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"kith.example/actors/pb"
	"kith.example/internal/demo/e2ee"
)

// run runs the operations on a device, and passes the others to runInChat.
func (all devices) run(ctx context.Context, r request) (object, error) {
	d := all[r.Device]
	if d == nil && r.Op != "open" {
		return nil, fmt.Errorf("device %q is not open", r.Device)
	}
	switch r.Op {
	case "open":
		d, err := e2ee.Open(ctx, e2ee.Config{URL: r.URL, Token: func() (string, error) { return r.Token, nil }, RecoveryKey: r.RecoveryKey, Replace: r.Replace})
		if err != nil {
			return nil, err
		}
		all[r.Device] = d
		return object{"address": d.Address(), "recovery_key": d.RecoveryKey()}, nil
	case "close":
		delete(all, r.Device)
		return object{}, nil
	case "sync":
		err := d.Sync(ctx)
		return object{"pending": d.Pending()}, err
	case "accept_identity":
		d.AcceptIdentity(r.User)
		return object{}, nil
	case "safety_number":
		digits, err := d.SafetyNumber(ctx, r.User)
		return object{"digits": digits}, err
	case "start_secret":
		s, err := d.StartSecretChat(r.User)
		return object{"chat": secretID(s)}, err
	case "secret_chats":
		chats := []object{}
		for _, s := range d.SecretChats() {
			chats = append(chats, object{"chat": secretID(s), "peer": s.State().Peer, "started": s.Started(), "ended": s.Ended()})
		}
		return object{"chats": chats}, nil
	}
	return runInChat(ctx, d, r)
}

func runInChat(ctx context.Context, d *e2ee.Device, r request) (object, error) {
	chat, err := findChat(d, r.Chat)
	if err != nil {
		return nil, err
	}
	isSecret := chat.State().Secret != nil
	switch {
	case r.Op == "send":
		return send(ctx, d, chat, r)
	case r.Op == "edit":
		return object{}, chat.Edit(r.Target, pb.TextContent(r.Text))
	case r.Op == "react":
		return object{}, chat.React(r.Target, r.Emojis...)
	case r.Op == "messages":
		return list(chat), nil
	case r.Op == "download":
		data, err := d.Download(ctx, r.Ref)
		return object{"data": data}, err
	case r.Op == "read" && isSecret:
		return object{}, d.MarkRead(chat.ID(), chat.SeqOf(r.Target))
	case r.Op == "close_secret" && isSecret:
		return object{}, d.CloseSecret(chat.ID())
	case r.Op == "probe" && !isSecret:
		return object{"decrypted": canDecrypt(chat, r.Ciphertext)}, nil
	}
	return nil, fmt.Errorf("operation %q is unknown for this chat", r.Op)
}

func findChat(d *e2ee.Device, id string) (*e2ee.Chat, error) {
	for _, s := range d.SecretChats() {
		if secretID(s) == id {
			return s, nil
		}
	}
	number, err := strconv.ParseUint(id, 10, 64)
	if err != nil {
		return nil, fmt.Errorf("chat %q does not exist", id)
	}
	return d.Conversation(number), nil
}

// send sends a text, or a file with the text as its caption.
func send(ctx context.Context, d *e2ee.Device, chat *e2ee.Chat, r request) (object, error) {
	content := pb.TextContent(r.Text)
	if r.File != nil {
		media, err := d.Upload(ctx, r.File, "application/octet-stream")
		if err != nil {
			return nil, err
		}
		content = &pb.Content{Type: &pb.Content_File{File: &pb.File{Media: media, Name: "file.bin", Caption: r.Text}}}
	}
	id, err := chat.Send(content)
	return object{"message": id}, err
}

func list(chat *e2ee.Chat) object {
	messages := []object{}
	for _, m := range chat.Messages() {
		messages = append(messages, object{
			"id": m.ID, "seq": m.Seq, "sender": m.Sender, "edited": m.Edited, "read": m.Read, "reactions": m.Reactions,
			"text": m.Content.GetText().GetText() + m.Content.GetFile().GetCaption() + m.Content.GetImage().GetCaption(),
			"refs": append([]string{}, m.Files...),
		})
	}
	reply := object{"messages": messages, "undecryptable": chat.Undecryptable()}
	if err := chat.Blocked(); err != nil {
		reply["blocked"] = err.Error()
	}
	return reply
}

// secretID returns the ID that both devices use for a secret chat.
func secretID(chat *e2ee.Chat) string {
	if s := chat.State().Secret; s != nil {
		return s.ID
	}
	return ""
}

// canDecrypt reports whether the device has a member's key for a ciphertext.
func canDecrypt(chat *e2ee.Chat, ciphertext string) bool {
	state := chat.State()
	return slices.ContainsFunc(state.Members, func(user string) bool { return state.CanDecrypt(user, ciphertext) })
}
