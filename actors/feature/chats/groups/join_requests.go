package groups

import (
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// A join request is stored twice: on the conversation, for moderators to review, and on the user, to
// enforce maxOwnRequests.

const (
	// requestTTL is how long a request stays pending. declinedWait is how long a declined user must wait
	// before asking again.
	requestTTL   = 30 * 24 * time.Hour
	declinedWait = 24 * time.Hour
	// maxRequests limits a conversation's pending requests and, separately, its declined requests. The
	// limit is low because one Step reads them all.
	maxRequests = 500
	// maxOwnRequests limits a user's pending requests. Each one shows text to strangers, so they could be
	// used for spam.
	maxOwnRequests  = 20
	maxRequestChars = 500
	// requestsBatch is the maximum page size for requests, and caps the count that Get returns.
	requestsBatch = 100
)

var (
	applicants  = entity.TableBy[pb.ApplicantKey]()
	ownRequests = entity.TableBy[pb.OwnJoinRequestKey]()
)

func applicantKey(v entity.Viewer, user string) pb.ApplicantKey {
	return pb.ApplicantKey{User: entity.UserNumber(v.Self().Tenant, user)}
}

// requestOf returns a user's pending or recently declined request, or nil.
func requestOf(v entity.Viewer, user string) *pb.Applicant {
	if row, ok := applicants.Get(v, applicantKey(v, user)); ok && row.UserId == user && !ended(v, row.Until) {
		return row
	}
	return nil
}

func isOpen(v entity.Viewer, row *pb.Applicant) bool {
	return row != nil && !row.Declined && !ended(v, row.Until)
}

// countRequests returns the number of pending requests and of rows scanned. It stops when open reaches
// most.
func countRequests(v entity.Viewer, most int) (open, all int) {
	for _, row := range applicants.Scan(v, nil) {
		all++
		if isOpen(v, row) {
			open++
		}
		if open == most {
			break
		}
	}
	return open, all
}

func askToJoin(tx *entity.Tx, req *pb.AskToJoinRequest) (*pb.AskToJoinResponse, error) {
	me := tx.Caller().User
	if _, here := conversation.Member(tx, me); here {
		return nil, errAlreadyMember
	}
	way, err := joinMethodFor(tx, req.Link)
	old := requestOf(tx, me)
	switch {
	case err != nil:
		return nil, err
	case way.how != pb.Admission_APPROVED:
		return nil, errApprovalNotRequired
	case utf8.RuneCountInString(req.Text) > maxRequestChars:
		return nil, errJoinRequestTooLong.With(maxRequestChars)
	case strings.ContainsFunc(req.Text, func(r rune) bool { return unicode.IsControl(r) && r != '\n' }):
		return nil, entity.ErrFieldInvalid.With("text", "must not contain control characters other than newlines")
	case old.GetDeclined():
		return nil, errJoinRequestDeclined
	case old != nil:
		old = proto.CloneOf(old)
		old.Text = req.Text
		applicants.Put(tx, applicantKey(tx, me), old)
		return &pb.AskToJoinResponse{}, nil
	}
	if err := requireRoomForRequest(tx); err != nil {
		return nil, err
	}
	row := &pb.Applicant{UserId: me, Text: req.Text, At: tx.Now().UnixMilli(), Until: tx.Now().Add(requestTTL).UnixMilli(), Link: way.link}
	applicants.Put(tx, applicantKey(tx, me), row)
	tx.Tell(tx.Caller().Ref(), &pb.NoteJoinRequestRequest{ConversationId: tx.Self().ID, UserId: me, Until: row.Until})
	conversation.SignalModerators(tx, pb.Right_APPROVE, &pb.JoinRequestsChanged{})
	notifyOfRequests(tx, false)
	notifyBotsOfRequest(tx, me)
	return &pb.AskToJoinResponse{}, nil
}

// notifyOfRequests sends or withdraws the moderators' notice about join requests. Only tribes send it,
// because their moderators may not visit for days.
func notifyOfRequests(tx *entity.Tx, withdrawn bool) {
	if conversation.Of(tx).Type != pb.Conversation_TRIBE {
		return
	}
	for _, m := range conversation.ModeratorsToNotify(tx, pb.Right_APPROVE, "") {
		conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: m.UserId, Why: pb.PostNotice_ASKED_TO_JOIN, Withdrawn: withdrawn})
	}
}

func requireRoomForRequest(tx *entity.Tx) error {
	if err := conversation.RequireEligible(tx, tx.Caller().User); err != nil {
		return err
	}
	own, err := entity.Ask[*pb.OwnJoinRequestsResponse](tx, &pb.OwnJoinRequestsRequest{})
	if err != nil {
		return err
	}
	if len(own.ConversationIds) >= maxOwnRequests {
		return errTooManyOwnJoinRequests.With(maxOwnRequests)
	}
	if open, all := countRequests(tx, maxRequests); open >= maxRequests || all > 2*maxRequests {
		return errTooManyJoinRequests.With(maxRequests)
	}
	return nil
}

func withdrawRequest(tx *entity.Tx, _ *pb.WithdrawJoinRequestRequest) (*pb.WithdrawJoinRequestResponse, error) {
	if !isOpen(tx, requestOf(tx, tx.Caller().User)) {
		return nil, errOwnJoinRequestNotFound
	}
	endRequestsOf(tx, tx.Caller().User)
	return &pb.WithdrawJoinRequestResponse{}, nil
}

// endRequestsOf deletes the users' join requests, and reports whether there were any.
//
// Closing the last pending request withdraws the moderators' notice, unless the requester closed it. An
// alert suppresses further alerts until the moderators read their notices, so a stranger could otherwise
// silence them by requesting and withdrawing, leaving no notice to read.
func endRequestsOf(tx *entity.Tx, users ...string) (had bool) {
	for _, user := range users {
		row := requestOf(tx, user)
		if row == nil {
			continue
		}
		had = true
		applicants.Delete(tx, applicantKey(tx, user))
		if !row.Declined {
			tellEnded(tx, user)
			conversation.SignalModerators(tx, pb.Right_APPROVE, &pb.JoinRequestsChanged{})
		}
	}
	if had && !slices.Contains(users, tx.Caller().User) {
		if open, _ := countRequests(tx, 1); open == 0 {
			notifyOfRequests(tx, true)
		}
	}
	return had
}

func tellEnded(tx *entity.Tx, user string) {
	tx.Tell(entity.User(tx.Self().Tenant, user), &pb.NoteJoinRequestRequest{ConversationId: tx.Self().ID, UserId: user})
}

func listRequests(v *entity.View, req *pb.ListJoinRequestsRequest) (*pb.ListJoinRequestsResponse, error) {
	me, err := requireRight(v, pb.Right_APPROVE)
	if err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	open := func(yield func(pb.ApplicantKey, *pb.Applicant) bool) {
		for key, row := range applicants.ScanAfter(v, nil, pb.ApplicantKey{User: after}) {
			if isOpen(v, row) && !yield(key, row) {
				return
			}
		}
	}
	page, cursor := entity.TakePage(open, min(limit, requestsBatch), func(k pb.ApplicantKey) uint64 { return k.User })
	resp := &pb.ListJoinRequestsResponse{Cursor: cursor}
	resp.Requests = entity.Each(v, page, func(row *pb.Applicant) *pb.JoinRequestItem {
		link, _ := links.Get(v, pb.InviteLinkKey{Id: row.Link})
		item := &pb.JoinRequestItem{UserId: row.UserId, At: row.At, LinkName: link.GetName()}
		if row.Text != "" && mayContact(v, row.UserId, me) {
			item.Text = row.Text
		}
		return item
	})
	return resp, nil
}

// mayContact reports whether a moderator may see the text of a user's join request. This prevents requests
// from being used to bypass a block or to contact a minor.
func mayContact(v *entity.View, from string, to *pb.Member) bool {
	if to.UserId == "" {
		return true
	}
	they, err := entity.Ask[*pb.PersonStatusResponse](v, &pb.PersonStatusRequest{UserId: to.UserId, Towards: from})
	return err == nil && !they.Blocks && (!they.Minor || they.Knows)
}

func decide(tx *entity.Tx, req *pb.DecideJoinRequestRequest) (*pb.DecideJoinRequestResponse, error) {
	if _, err := requireRight(tx, pb.Right_APPROVE); err != nil {
		return nil, err
	}
	row := requestOf(tx, req.UserId)
	if !isOpen(tx, row) {
		return nil, errJoinRequestNotFound
	}
	if req.Approve && closed(tx) {
		return nil, errClosedToNewMembers
	}
	if req.Approve {
		if err := admit(tx, joinMethod{pb.Admission_APPROVED, row.Link}, req.UserId); err != nil {
			return nil, err
		}
		notifyApplicant(tx, req.UserId, pb.PostNotice_JOIN_APPROVED)
		return &pb.DecideJoinRequestResponse{}, nil
	}
	conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_REQUEST_DECLINED, UserId: req.UserId})
	endRequestsOf(tx, req.UserId)
	if open, all := countRequests(tx, maxRequests); all-open < maxRequests {
		applicants.Put(tx, applicantKey(tx, req.UserId), &pb.Applicant{UserId: req.UserId, Declined: true, Until: tx.Now().Add(declinedWait).UnixMilli()})
	}
	notifyApplicant(tx, req.UserId, pb.PostNotice_JOIN_DECLINED)
	return &pb.DecideJoinRequestResponse{}, nil
}

// notifyApplicant adds the outcome of a join request to the user's activity list, which covers only tribes.
func notifyApplicant(tx *entity.Tx, userID string, outcome pb.PostNotice_Why) {
	if conversation.Of(tx).Type == pb.Conversation_TRIBE {
		conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: userID, Why: outcome})
	}
}

// endRequests deletes a batch of join requests if the conversation can no longer be joined.
func endRequests(tx *entity.Tx, req *pb.EndJoinRequestsRequest) (*pb.EndJoinRequestsResponse, error) {
	if !closed(tx) {
		return &pb.EndJoinRequestsResponse{}, nil
	}
	rows := 0
	for key, row := range applicants.Scan(tx, nil) {
		rows++
		if rows > reviewBatch {
			tx.Continue(req)
			break
		}
		applicants.Delete(tx, key)
		tellEnded(tx, row.UserId)
	}
	return &pb.EndJoinRequestsResponse{}, nil
}

// noteRequest updates the requester's own record of a join request. The data location is kept after the
// request closes, because a ban or an admin log entry may still refer to the user.
func noteRequest(tx *entity.Tx, req *pb.NoteJoinRequestRequest) (*pb.NoteJoinRequestResponse, error) {
	key := pb.OwnJoinRequestKey{Conversation: req.ConversationId}
	switch {
	case req.Until != 0:
		if err := user.Claim(tx, req.UserId); err != nil {
			return nil, err
		}
		user.AddDataLocation(tx, entity.Conversation(tx.Self().Tenant, req.ConversationId))
		ownRequests.Put(tx, key, &pb.OwnJoinRequest{Until: req.Until})
	case ownRequests.Has(tx, key):
		ownRequests.Delete(tx, key)
		tx.EmitAnonymous(&pb.JoinRequestEnded{ConversationId: req.ConversationId})
	}
	return &pb.NoteJoinRequestResponse{}, nil
}

func listOwnRequests(v *entity.View, _ *pb.OwnJoinRequestsRequest) (*pb.OwnJoinRequestsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.OwnJoinRequestsResponse{}
	for key, row := range ownRequests.Scan(v, nil) {
		if !ended(v, row.Until) {
			resp.ConversationIds = append(resp.ConversationIds, key.Conversation)
		}
	}
	return resp, nil
}
