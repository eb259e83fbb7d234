package demo

import (
	"context"
	"fmt"
	"slices"
	"time"

	"kith.example/actors/pb"
)

const greeting = "Hi %s, welcome to town! 👋 I'm %s. Write to me any time, or browse the public chats to meet the others."

// greetNewcomers sends a direct message to each connected user who signed up, once they have a name.
func (t *Town) greetNewcomers(ctx context.Context) error {
	if t.Newcomers == nil {
		return nil
	}
	host := t.Script.People[slices.IndexFunc(t.Script.People, func(p *Person) bool { return !p.Visitor })]
	for _, id := range t.Newcomers() {
		t.seen = time.Now()
		if t.greeted[id] {
			continue
		}
		cards := &pb.GetPeopleResponse{}
		if err := t.call(ctx, host.ID, "People.Get", &pb.GetPeopleRequest{UserIds: []string{id}}, cards); err != nil {
			return err
		}
		if len(cards.People) == 0 || cards.People[0].FirstName == "" {
			continue
		}
		t.greeted[id] = true
		direct := &pb.OpenDirectResponse{}
		if err := t.call(ctx, host.ID, "Directs.Open", &pb.OpenDirectRequest{UserId: id}, direct); err != nil {
			return err
		}
		if !direct.Opened {
			continue // They have talked before.
		}
		if err := t.greet(ctx, t.people[host.ID], direct.ConversationId, fmt.Sprintf(greeting, cards.People[0].FirstName, host.FirstName)); err != nil {
			return err
		}
	}
	return nil
}

// greet sends a greeting. An encrypted one waits until the newcomer has a device.
func (t *Town) greet(ctx context.Context, host *resident, conversation uint64, text string) error {
	if t.encryptsDirects && host.device != nil {
		return t.sendEncrypted(ctx, host, host.device.Conversation(conversation), text)
	}
	req := &pb.SendRequest{ConversationId: conversation, RequestId: "greeting", Content: pb.TextContent(text)}
	return t.call(ctx, host.ID, "Messages.Send", req, &pb.SendResponse{})
}
