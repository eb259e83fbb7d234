package comments

import (
	"slices"
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// Comments count as unread for nobody. Those whom one concerns get a notice instead: one row for each post, and for each date of a gathering.

var _ = entity.NewSpan("activity_life", 30*24*time.Hour, entity.Setting[time.Duration]{Least: time.Hour, Most: 365 * 24 * time.Hour,
	About: "is how long people find a notice that somebody has answered or mentioned them at a post. 30 d."})

const (
	// maxNotices bounds those of one person. The oldest one makes room.
	maxNotices = 100
	// maxMentioned bounds the people who hear that one text mentions them. 5, as in a large group.
	maxMentioned = 5
	// authorPace is the shortest time between two notices to the author of a post, who needs only one for a flood of comments.
	authorPace = 5 * time.Second
)

// mentionedIn returns the first people whom a message mentions, without the caller.
func mentionedIn(tx *entity.Tx, sent *pb.MessageSent) []string {
	all := slices.DeleteFunc(conversation.Mentioned(sent), func(id string) bool { return id == tx.Caller().User })
	return all[:min(len(all), maxMentioned)]
}

// notifyMentioned runs on the tribe or the page, for a new post.
func notifyMentioned(tx *entity.Tx, sent *pb.MessageSent) {
	var members []*pb.Member
	for _, id := range mentionedIn(tx, sent) {
		if m, here := conversation.Member(tx, id); here {
			members = append(members, m)
		}
	}
	for _, m := range conversation.WhoReads(tx, tx.Head().Message, members) {
		tell(tx, &pb.NotifyOfPostRequest{UserId: m.UserId, ConversationId: tx.Self().ID, Seq: tx.Head().Message, Why: pb.PostNotice_MENTIONED})
	}
}

// notifyConcerned runs on the thread, for a new comment. Only members who can read it hear of it.
func notifyConcerned(tx *entity.Tx, thread *pb.Thread, sent *pb.MessageSent, author string) {
	info, me := conversation.Of(tx), tx.Caller().User
	var all []*pb.NotifyOfPostRequest
	var above []*pb.PostStandingRequest
	var shown []*pb.PostShownRequest
	add := func(id string, why pb.PostNotice_Why) {
		if id != "" && id != me && !slices.ContainsFunc(all, func(n *pb.NotifyOfPostRequest) bool { return n.UserId == id }) {
			all = append(all, &pb.NotifyOfPostRequest{UserId: id, ConversationId: info.Under, Seq: info.Post, Why: why})
			above = append(above, &pb.PostStandingRequest{ConversationId: info.Under, Seq: info.Post, UserId: id})
			shown = append(shown, &pb.PostShownRequest{Author: me, Reader: id, Kind: pb.Readers_MEMBERS})
		}
	}
	for _, id := range mentionedIn(tx, sent) {
		add(id, pb.PostNotice_MENTIONED)
	}
	if sent.ReplyTo != 0 {
		add(tx.Event(sent.ReplyTo).By, pb.PostNotice_REPLIED)
	}
	if since := tx.Now().Sub(time.UnixMilli(thread.NotifiedAt)); me != author && (since < 0 || since >= authorPace) {
		thread.NotifiedAt = tx.Now().UnixMilli()
		add(author, pb.PostNotice_COMMENTED)
	}
	standings := entity.AskAll[*pb.PostStandingResponse](tx, above)
	for i, said := range entity.AskAll[*pb.PostShownResponse](tx, shown) {
		if said.Reply.GetYes() && standings[i].Reply.GetMember() {
			tell(tx, all[i])
		}
	}
}

func tell(tx *entity.Tx, notice *pb.NotifyOfPostRequest) {
	tx.Tell(entity.User(tx.Self().Tenant, notice.UserId), notice)
}

// notify runs on the person whom a post or a comment concerns.
func notify(tx *entity.Tx, req *pb.NotifyOfPostRequest) (*pb.NotifyOfPostResponse, error) {
	// What happens to a gathering is no word from the caller, who may only have given back a seat. Nor is a plea, which names nobody.
	personal := req.Date == 0 && req.Why != pb.PostNotice_PLEADED && req.Why != pb.PostNotice_PLEA_ANSWERED
	if account, _ := user.Accounts.Get(tx); account.GetUserId() != req.UserId || personal && user.HasBlocked(tx, tx.Caller()) {
		return &pb.NotifyOfPostResponse{}, nil
	}
	row := &pb.PostNotice{ConversationId: req.ConversationId, Seq: req.Seq, Date: req.Date, Why: req.Why, At: tx.Now().UnixMilli(), Unread: true}
	old, _ := user.PostNotices.Get(tx, user.NoticeKey(row))
	switch {
	case !old.GetUnread():
	case row.Date == 0:
		row.Why = max(row.Why, old.Why) // A mention says more than a comment.
	case row.Why == old.Why: // Otherwise an organiser could ring phones at will.
		return &pb.NotifyOfPostResponse{}, nil
	}
	user.PostNotices.Put(tx, user.NoticeKey(row), row)
	if !old.GetUnread() || row.Date != 0 {
		for _, oldest := range user.Beyond(user.PostNotices.Scan(tx, nil), maxNotices) {
			user.PostNotices.Delete(tx, oldest)
		}
		emitUnread(tx)
	}
	return &pb.NotifyOfPostResponse{}, nil
}

func emitUnread(tx *entity.Tx) {
	event := &pb.ActivityChanged{}
	for _, row := range user.PostNotices.Scan(tx, nil) {
		if row.Unread {
			event.Unread++
		}
	}
	tx.EmitUnsigned(event)
}

func activity(v *entity.View, _ *pb.ActivityRequest) (*pb.ActivityResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return &pb.ActivityResponse{Notices: user.LatestFirst(user.PostNotices.Scan(v, nil))}, nil
}

func markSeen(tx *entity.Tx, req *pb.MarkActivitySeenRequest) (*pb.MarkActivitySeenResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	marked := false
	for key, row := range user.PostNotices.Scan(tx, nil) {
		if row.Unread && (req.ConversationId == 0 || row.ConversationId == req.ConversationId && row.Seq == req.Seq) {
			row = row.CloneVT()
			row.Unread, marked = false, true
			user.PostNotices.Put(tx, key, row)
		}
	}
	if marked {
		emitUnread(tx)
	}
	return &pb.MarkActivitySeenResponse{}, nil
}
