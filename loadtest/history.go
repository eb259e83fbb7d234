package loadtest

import (
	"context"
	"fmt"
	"time"

	"kith.example/actors/pb"
	"kith.example/loadtest/simclient"
)

const (
	// ReadConversations is the number of conversations whose history is verified. A small, evenly spaced
	// sample is enough, because a bug in the log would affect many conversations.
	ReadConversations = 8
	// readEvents limits verification to the most recent events of a conversation.
	readEvents = 5_000
	// readPage is a page size that every policy profile allows.
	readPage = 100
	// readTimeout limits the time to read one conversation.
	readTimeout = time.Minute
)

// readBack verifies the history of a sample of conversations on every reachable node and gateway.
func (l *load) readBack(ctx context.Context) error {
	step := max(1, len(l.all)/ReadConversations)
	if l.plan.readAll {
		step = 1
	}
	shown := l.plan.Progress.Stage("verifying history", len(l.all)/step)
	nodes := append(l.server.reachable(ctx), l.server.Backends...)
	for i := 0; i < len(l.all); i += step {
		for _, node := range nodes {
			if err := l.read(ctx, node, l.all[i]); err != nil {
				return fmt.Errorf("at %s: %w", node.Address, err)
			}
		}
		shown(i/step + 1)
	}
	l.plan.Progress.Clear()
	return nil
}

// read reads one conversation as its first user.
func (l *load) read(ctx context.Context, node *Server, c *simclient.Conversation) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	reader, err := Dial(ctx, node, c.Users[0].Name)
	if err != nil {
		return err
	}
	defer reader.Close()
	return CompareHistory(c, l.plan.readAll, func(req *pb.HistoryRequest) (*pb.HistoryResponse, error) {
		page := &pb.HistoryResponse{}
		return page, reader.Call(ctx, "Messages.History", req, page)
	})
}

// CompareHistory pages through c's history with read and compares it with the sent messages. Unless all is
// set, it checks only the last 5,000 events.
func CompareHistory(c *simclient.Conversation, all bool, read func(*pb.HistoryRequest) (*pb.HistoryResponse, error)) error {
	low, high := c.Checker.Span()
	if low == 0 {
		return nil // There are no messages.
	}
	after := low - 1
	whole := true
	if !all && high > readEvents && high-readEvents > after {
		after = high - readEvents
		whole = false
	}
	reading := c.Checker.NewHistoryCheck(whole)
	for more := true; more; {
		page, err := read(&pb.HistoryRequest{ConversationId: c.ID(), Where: &pb.HistoryRequest_After{After: after}, Limit: readPage})
		if err != nil {
			return fmt.Errorf("read the history of conversation %d: %w", c.ID(), err)
		}
		for _, e := range page.Events {
			body := &pb.MessageSent{}
			if err := body.UnmarshalVT(e.Body); err != nil {
				return fmt.Errorf("decode event %d of conversation %d: %w", e.Seq, c.ID(), err)
			}
			if err := reading.Message(e.Seq, []byte(body.Content.GetText().GetText())); err != nil {
				return err
			}
			after = e.Seq
		}
		more = page.MoreAfter && len(page.Events) > 0
	}
	return reading.Finish()
}
