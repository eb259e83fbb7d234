package features

import (
	"context"
	"fmt"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/loadtest"
)

var messageSent = numberOf(&pb.MessageSent{})

// userPair is a sender and a recipient.
type userPair struct {
	clients      [2]*client.Client
	tokens       [2]string
	conversation uint64
	arrived      chan *pb.Event     // messages seen by the recipient, one at a time
	onSignal     [2]func(*pb.Event) // optional
}

// connect connects the nth pair of users and opens their conversation. Call close even if it fails.
func (p *userPair) connect(ctx context.Context, s *loadtest.Server, n int) (err error) {
	p.arrived = make(chan *pb.Event, 1)
	names := [2]string{loadtest.UserName(2 * n), loadtest.UserName(2*n + 1)}
	ctx, cancel := context.WithTimeout(ctx, loadtest.JoinTimeout)
	defer cancel()
	for i, name := range names {
		if p.tokens[i], err = s.Token(name); err != nil {
			return err
		}
		if p.clients[i], err = client.Dial(ctx, client.Config{URL: s.URL, Token: p.tokens[i], App: "kith load",
			Signal: p.onSignal[i], Event: func(_ string, e *pb.Event) {
				if i == 1 && e.By == names[0] && e.Type == messageSent {
					select {
					case p.arrived <- e:
					default: // send reports the resulting mismatch.
					}
				}
			}}); err != nil {
			return fmt.Errorf("connect %s: %w", name, err)
		}
	}
	for i := range names { // Both users open the chat, or it would be a message request.
		opened := &pb.OpenDirectResponse{}
		if err := p.clients[i].Call(ctx, "Directs.Open", &pb.OpenDirectRequest{UserId: names[1-i]}, opened); err != nil {
			return fmt.Errorf("open the conversation of %s: %w", names[i], err)
		}
		p.conversation = opened.ConversationId
	}
	return nil
}

func (p *userPair) close() {
	for _, connection := range p.clients {
		if connection != nil {
			connection.Close()
		}
	}
}

// send sends a message and returns its event once the recipient receives it.
func (p *userPair) send(ctx context.Context, content *pb.Content) (*pb.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, loadtest.DrainTimeout)
	defer cancel()
	sent := &pb.SendResponse{}
	if err := p.clients[0].Call(ctx, "Messages.Send", &pb.SendRequest{ConversationId: p.conversation, Content: content}, sent); err != nil {
		return nil, fmt.Errorf("send a message: %w", err)
	}
	select {
	case e := <-p.arrived:
		if e.Seq != sent.Seq {
			return nil, fmt.Errorf("received message %d of conversation %d, expected %d", e.Seq, p.conversation, sent.Seq)
		}
		return e, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("message %d of conversation %d was not delivered: %w", sent.Seq, p.conversation, context.Cause(ctx))
	}
}
