package inprocess

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

const (
	// The feed has feedPlaces sources: the large tribe, feedTribes other tribes, and followed pages.
	feedTribes = 99
	feedPlaces = 300
	// feedPosts is the number of posts per source. Every tenth source has busyPosts instead.
	feedPosts = 5
	busyPosts = 200
	// feedsRead is the number of requests measured per page type.
	feedsRead = 100
)

// feed measures member 0's feed. The sources have different authors and post round-robin, so each page
// merges 20 sources.
func (t *tribeLoad) feed(ctx context.Context, r *TribeReport) error {
	places := make([]uint64, feedPlaces-1)
	author := func(n int) string { return fmt.Sprint("author", n) }
	err := t.each(ctx, "following", 1, len(places), func(n int) (err error) {
		places[n], err = t.place(author(n), n < feedTribes)
		return err
	})
	if err != nil {
		return err
	}
	write := func(rounds, every int) error {
		return t.each(ctx, "posting", callers, rounds*(len(places)/every), func(i int) error {
			n := i % (len(places) / every) * every
			_, err := t.callAs(author(n), &pb.SendRequest{ConversationId: places[n], Content: t.text()})
			return err
		})
	}
	if err = errors.Join(write(feedPosts-2, 1), t.awaitIdle(ctx)); err != nil {
		return err
	}
	early, err := t.call(0, &pb.ListFeedRequest{})
	if err = errors.Join(err, write(busyPosts-feedPosts, 10), write(2, 1), t.awaitIdle(ctx)); err != nil {
		return err
	}
	full := func(reply proto.Message) (int, bool) {
		page := reply.(*pb.ListFeedResponse)
		return len(page.Posts), len(page.Posts) == 20 && !page.Partial
	}
	var errs [3]error
	r.FeedPage, errs[0] = t.pages(ctx, feedsRead, 1, &pb.ListFeedRequest{}, full)
	r.LaterPage, errs[1] = t.pages(ctx, feedsRead, 1, &pb.ListFeedRequest{Cursor: early.(*pb.ListFeedResponse).Cursor}, full)
	r.FoundPage, errs[2] = t.pages(ctx, feedsRead, t.plan.Members, &pb.DiscoverRequest{Words: "friends"}, func(reply proto.Message) (int, bool) {
		found := reply.(*pb.DiscoverResponse).Found
		return len(found), len(found) == 20
	})
	return errors.Join(errs[:]...)
}

// place creates a tribe or page for owner, and has member 0 join or follow it.
func (t *tribeLoad) place(owner string, isTribe bool) (uint64, error) {
	if isTribe {
		founded, err := t.callAs(owner, &pb.CreateTribeRequest{RequestId: "tribe", Name: "Friends of " + owner, Visibility: pb.Conversation_PUBLIC})
		if err != nil {
			return 0, err
		}
		id := founded.(*pb.CreateTribeResponse).ConversationId
		_, err = t.call(0, &pb.JoinRequest{ConversationId: id})
		return id, err
	}
	for _, req := range []proto.Message{
		&pb.ChangeProfileRequest{FirstName: &owner},
		&pb.SetPrivacyRequest{Act: pb.PrivacyAction_FOLLOW, Audience: pb.Audience_EVERYBODY},
	} {
		if _, err := t.callAs(owner, req); err != nil {
			return 0, err
		}
	}
	followed, err := t.call(0, &pb.FollowRequest{UserId: owner})
	if err != nil {
		return 0, err
	}
	return followed.(*pb.FollowResponse).ConversationId, nil
}
