package comments

import (
	"math"
	"slices"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// noticed records who was notified about each post or comment, so that the notices can be withdrawn when
// it is deleted. Comments use notices instead of unread counts.

var noticed = entity.TableBy[pb.NoticeRecipientsKey]()

const (
	// maxMentioned limits the mentioned users who are notified per post or comment. It matches the limit
	// in large groups.
	maxMentioned = 5
	// authorNoticeInterval is the minimum time between notices to a post's author, so that a burst of
	// comments produces only one.
	authorNoticeInterval = 5 * time.Second
	// When a post's audience is narrowed, the access of about maxReviewed notified users is rechecked.
	// They are taken from the latest reviewedAmong comments that produced notices. The limits are low
	// because an author can trigger this at will, and each user costs up to four asks.
	maxReviewed, reviewedAmong = 30, 300
)

// mentionedIn returns the first maxMentioned users that a message mentions, excluding the caller.
func mentionedIn(tx *entity.Tx, sent *pb.MessageSent) []string {
	all := slices.DeleteFunc(conversation.MentionedUsers(sent), func(id string) bool { return id == tx.Caller().User })
	return all[:min(len(all), maxMentioned)]
}

// notifyMentioned notifies the members mentioned in a new post, if they can read it. It runs on the tribe
// or page.
func notifyMentioned(tx *entity.Tx, sent *pb.MessageSent) {
	var members []*pb.Member
	for _, id := range mentionedIn(tx, sent) {
		if m, here := conversation.Member(tx, id); here {
			members = append(members, m)
		}
	}
	row := &pb.NoticeRecipients{}
	for _, m := range conversation.FilterReaders(tx, tx.Head().Message, members) {
		conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: m.UserId, Seq: tx.Head().Message, Why: pb.PostNotice_MENTIONED})
		row.Members = append(row.Members, m.Number)
	}
	recordNotice(tx, row)
}

// notifyConcerned sends notices about a new comment to the mentioned users, the user being replied to and
// the post's author. It runs on the thread.
func notifyConcerned(tx *entity.Tx, thread *pb.Thread, sent *pb.MessageSent, access *pb.PostAccessResponse) {
	notices := directNotices(tx, sent)
	author := access.GetAuthor()
	if since := tx.Now().Sub(time.UnixMilli(thread.NotifiedAt)); tx.Caller().User != author && (since < 0 || since >= authorNoticeInterval) {
		thread.NotifiedAt = tx.Now().UnixMilli()
		notices = addNotice(tx, notices, author, pb.PostNotice_COMMENTED)
	}
	sendNotices(tx, notices, access)
}

// directNotices returns the notices for the users that a new comment mentions or replies to.
func directNotices(tx *entity.Tx, sent *pb.MessageSent) (notices []*pb.NotifyOfPostRequest) {
	for _, id := range mentionedIn(tx, sent) {
		notices = addNotice(tx, notices, id, pb.PostNotice_MENTIONED)
	}
	if sent.ReplyTo != 0 {
		notices = addNotice(tx, notices, tx.Event(sent.ReplyTo).By, pb.PostNotice_REPLIED)
	}
	return notices
}

// addNotice appends a notice of the new comment, unless the user wrote it or already has one.
func addNotice(tx *entity.Tx, notices []*pb.NotifyOfPostRequest, userID string, why pb.PostNotice_Why) []*pb.NotifyOfPostRequest {
	if userID == "" || entity.IsAutomated(userID) || userID == tx.Caller().User ||
		slices.ContainsFunc(notices, func(n *pb.NotifyOfPostRequest) bool { return n.UserId == userID }) {
		return notices
	}
	return append(notices, newNotice(tx, userID, why, tx.Head().Message))
}

func newNotice(tx *entity.Tx, userID string, why pb.PostNotice_Why, comment uint64) *pb.NotifyOfPostRequest {
	info := conversation.Of(tx)
	return &pb.NotifyOfPostRequest{
		UserId: userID, ConversationId: info.ParentId, Seq: info.Post, Why: why, Comment: comment, InChat: conversation.IsChatThread(tx),
	}
}

// sendNotices sends the notices of a new comment, and returns those that it has sent. It skips non-members and
// users who cannot read the comment.
func sendNotices(tx *entity.Tx, notices []*pb.NotifyOfPostRequest, access *pb.PostAccessResponse) (sent []*pb.NotifyOfPostRequest) {
	recipients := entity.Each(tx, notices, func(notice *pb.NotifyOfPostRequest) recipient {
		return checkRecipient(tx, tx.Caller().User, notice.UserId, access)
	})
	row := &pb.NoticeRecipients{}
	for i, r := range recipients {
		if r.seesAuthor && r.access.GetMember() {
			conversation.Notify(tx, notices[i])
			row.Members = append(row.Members, r.access.Number)
			sent = append(sent, notices[i])
		}
	}
	recordNotice(tx, row)
	return sent
}

// recipient holds the facts that decide whether a user is notified of a comment.
type recipient struct {
	access     *pb.PostAccessResponse
	seesAuthor bool
}

func checkRecipient(tx *entity.Tx, author, userID string, authorAccess *pb.PostAccessResponse) (r recipient) {
	entity.Together(tx,
		func() { r.access = conversation.ParentPostAccess(tx, userID) },
		func() {
			r.seesAuthor = conversation.AskAuthor(tx, author, userID, conversation.CommentReaders(authorAccess)).GetYes()
		},
	)
	return r
}

func recordNotice(tx *entity.Tx, row *pb.NoticeRecipients) {
	if len(row.Members) > 0 {
		noticed.Put(tx, pb.NoticeRecipientsKey{Seq: tx.Head().Message}, row)
	}
}

// withdraw retracts the notices for a deleted post or comment. A thread delegates this to its tribe or
// page, which can map member numbers to users.
func withdraw(tx *entity.Tx, seq uint64) {
	row, ok := noticed.Get(tx, pb.NoticeRecipientsKey{Seq: seq})
	if !ok {
		return
	}
	noticed.Delete(tx, pb.NoticeRecipientsKey{Seq: seq})
	if info := conversation.Of(tx); conversation.IsThread(tx) {
		tx.Tell(entity.Conversation(tx.Self().Tenant, info.ParentId), &pb.RetractNoticesRequest{Seq: info.Post, Comment: seq, Members: row.Members})
	} else {
		tellWithdrawn(tx, &pb.RetractNoticesRequest{Seq: seq, Members: row.Members})
	}
}

// withdrawFromFormerReaders retracts a post's mention notices from members who can no longer read it. It
// runs on the tribe or page.
func withdrawFromFormerReaders(tx *entity.Tx, seq uint64) {
	key := pb.NoticeRecipientsKey{Seq: seq}
	row, ok := noticed.Get(tx, key)
	if !ok {
		return
	}
	if former := formerReaders(tx, seq, row.Members); len(former) > 0 {
		noticed.Put(tx, key, &pb.NoticeRecipients{
			Members: slices.DeleteFunc(slices.Clone(row.Members), func(number uint32) bool {
				return slices.Contains(former, number)
			}),
		})
		tellWithdrawn(tx, &pb.RetractNoticesRequest{Seq: seq, Members: former})
	}
}

// formerReaders filters numbers down to the members who cannot read the post at seq.
func formerReaders(tx *entity.Tx, seq uint64, numbers []uint32) []uint32 {
	var members []*pb.Member
	for _, number := range numbers {
		if m, here := conversation.Member(tx, conversation.Name(tx, number)); here {
			members = append(members, m)
		}
	}
	readers := conversation.FilterReaders(tx, seq, members)
	return slices.DeleteFunc(slices.Clone(numbers), func(number uint32) bool {
		return slices.ContainsFunc(readers, func(m *pb.Member) bool { return m.Number == number })
	})
}

// reviewNoticed runs on a thread after its post changes. It sends the recently notified members to the
// tribe or page, which rechecks their access.
func reviewNoticed(tx *entity.Tx) {
	var members []uint32
	looked := 0
	for _, row := range noticed.ScanBefore(tx, pb.NoticeRecipientsKey{Seq: math.MaxUint64}) {
		members = slices.Compact(slices.Sorted(slices.Values(append(members, row.Members...))))
		looked++
		if looked == reviewedAmong || len(members) >= maxReviewed {
			break
		}
	}
	if info := conversation.Of(tx); len(members) > 0 {
		tx.Tell(entity.Conversation(tx.Self().Tenant, info.ParentId), &pb.RetractNoticesRequest{Seq: info.Post, Members: members})
	}
}

// retractNotices withdraws the notices for req.Comment. If req.Comment is zero, it withdraws all of the
// post's notices from the members who can no longer read it.
func retractNotices(tx *entity.Tx, req *pb.RetractNoticesRequest) (*pb.RetractNoticesResponse, error) {
	if req.Comment != 0 {
		tellWithdrawn(tx, req)
	} else if conversation.MessageExists(tx, req.Seq) && conversation.IsRestrictedPost(tx, req.Seq) {
		tellWithdrawn(tx, &pb.RetractNoticesRequest{Seq: req.Seq, Members: formerReaders(tx, req.Seq, req.Members)})
	}
	return &pb.RetractNoticesResponse{}, nil
}

func tellWithdrawn(tx *entity.Tx, gone *pb.RetractNoticesRequest) {
	for _, number := range gone.Members {
		if id := conversation.Name(tx, number); id != "" {
			conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: id, Seq: gone.Seq, Comment: gone.Comment, Withdrawn: true})
		}
	}
}

// withdrawExpired retracts the notices for expired messages in [from, through]. It handles the first batch
// inline, because most ranges have no notices.
func withdrawExpired(tx *entity.Tx, from, through uint64) {
	left := deleteBatch
	for key := range noticed.ScanRange(tx, pb.NoticeRecipientsKey{Seq: from}, pb.NoticeRecipientsKey{Seq: through + 1}) {
		left--
		if left < 0 {
			tx.Continue(&pb.RetractNoticesPageRequest{From: key.Seq, Through: through})
			break
		}
		withdraw(tx, key.Seq)
	}
}

func retractNoticesPage(tx *entity.Tx, req *pb.RetractNoticesPageRequest) (*pb.RetractNoticesPageResponse, error) {
	withdrawExpired(tx, req.From, req.Through)
	return &pb.RetractNoticesPageResponse{}, nil
}
