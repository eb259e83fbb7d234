package push

import (
	"cmp"
	"slices"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

var recalled = entity.OneRow[pb.PushRetracted]()

const (
	// receiversPage is the number of members checked for a token per page. Together with maxMentioned, it
	// must fit in the minimum query_asks.
	receiversPage = 100
	// maxMentioned limits how many mentioned members of a large conversation get a notification or
	// retraction per batch. A batch covers a few seconds.
	maxMentioned = 100
	// maxScanned limits the recent messages scanned for a notification, and separately the recent
	// mentions.
	maxScanned = 500
	// maxSharedSeqs limits the range that Receivers reads for a whole page of members, and with it the work of one
	// query. For a longer range, each member asks.
	maxSharedSeqs = 256
	// handoffContract is the first contract whose nodes repeat a handoff after a crash.
	handoffContract = 2
	// retractionTTL is how long the push service has to retract a deleted message's mention notifications.
	retractionTTL = time.Hour
)

// receivers filters out members who have no token or have read everything, which saves an Enqueue command
// for each. The remaining checks run on the recipients' entities.
func receivers(v *entity.View, req *pb.PushReceiversRequest) (*pb.PushReceiversResponse, error) {
	users, cursor := recipientPage(v, req)
	asks := make([]*pb.PushReachableRequest, len(users))
	for i, number := range users {
		asks[i] = &pb.PushReachableRequest{User: number}
	}
	all := entity.Each(v, entity.AskAll[*pb.PushReachableResponse](v, asks), func(a entity.Answer[*pb.PushReachableResponse]) *pb.PushReceiver {
		return receiverOf(v, a.Reply, req.News)
	})
	return &pb.PushReceiversResponse{
		Receivers: slices.DeleteFunc(all, func(r *pb.PushReceiver) bool { return r == nil }),
		Cursor:    cursor,
	}, nil
}

// receiverOf returns nil if the user needs no notification. It leaves the Peek to the user after a deletion, which
// needs the seqs that the user's devices show, and for posts, whose visibility needs asks.
func receiverOf(v *entity.View, who *pb.PushReachableResponse, news *pb.PushLogRange) *pb.PushReceiver {
	if who.GetUserId() == "" {
		return nil
	}
	v = v.ViewAs(v.Person(who.UserId))
	me, isMember := conversation.Member(v, who.UserId)
	if !isMember {
		return nil
	}
	r := &pb.PushReceiver{UserId: who.UserId}
	if v.Supports(handoffContract) {
		r.UserSeq = who.UserSeq // Without it, there is no handoff.
	}
	if news.GetDeleted() {
		return r
	}
	read := conversation.ReadPosition(v, me).Seq
	switch {
	case read >= news.GetThrough():
		return nil
	case news.Through-news.After <= maxSharedSeqs && !conversation.HasPosts(v) && !conversation.IsThread(v) && !entity.IsBot(who.UserId):
		r.Peek = peekAs(v, me, read, &pb.PushPeekRequest{After: news.After, Through: news.Through})
	}
	return r
}

// recipientPage returns a page of members' user numbers. In a large conversation, it includes only members
// who were mentioned or turned on SetNotifyAll.
func recipientPage(v *entity.View, req *pb.PushReceiversRequest) (users []uint64, cursor uint64) {
	add := func(number uint64) (more bool) {
		users = append(users, number)
		if len(users) == receiversPage {
			cursor = number
		}
		return cursor == 0
	}
	if !conversation.Of(v).GetLarge() || mentionsAll(v, req.News.GetAfter(), req.News.GetThrough()) {
		for key := range conversation.CurrentMembers.ScanAfter(v, nil, pb.CurrentMemberKey{User: req.Cursor}) {
			if !add(key.User) {
				break
			}
		}
		return users, cursor
	}
	for key := range notifyAll.ScanAfter(v, nil, pb.PushNotifyAllKey{User: req.Cursor}) {
		if !add(key.User) {
			break
		}
	}
	if req.Cursor == 0 {
		users = append(users, mentionedUsers(v, req.News)...)
	}
	return slices.Compact(slices.Sorted(slices.Values(users))), cursor
}

func mentionedUsers(v *entity.View, news *pb.PushLogRange) (users []uint64) {
	members := mentionedIn(v, news.GetAfter(), news.GetThrough())
	if row, _ := recalled.Get(v); news.GetDeleted() {
		members = withLatest(row.GetMembers(), members)
	}
	for _, member := range members {
		if row, ok := conversation.Numbers.Get(v, pb.MemberNumberKey{Member: member}); ok && row.UserNumber != 0 {
			users = append(users, row.UserNumber)
		}
	}
	return users
}

// mentionedIn returns the members to notify of mentions in the range (after, through] of a large
// conversation.
func mentionedIn(v entity.Viewer, after, through uint64) (members []uint32) {
	eachMention(v, after, through, func(_ uint64, notified []uint32, _ *pb.Mentions) { members = withLatest(notified, members) })
	return members
}

// mentionsAll reports whether a message in (after, through] mentions all members.
func mentionsAll(v entity.Viewer, after, through uint64) (found bool) {
	eachMention(v, after, through, func(_ uint64, _ []uint32, row *pb.Mentions) { found = found || row.All })
	return found
}

// eachMention yields the messages with mentions in (after, through], newest first. notified is the prefix
// of row.Members that is notified even in a large conversation.
func eachMention(v entity.Viewer, after, through uint64, yield func(seq uint64, notified []uint32, row *pb.Mentions)) {
	left := maxScanned
	for key, row := range conversation.Mentions.ScanBefore(v, pb.MentionsKey{Seq: through + 1}) {
		left--
		if left < 0 || key.Seq <= after {
			return
		}
		yield(key.Seq, row.Members[:min(len(row.Members), conversation.MaxMentionNotices.Of(v))], row)
	}
}

// withLatest merges two member lists without duplicates, and keeps the last maxMentioned entries.
func withLatest(earlier, later []uint32) []uint32 {
	all := slices.DeleteFunc(slices.Clone(earlier), func(m uint32) bool { return slices.Contains(later, m) })
	all = append(all, later...)
	return all[max(0, len(all)-maxMentioned):]
}

// beforeEdit saves a message's mentions for retraction, because the edit may remove them.
func beforeEdit(tx *entity.Tx, req *pb.EditRequest) error {
	return recordRetraction(tx, max(1, req.Seq), req.Seq)
}

func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	return recordRetraction(tx, gone.Seq, gone.Seq)
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	return recordRetraction(tx, max(1, gone.From), gone.Through)
}

// recordRetraction saves the members mentioned in [from, through] of a large conversation before the
// mention rows are deleted, so that their notifications can be retracted.
func recordRetraction(tx *entity.Tx, from, through uint64) error {
	if !conversation.Of(tx).GetLarge() {
		return nil
	}
	var members []uint32
	all := false
	eachMention(tx, from-1, through, func(_ uint64, notified []uint32, row *pb.Mentions) {
		members = withLatest(notified, members)
		all = all || row.All
	})
	if all {
		scheduleReview(tx, 0)
	}
	if len(members) > 0 {
		old, _ := recalled.Get(tx)
		recalled.Put(tx, &pb.PushRetracted{Members: withLatest(old.GetMembers(), members), EndsAt: tx.Now().Add(retractionTTL).UnixMilli()})
	}
	return nil
}

// onBecameLarge retracts existing notifications. A large conversation pushes deletions only to mentioned
// members, so other notifications could outlive their messages.
func onBecameLarge(tx *entity.Tx, _ *pb.BecameLarge) error {
	if tx.Head().Message != 0 {
		tx.Continue(&pb.ReviewPushesRequest{})
	}
	return nil
}

// scheduleReview rechecks the notifications of the members after a user number. It replaces a review in
// progress, so that repeated edits do not multiply the work.
func scheduleReview(tx *entity.Tx, after uint64) {
	tx.TellAtAnonymous(nil, tx.Soon(), &pb.ReviewPushesRequest{After: after})
}

func reviewPage(tx *entity.Tx, req *pb.ReviewPushesRequest) (*pb.ReviewPushesResponse, error) {
	var asks []*pb.PushReachableRequest
	for key := range conversation.CurrentMembers.ScanAfter(tx, nil, pb.CurrentMemberKey{User: req.After}) {
		asks = append(asks, &pb.PushReachableRequest{User: key.User})
		if len(asks) == receiversPage {
			scheduleReview(tx, key.User)
			break
		}
	}
	for _, a := range entity.AskAll[*pb.PushReachableResponse](tx, asks) {
		if id := a.Reply.GetUserId(); id != "" {
			tx.Tell(entity.User(tx.Self().Tenant, id), &pb.ReviewPushRequest{ConversationId: tx.Self().ID})
		}
	}
	return &pb.ReviewPushesResponse{}, nil
}

func reachable(v *entity.View, req *pb.PushReachableRequest) (*pb.PushReachableResponse, error) {
	if req.Name {
		return &pb.PushReachableResponse{Name: publicName(v)}, nil
	}
	if !tokens.Any(v, nil) {
		return &pb.PushReachableResponse{}, nil
	}
	account, _ := user.Accounts.Get(v)
	return &pb.PushReachableResponse{UserId: account.GetUserId(), UserSeq: v.Head().Seq}, nil
}

// publicName returns the display name that all viewers derive from the user's card, or "" if it is a username, which not
// all may see.
func publicName(v *entity.View) string {
	account, _ := user.Accounts.Get(v)
	p, _ := user.Profiles.Get(v)
	name := fullName(p.GetFirstName(), p.GetLastName())
	if account.GetUserId() == "" || name == "" && p.GetUsername() != "" {
		return ""
	}
	return cmp.Or(name, account.UserId)
}
