package comments

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

var (
	followers  = entity.TableBy[pb.ThreadFollowerKey]()
	noticesDue = entity.TableBy[pb.ThreadNoticeDueKey]()
)

// followersBatch limits the followers that one Step notifies. Each costs three asks.
const followersBatch = 20

func setFollowing(tx *entity.Tx, req *pb.FollowThreadRequest) (*pb.ThreadResponse, error) {
	if _, err := requireChatThread(tx, req.ConversationId, req.Seq); err != nil {
		return nil, err
	}
	if pb.ThreadItem_Following_name[int32(req.Following)] == "" {
		return nil, entity.ErrFieldInvalid.With("following", "must be FOLLOWED, MUTED or unset")
	}
	me, err := conversation.AddParticipant(tx, tx.Caller().User)
	if err != nil {
		return nil, err
	}
	key := pb.ThreadFollowerKey{Member: me.Number}
	if !followers.Has(tx, key) || req.Following == 0 { // Replies from before following are not unread.
		advanceMarker(tx, me, tx.Head().Seq)
	}
	if req.Following == 0 {
		followers.Delete(tx, key)
	} else {
		followers.Put(tx, key, &pb.ThreadFollower{Muted: req.Following == pb.ThreadItem_MUTED})
	}
	if req.Following != pb.ThreadItem_FOLLOWED {
		markNoticeSeen(tx)
	}
	resetNotice(tx, me)
	syncDevices(tx)
	return &pb.ThreadResponse{Thread: threadItem(&tx.View)}, nil
}

func markRead(tx *entity.Tx, req *pb.MarkThreadReadRequest) (*pb.ThreadResponse, error) {
	me, _ := conversation.Member(tx, tx.Caller().User)
	if _, err := requireChatThread(tx, req.ConversationId, req.Seq); err != nil {
		if me == nil || !conversation.IsChatThread(tx) {
			return nil, err
		}
		markNoticeSeen(tx) // The notice can outlive the user's access.
		return &pb.ThreadResponse{}, nil
	}
	if me != nil { // Other readers leave no trace.
		if advanceMarker(tx, me, req.Through) {
			syncDevices(tx)
		}
		markNoticeSeen(tx)
		resetNotice(tx, me)
	}
	return &pb.ThreadResponse{Thread: threadItem(&tx.View)}, nil
}

// advanceMarker reports whether m's read position has moved.
func advanceMarker(tx *entity.Tx, m *pb.Member, through uint64) bool {
	to := conversation.MessageAt(&tx.View, through)
	moves := to.Ordinal > conversation.ReadPosition(&tx.View, m).Ordinal
	if moves {
		conversation.AdvanceMarker(tx, m, to)
	}
	return moves
}

// syncDevices makes the caller's devices fetch the thread's unread count again.
func syncDevices(tx *entity.Tx) {
	info := conversation.Of(tx)
	thread, _ := threads.Get(tx)
	change := &pb.ThreadChanged{Seq: info.Post, Replies: thread.GetTotal(), LastReplyAt: thread.GetLastReplyAt()}
	tx.Tell(entity.Conversation(tx.Self().Tenant, info.ParentId), &pb.AnnounceThreadRequest{Change: change, OnlyCaller: true})
}

func markNoticeSeen(tx *entity.Tx) {
	info := conversation.Of(tx)
	tx.Tell(tx.Caller().Ref(), &pb.MarkActivitySeenRequest{ConversationId: info.ParentId, Seq: info.Post})
}

// wantsNotices reports whether m follows the thread and has not muted it.
func wantsNotices(v entity.Viewer, m *pb.Member) bool {
	follower, follows := followers.Get(v, pb.ThreadFollowerKey{Member: m.Number})
	return follows && !follower.Muted
}

// resetNotice makes the next reply notify m, if m wants that.
func resetNotice(tx *entity.Tx, m *pb.Member) {
	key := pb.ThreadNoticeDueKey{Member: m.Number}
	switch due := wantsNotices(tx, m); {
	case due == noticesDue.Has(tx, key):
	case due:
		noticesDue.Put(tx, key, &pb.ThreadNoticeDue{})
	default:
		noticesDue.Delete(tx, key)
	}
}

// follow makes a user follow the thread from its latest reply, which stays unread. It keeps an existing mute.
// The reply's author keeps the read position that their request has set.
func follow(tx *entity.Tx, userID string) *pb.Member {
	if entity.IsAutomated(userID) {
		return nil
	}
	m, err := conversation.AddParticipant(tx, userID)
	if err != nil { // A colliding user number must not fail another user's reply.
		return nil
	}
	if key := (pb.ThreadFollowerKey{Member: m.Number}); !followers.Has(tx, key) {
		followers.Put(tx, key, &pb.ThreadFollower{})
		if userID != tx.Caller().User {
			advanceMarker(tx, m, tx.Head().Message-1)
		}
		resetNotice(tx, m)
	}
	return m
}

// notifyOfReply updates a chat thread's followers after a reply. It notifies the mentioned users and the user being
// replied to, and leaves the other followers to notifyPage.
func notifyOfReply(tx *entity.Tx, thread *pb.Thread, sent *pb.MessageSent, access *pb.PostAccessResponse) {
	reply := tx.Head().Message
	page := &pb.NotifyFollowersRequest{Reply: reply}
	if me := follow(tx, tx.Caller().User); me != nil {
		if !noticesDue.Has(tx, pb.ThreadNoticeDueKey{Member: me.Number}) && !hasUnread(&tx.View, me) {
			markNoticeSeen(tx)
			resetNotice(tx, me)
		}
		page.Notified = append(page.Notified, me.Number)
	}
	if !thread.RootFollowed {
		info := conversation.Of(tx)
		authors := entity.AskOptional[*pb.RootAuthorsResponse](tx, &pb.RootAuthorsRequest{ConversationId: info.ParentId, Seq: info.Post})
		for _, id := range authors.GetUserIds() {
			follow(tx, id)
		}
	}
	thread.RootFollowed = true
	if conversation.IsQuiet(sent) {
		return
	}
	notices := slices.DeleteFunc(directNotices(tx, sent), func(n *pb.NotifyOfPostRequest) bool {
		return n.Why == pb.PostNotice_REPLIED && hasMuted(tx, n.UserId)
	})
	for _, notice := range sendNotices(tx, notices, access) {
		if m := follow(tx, notice.UserId); m != nil {
			page.Notified = append(page.Notified, m.Number)
		}
	}
	for key := range noticesDue.Scan(tx, nil) {
		if !slices.Contains(page.Notified, key.Member) {
			tx.Continue(page)
			break
		}
	}
}

func hasMuted(v entity.Viewer, userID string) bool {
	m, _ := conversation.Member(v, userID)
	follower, _ := followers.Get(v, pb.ThreadFollowerKey{Member: m.GetNumber()})
	return follower.GetMuted()
}

// notifyPage notifies a batch of followers of a reply. A follower who has lost access stops following. One who is
// separated from the author by a block waits for the next reply.
func notifyPage(tx *entity.Tx, req *pb.NotifyFollowersRequest) (*pb.NotifyFollowersResponse, error) {
	if !conversation.IsChatThread(tx) || !conversation.MessageExists(tx, req.Reply) {
		return &pb.NotifyFollowersResponse{}, nil
	}
	var batch []*pb.Member
	scanned := 0
	for key := range noticesDue.ScanAfter(tx, nil, pb.ThreadNoticeDueKey{Member: req.After}) {
		m, _ := conversation.Member(tx, conversation.Name(tx, key.Member))
		if m != nil && !slices.Contains(req.Notified, m.Number) && conversation.ReadPosition(&tx.View, m).Seq < req.Reply {
			batch = append(batch, m)
		}
		scanned++
		if scanned == followersBatch {
			tx.Continue(&pb.NotifyFollowersRequest{Reply: req.Reply, After: key.Member, Notified: req.Notified})
			break
		}
	}
	author := tx.Event(req.Reply).By
	recipients := entity.Each(tx, batch, func(m *pb.Member) recipient { return checkRecipient(tx, author, m.UserId, nil) })
	for i, m := range batch {
		switch {
		case !recipients[i].access.GetMember():
			followers.Delete(tx, pb.ThreadFollowerKey{Member: m.Number})
		case recipients[i].seesAuthor:
			notice := newNotice(tx, m.UserId, pb.PostNotice_COMMENTED, req.Reply)
			notice.By = author
			conversation.Notify(tx, notice)
		default:
			continue
		}
		noticesDue.Delete(tx, pb.ThreadNoticeDueKey{Member: m.Number})
	}
	return &pb.NotifyFollowersResponse{}, nil
}

// reviewFollowers starts withdrawPage after replies were deleted. The timer makes a burst of deletions share one scan.
func reviewFollowers(tx *entity.Tx) {
	if conversation.IsChatThread(tx) && followers.Any(tx, nil) {
		tx.TellAtAnonymous(nil, tx.Soon(), &pb.WithdrawThreadNoticesRequest{})
	}
}

// withdrawPage withdraws the notices of a batch of followers who have no unread replies left. Their next unread
// reply notifies them again.
func withdrawPage(tx *entity.Tx, req *pb.WithdrawThreadNoticesRequest) (*pb.WithdrawThreadNoticesResponse, error) {
	info := conversation.Of(tx)
	scanned := 0
	for key, follower := range followers.ScanAfter(tx, nil, pb.ThreadFollowerKey{Member: req.After}) {
		m, _ := conversation.Member(tx, conversation.Name(tx, key.Member))
		wasNotified := m != nil && !follower.Muted && !noticesDue.Has(tx, pb.ThreadNoticeDueKey(key))
		if wasNotified && !hasUnread(&tx.View, m) {
			conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: m.UserId, ConversationId: info.ParentId, Seq: info.Post, Withdrawn: true})
			resetNotice(tx, m)
		}
		scanned++
		if scanned == followersBatch {
			tx.Continue(&pb.WithdrawThreadNoticesRequest{After: key.Member})
			break
		}
	}
	return &pb.WithdrawThreadNoticesResponse{}, nil
}

func hasUnread(v *entity.View, m *pb.Member) bool {
	unread, _ := conversation.Unread(v, m, conversation.ReadPosition(v, m))
	return unread > 0 && conversation.Of(v).DissolvedAt == 0
}
