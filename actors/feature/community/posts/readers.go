package posts

import (
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// change does not require membership, so that authors who are restricted or have left can still narrow a
// post's audience. An author who has left can only narrow it and close comments, which limits the events that they can
// cause.
func change(tx *entity.Tx, req *pb.ChangePostRequest) (*pb.ChangePostResponse, error) {
	post, _, err := conversation.Post(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	me, _ := conversation.Member(tx, tx.Caller().User)
	key := pb.PostSettingsKey{Seq: req.Seq}
	wrote := post.By == tx.Caller().User
	old := conversation.PostSettings.Edit(tx, key)
	row := conversation.PostSettings.Edit(tx, key)
	if !wrote && (req.Readers != nil || !conversation.Can(tx, me, pb.Right_DELETE_MESSAGES)) {
		return nil, errPostChangeDenied
	}
	if req.Readers != nil {
		if err := conversation.SetReaders(tx, row, req.Readers); err != nil {
			return nil, err
		}
		if related := conversation.RelatedPost(tx, post); related != nil {
			conversation.FitAudience(tx, row, post.By, related)
		}
	}
	if req.CommentsClosed != nil {
		if err := closeComments(tx, me, post, row, *req.CommentsClosed); err != nil {
			return nil, err
		}
	}
	if proto.Equal(old, row) {
		return &pb.ChangePostResponse{}, nil
	}
	if widens(old, row) {
		if err := mayWiden(tx, me, req.Seq, old.Answered && old.Kind != row.Kind); err != nil {
			return nil, err
		}
		row.Widened++
	}
	conversation.UpdatePostSettings(tx, req.Seq, row)
	tx.Emit(&pb.PostChanged{Seq: req.Seq})
	if req.Readers != nil {
		fitAlbumsAfter(tx, req.Seq, req.Seq)
	}
	return &pb.ChangePostResponse{}, nil
}

// closeComments turns comments on or off in row. The caller must be the post's author or a moderator.
func closeComments(tx *entity.Tx, me *pb.Member, post *entity.Event, row *pb.PostSettings, closed bool) error {
	switch moderates := conversation.Can(tx, me, pb.Right_DELETE_MESSAGES); {
	case moderates && post.By != tx.Caller().User && (closed != row.ByModerator || closed != row.CommentsClosed):
		row.ByModerator = closed
		conversation.Audit(tx, &pb.AdminLogEntry{
			What:   pb.AdminLogEntry_SETTING_CHANGED,
			UserId: post.By,
			Seq:    post.Seq,
			Name:   "comments_closed",
			To:     strconv.FormatBool(closed),
		})
	case closed || !row.CommentsClosed:
	case row.ByModerator && !moderates:
		return errCommentsLockedByModerator
	case !conversation.Can(tx, me, pb.Right_COMMENT):
		return errCannotReopenComments
	default:
		row.ByModerator = false
	}
	row.CommentsClosed = closed
	return nil
}

// widens reports whether changing the settings from old to row could give the post a new reader.
func widens(old, row *pb.PostSettings) bool {
	switch {
	case row.Kind == pb.Readers_ONLY_ME || old.Kind == pb.Readers_PUBLIC:
		return false
	case old.Kind == pb.Readers_KIND_UNSPECIFIED:
		return row.Kind == pb.Readers_PUBLIC
	}
	return old.Kind != row.Kind || slices.ContainsFunc(row.Chosen, func(number uint32) bool { return !slices.Contains(old.Chosen, number) })
}

// mayWiden returns an error if a post's audience cannot be widened, usually because other users
// contributed to it. exposes is true if the post has votes or RSVPs and its kind of audience changes.
// Votes and RSVPs do not prevent adding chosen readers.
func mayWiden(tx *entity.Tx, me *pb.Member, seq uint64, exposes bool) error {
	if !conversation.Can(tx, me, pb.Right_SEND) {
		return errCannotWidenAudience
	}
	if tx.Caller().Limited {
		return trust.ErrAccountLimited
	}
	if exposes {
		return errPostHasResponses
	}
	for _, entry := range conversation.AlbumEntries.Scan(tx, pb.AlbumEntryBySeq(seq)) {
		if entry.By != me.Number {
			return errAlbumHasContributions
		}
	}
	// The count needs no access to the comments.
	thread, err := entity.Ask[*pb.ThreadSummaryResponse](tx, &pb.ThreadSummaryRequest{ConversationId: tx.Self().ID, Seq: seq, Access: &pb.PostAccessResponse{}})
	if thread.GetTotal() > 0 {
		return errPostHasComments
	}
	return err
}

func audience(v *entity.View, _ *pb.PostAudienceRequest) (*pb.PostAudienceResponse, error) {
	me, err := conversation.RequireSender(v)
	if err != nil {
		return nil, err
	}
	if !conversation.HasPosts(v) {
		return nil, errPostsNotSupported
	}
	own, err := entity.Ask[*pb.AuthorAudienceResponse](v, &pb.AuthorAudienceRequest{})
	if err != nil {
		return nil, err
	}
	info := conversation.Of(v)
	resp := &pb.PostAudienceResponse{}
	offer := func(kind pb.Readers_Kind, people uint32) {
		onWeb := kind == pb.Readers_PUBLIC && conversation.HasPublicPage(v)
		resp.Audiences = append(resp.Audiences, &pb.AudienceItem{Kind: kind, AtMost: min(people, info.Members-1), OnWeb: onWeb})
	}
	if own.Public && conversation.OpenToStrangers(info) {
		offer(pb.Readers_PUBLIC, info.Members)
	}
	offer(pb.Readers_MEMBERS, info.Members)
	if info.Type == pb.Conversation_TRIBE {
		page, err := entity.Ask[*pb.FollowingResponse](v, &pb.FollowingRequest{Owner: me.UserId})
		if err != nil {
			return nil, err
		}
		offer(pb.Readers_FOLLOWERS, page.Followers)
	}
	offer(pb.Readers_FRIENDS, own.Friends)
	offer(pb.Readers_CHOSEN, conversation.MaxChosenReaders)
	offer(pb.Readers_ONLY_ME, 0)
	return resp, nil
}

// authorAudience runs on the author's user entity.
func authorAudience(v *entity.View, _ *pb.AuthorAudienceRequest) (*pb.AuthorAudienceResponse, error) {
	return &pb.AuthorAudienceResponse{Public: !user.IsMinor(v), Friends: uint32(user.Friends.Count(v, nil))}, nil
}

// following reports whether a user follows the author. It runs on the author's page.
func following(v *entity.View, req *pb.FollowingRequest) (*pb.FollowingResponse, error) {
	_, yes := conversation.Member(v, req.UserId)
	return &pb.FollowingResponse{Yes: yes, Followers: max(1, conversation.Of(v).GetMembers()) - 1}, nil
}

// mayRead is the author's part of conversation.AskAuthor. It runs on the author's user entity.
func mayRead(v *entity.View, req *pb.MayReadPostRequest) (*pb.MayReadPostResponse, error) {
	if !user.MayRead(v, v.Person(req.Reader), req.Kind) {
		return &pb.MayReadPostResponse{}, nil
	}
	since := user.ReadableSince(v, req.Kind)
	if req.Reader == "" { // Anonymous readers have no blocks to check.
		return &pb.MayReadPostResponse{Yes: req.Kind == pb.Readers_PUBLIC && !user.IsSuspended(v), Since: since}, nil
	}
	unmoderated := req.Kind == pb.Readers_CHOSEN || req.Kind == pb.Readers_FOLLOWERS // Only friends may reach a minor this way.
	return &pb.MayReadPostResponse{Yes: true, Since: since, AdultsOnly: unmoderated && !user.IsFriend(v, v.Person(req.Reader))}, nil
}

// access returns a user's permissions in a post's thread. It runs on the thread's parent. A page's owner reads all
// comments, like a moderator. Otherwise a commenter could block the owner, who could then neither see nor delete what
// all followers read.
func access(v *entity.View, req *pb.PostAccessRequest) (*pb.PostAccessResponse, error) {
	if conversation.SupportsChatThreads(v) {
		return conversation.ChatThreadAccess(v, req.UserId, req.Seq), nil
	}
	reader := conversation.NewReader(v, v.Person(req.UserId))
	post := v.Event(req.Seq)
	me := reader.Member()
	if post == nil || !reader.CanOpen(post) {
		return &pb.PostAccessResponse{}, nil
	}
	row, _ := conversation.PostSettings.Get(v, pb.PostSettingsKey{Seq: req.Seq})
	resp := readAccess(v, reader, post, row)
	all := conversation.RightsOf(v, me)
	if !resp.Reads {
		return resp, nil
	}
	if me != nil && !all.Has(pb.Right_COMMENT) {
		resp.CommentError = entity.Public(conversation.RequireRight(v, me, pb.Right_COMMENT)).Proto()
	} else if resp.Moderates && !resp.Restricted && !reader.CanSeeUser(post.By) {
		// Moderators bypass blocks only to moderate. For a restricted post, CanRead has checked the blocks.
		resp.CommentError = errCannotComment.Proto()
	}
	rights := all & conversation.NewRights(pb.Right_SEND_IMAGES, pb.Right_SEND_LINKS, pb.Right_REACT, pb.Right_DELETE_MESSAGES)
	if me != nil && post.By == req.UserId && conversation.MessageExists(v, req.Seq) {
		rights |= conversation.NewRights(pb.Right_DELETE_MESSAGES)
	}
	if conversation.RequireCommenter(resp) == nil {
		rights |= conversation.NewRights(pb.Right_SEND)
	}
	resp.Rights = rights.List()
	return resp, nil
}

// readAccess returns the part of access that decides which comments reader sees. reader must be allowed to
// read the post. row holds the post's settings, and may be nil.
func readAccess(v *entity.View, reader *conversation.Reader, post *entity.Event, row *pb.PostSettings) *pb.PostAccessResponse {
	me := reader.Member()
	info := conversation.Of(v)
	// An author who has left can still read their post, but can read its comments only if it is public.
	if me == nil && (row.GetKind() != pb.Readers_PUBLIC || !reader.CanVisit()) {
		return &pb.PostAccessResponse{}
	}
	resp := &pb.PostAccessResponse{
		Reads: true, Member: me != nil, Number: me.GetNumber(), Moderates: conversation.Can(v, me, pb.Right_DELETE_MESSAGES),
		Author: post.By, Members: info.Members, Closed: row.GetCommentsClosed(), Page: info.Type == pb.Conversation_PAGE,
		Widened: row.GetWidened(), Restricted: row.GetKind() > pb.Readers_MEMBERS,
	}
	if post.Body.(*pb.MessageSent).Revoked {
		resp.Closed = true
	}
	if resp.Moderates && resp.Restricted { // Making a minor a moderator must not expose them to strangers.
		status := entity.AskOptional[*pb.PersonStatusResponse](v, &pb.PersonStatusRequest{UserId: me.UserId, Towards: post.By})
		resp.Moderates = status != nil && !status.Minor
	}
	return resp
}
