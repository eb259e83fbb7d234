package discovery

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// listingOf returns the listing of this conversation, or nil if it is not discoverable.
func listingOf(v entity.Viewer) *listing {
	info := conversation.Of(v)
	l := &listing{name: info.GetName(), members: info.GetMembers()}
	switch {
	case info.GetMembers() == 0 || info.DissolvedAt != 0 || info.Frozen || conversation.IsDelisted(info):
		return nil
	case info.Type == pb.Conversation_CHANNEL && (info.JoinRule == pb.JoinRule_OPEN || conversation.IsPublic(v)):
		l.kind = pb.DiscoveryItem_CHANNEL
		l.text = info.Announcement
		l.handle = info.Username
	case conversation.IsPublic(v):
		l.kind = pb.DiscoveryItem_GROUP
		l.text = info.Announcement
		l.handle = info.Username
	case info.Type == pb.Conversation_TRIBE && isListed(info.Visibility):
		t, _ := conversation.Tribes.Get(v)
		l.kind = pb.DiscoveryItem_TRIBE
		l.text = t.GetDescription()
		l.tags = t.GetTags()
		l.area = t.GetHome()
	default:
		return nil
	}
	for key := range conversation.Admins.Scan(v, nil) {
		if m, _ := conversation.Members.Get(v, pb.MemberKey(key)); m.GetRole() == pb.Role_OWNER {
			l.holder = m.UserId
			return l
		}
	}
	return nil
}

func isListed(visibility pb.Conversation_Visibility) bool {
	return visibility == pb.Conversation_LISTED || visibility == pb.Conversation_PUBLIC
}

func keys(v *entity.View, req *pb.DirectoryKeysRequest) (*pb.DirectoryKeys, error) {
	return listingAt(v, req.Seq).keys(v), nil
}

func listingAt(v entity.Viewer, seq uint64) *listing {
	if seq != 0 {
		return meetupListing(v, seq)
	}
	return listingOf(v)
}

func show(v *entity.View, req *pb.ShowDiscoveredRequest) (*pb.DiscoveryItem, error) {
	l := listingAt(v, req.Seq)
	if l == nil || conversation.Bans.Has(v, pb.BanKey{User: v.Caller().Number}) || !l.has(req.Filter) || !l.isDiscoverable(v) {
		return nil, errListingNotFound
	}
	if v.Caller().IsAnonymous() && !conversation.HasPublicPage(v) {
		return nil, errListingNotFound
	}
	if req.Seq != 0 {
		return showMeetup(v, req.Seq, l)
	}
	found := l.shown()
	found.ConversationId = v.Self().ID
	found.Members = l.members
	found.JoinRule = conversation.Of(v).JoinRule
	_, found.Joined = conversation.Member(v, v.Caller().User)
	found.Cover = conversation.CoverFor(v)
	found.Photo = conversation.Of(v).Photo
	return found, nil
}

// isDiscoverable reports whether the listing may appear in results. It may not if its holder or host is a
// minor or suspended.
func (l *listing) isDiscoverable(v *entity.View) bool {
	owners := []*pb.PersonStatusRequest{{UserId: l.holder}}
	if l.host != "" {
		owners = append(owners, &pb.PersonStatusRequest{UserId: l.host})
	}
	return !slices.ContainsFunc(entity.AskAll[*pb.PersonStatusResponse](v, owners), func(a entity.Answer[*pb.PersonStatusResponse]) bool {
		return a.Err != nil || a.Reply.Minor || a.Reply.Suspended
	})
}

func review(tx *entity.Tx, req *pb.ReviewListingsRequest) (*pb.ReviewListingsResponse, error) {
	seqs := slices.DeleteFunc(meetupsAfter(tx, req.After, reviewBatch), func(seq uint64) bool { return req.Through != 0 && seq > req.Through })
	for _, seq := range seqs {
		indexMeetup(tx, seq)
	}
	switch {
	case len(seqs) < reviewBatch:
	case req.Through == 0: // The timer replaces any earlier full scan.
		tx.TellAtAnonymous(nil, tx.Now().Add(reviewPause), &pb.ReviewListingsRequest{After: seqs[len(seqs)-1]})
	default:
		tx.Continue(&pb.ReviewListingsRequest{After: seqs[len(seqs)-1], Through: req.Through})
	}
	return &pb.ReviewListingsResponse{}, reindexNow(tx, req)
}

// beforeCreateTribe defers indexing to the next Step, because a tribe's settings are not yet stored when
// its first event is emitted.
func beforeCreateTribe(tx *entity.Tx, req *pb.CreateTribeRequest) error {
	if isListed(req.Visibility) {
		tx.Continue(&pb.ReviewListingsRequest{})
	}
	return nil
}

func beforeSetDelisted(tx *entity.Tx, _ *pb.SetDelistedRequest) error {
	tx.Continue(&pb.ReviewListingsRequest{})
	return nil
}

// reindexNow updates the listing immediately. Use it for events that are emitted after the rows change.
func reindexNow[E proto.Message](tx *entity.Tx, _ E) error {
	if conversation.IsManaged(conversation.Of(tx)) {
		publishListing(tx, &pb.DirectoryRef{ConversationId: tx.Self().ID}, listingOf(tx))
	}
	return nil
}

// reindexLater updates the listing in the next Step. Use it for hooks that run before the rows change.
func reindexLater[M proto.Message](tx *entity.Tx, _ M) error {
	if indexed.Has(tx, pb.DirectoryListingKey{}) {
		tx.Continue(&pb.ReviewListingsRequest{})
	}
	return nil
}

// beforeMemberChange reindexes the conversation if its rank is stale. It runs before the member count
// changes, so the rank lags by one member, but most joins cost only one read.
func beforeMemberChange[M proto.Message](tx *entity.Tx, _ M) error {
	if row, ok := indexed.Get(tx, pb.DirectoryListingKey{}); ok && row.Rank != rankOf(conversation.Of(tx).GetMembers()) {
		tx.Continue(&pb.ReviewListingsRequest{})
	}
	return nil
}

// beforeMemberExit is like beforeMemberChange, but also reindexes when the last member leaves.
func beforeMemberExit[M proto.Message](tx *entity.Tx, req M) error {
	if conversation.Of(tx).GetMembers() == 1 {
		return reindexLater(tx, req)
	}
	return beforeMemberChange(tx, req)
}
