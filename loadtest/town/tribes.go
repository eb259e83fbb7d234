package town

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/client"
)

// foundTribe founds a tribe with all its posts and comments, unless that was done before. Residents write nothing there later.
func (t *Town) foundTribe(ctx context.Context, script *Chat) error {
	founder, made := script.With[0], &pb.CreateTribeResponse{}
	err := t.call(ctx, founder, "Tribes.Create", &pb.CreateTribeRequest{
		RequestId: fmt.Sprintf("town %x", sha256.Sum256([]byte(script.Name)))[:maxRequestID],
		Name:      script.Name, Description: script.About, Rules: strings.Join(script.Rules, "\n"), Visibility: pb.Conversation_PUBLIC,
	}, made)
	var refused *client.Error
	if errors.As(err, &refused) && refused.Name() == entity.Conflict.String() {
		return nil // It was founded more than a day ago.
	}
	if err != nil {
		return err
	}
	c := &chat{Chat: script, id: made.ConversationId, seqs: make([]uint64, len(script.Lines))}
	there := &pb.ListPostsResponse{}
	if err := t.call(ctx, founder, "Posts.List", &pb.ListPostsRequest{ConversationId: c.id, Limit: 1}, there); err != nil || len(there.Posts) > 0 {
		return err
	}
	if err := t.gather(ctx, c); err != nil {
		return err
	}
	for i, post := range c.Lines {
		if err := t.recount(ctx, c, i+1); err != nil {
			return err
		}
		if err := t.comment(ctx, &pb.OpenThreadRequest{ConversationId: c.id, Seq: c.seqs[i]}, post.Comments); err != nil {
			return err
		}
	}
	return t.settle(ctx, c)
}

func (t *Town) comment(ctx context.Context, post *pb.OpenThreadRequest, comments []Line) error {
	thread := &pb.OpenThreadResponse{}
	for _, l := range comments {
		if thread.ConversationId == 0 {
			if err := t.call(ctx, l.By, "Comments.Open", post, thread); err != nil {
				return err
			}
		}
		req := &pb.SendRequest{ConversationId: thread.ConversationId, RequestId: rand.Text(), Content: textOf(l.Text)}
		if err := t.call(ctx, l.By, "Messages.Send", req, &pb.SendResponse{}); err != nil {
			return err
		}
	}
	return nil
}
