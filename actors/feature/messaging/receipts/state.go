package receipts

import (
	"cmp"
	"iter"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// summary reads only a few rows, because it is called for every dialog of a user.
func summary(v *entity.View, req *pb.DialogSummaryRequest) (*pb.DialogSummaryResponse, error) {
	m, err := conversation.RequireReader(v)
	if err != nil {
		return nil, err
	}
	resp := &pb.DialogSummaryResponse{At: lastAt(v, m), Changed: req.Until != 0 && changed(v, m, req.Since, req.Until)}
	resp.Deleted = isDeleted(v, m)
	if present := m.Role != pb.Role_ROLE_UNSPECIFIED; present && req.Count {
		resp.Unread, resp.Mentions = conversation.CallerUnread(v, m, conversation.ReadPosition(v, m))
		resp.CustomType = conversation.CustomType(v)
	}
	return resp, nil
}

// isDeleted reports whether m deleted the chat and has received no message since.
func isDeleted(v *entity.View, m *pb.Member) bool {
	if !m.ChatDeleted || lastAt(v, m) != 0 {
		return false
	}
	return m.Role == pb.Role_ROLE_UNSPECIFIED || m.HiddenOrdinal == v.Head().Ordinal // Newer messages may have expired.
}

// lastAt returns the time of the last message that m may read, or 0. Restricted posts count only for their
// author, because checking their audience would require querying other entities.
func lastAt(v *entity.View, m *pb.Member) int64 {
	head := v.Head()
	scope := conversation.UnclearedScope(m)
	if conversation.HasPosts(v) {
		scope.Hidden = func(seq uint64) bool {
			if !conversation.IsRestrictedPost(v, seq) {
				return false
			}
			post := v.Event(seq)
			return post == nil || post.By != m.UserId
		}
	}
	switch {
	case head.Message == 0:
		return 0
	case !scope.Allows(head.Message):
	case head.Message == head.Seq:
		return head.At
	default:
		if message := v.Event(head.Message); message != nil {
			return v.EventTime(message).UnixMilli()
		}
	}
	if message := lastMessage(v, scope); message != nil {
		return v.EventTime(message).UnixMilli()
	}
	return 0
}

// changed reports whether anything visible to m changed in revisions (since, until]: the log, m's marker,
// m's hidden messages or the peer's marker.
func changed(v *entity.View, m *pb.Member, since, until uint64) bool {
	if revision := marker(v, m.Number).GetRevision(); revision > since && revision <= until {
		return true
	}
	if hidden, ok := conversation.HiddenBetween(v, m, since, until); len(hidden) > 0 || !ok {
		return true
	}
	if other := conversation.Peer(v, m); other != nil && m.Role != pb.Role_ROLE_UNSPECIFIED && isMarkerVisible(v, other, m) {
		if revision := marker(v, other.Number).GetRevision(); revision > since && revision <= until {
			return true
		}
	}
	_, revision := v.LastCommitted(lastOf(v, m), until)
	return revision > since
}

// lastOf returns the last seq that the member may ever see.
func lastOf(v *entity.View, m *pb.Member) uint64 {
	return entity.ReadScope{Intervals: m.Readable}.Last(v.Head().Seq)
}

func state(v *entity.View, req *pb.StateRequest) (*pb.StateResponse, error) {
	m, err := conversation.RequireReader(v)
	if err != nil {
		return nil, err
	}
	now := &pb.DialogState{Head: lastOf(v, m), Deleted: isDeleted(v, m)}
	if !conversation.HasPerReaderVisibility(v) {
		if last := previewMessage(v, conversation.DeliveredScope(v, m)); last != nil {
			now.Last = last.Wire()
		}
	}
	if m.Role != pb.Role_ROLE_UNSPECIFIED {
		read := conversation.ReadPosition(v, m)
		now.Unread, now.Mentions = conversation.CallerUnread(v, m, read)
		now.Read = read.Seq
		now.Delivered = delivered(v, m, read)
		showPeer(v, m, now)
		now.RequestMessagesLeft, now.RequestPending = conversation.RequestMessagesLeft(v, m)
		if wait := conversation.SlowModeWait(v, m); wait > 0 {
			now.SlowModeUntil = v.Now().Add(wait).UnixMilli()
		}
	}
	resp := &pb.StateResponse{State: now}
	if author := now.Last.GetBy(); req.CheckAuthor && author != "" && conversation.Of(v).Type != pb.Conversation_DIRECT {
		entity.Together(v, // Both may ask the group's tribe.
			func() { resp.Info = info(v, m) },
			func() { resp.AuthorAcquainted = conversation.AcquaintedIn(v, v.Self().ID, author) },
		)
	} else {
		resp.Info = info(v, m)
	}
	if req.Until != 0 {
		resp.At = lastAt(v, m)
		missed(v, m, req, resp)
	}
	return resp, nil
}

// info returns nil for former members, who must not see later changes to the conversation.
func info(v *entity.View, m *pb.Member) *pb.DialogInfo {
	if m.Role == pb.Role_ROLE_UNSPECIFIED {
		return nil
	}
	is := conversation.Of(v)
	info := &pb.DialogInfo{
		Type: is.Type, Name: is.Name, Photo: is.Photo, PageOf: is.PageOf, Members: conversation.VisibleMemberCount(is, m), Large: is.Large,
		Role: m.Role, Permissions: is.Permissions.CloneVT(), Signatures: is.Signatures, Comments: is.Comments,
		Username: is.Username, Encrypted: is.Encrypted,
		Protected:     conversation.ProtectionApplies(v, m, v.Head().Seq+1),
		ProtectedByMe: is.Type == pb.Conversation_DIRECT && slices.Contains(is.ProtectedBy, m.Number),
		Discreet:      conversation.Discreet(v, m), ParentId: is.ParentId, CustomRights: conversation.CustomRights(v, m),
		SlowModeSeconds: uint32(conversation.SlowModeInterval(v, m).Seconds()),
	}
	if conversation.IsManaged(is) {
		info.Details = conversation.Details(v)
	}
	if len(is.Bots) > 0 && !conversation.HidesMembers(v) {
		info.Bots = uint32(len(is.Bots))
	}
	return info
}

// showPeer adds the peer's read and delivery positions in a direct conversation, if m may see them. The
// positions stay frozen while the peer's side is closed.
func showPeer(v *entity.View, m *pb.Member, now *pb.DialogState) {
	if other := conversation.Peer(v, m); other != nil && isMarkerVisible(v, other, m) {
		read := conversation.VisibleReadPosition(v, other)
		now.PeerRead = read.Seq
		now.PeerDelivered = delivered(v, other, read)
	}
}

// lastTries limits how many messages latestMessages reads.
const lastTries = 100

// lastMessage returns the last message that a reader may see, or nil.
func lastMessage(v *entity.View, scope entity.ReadScope) *entity.Event {
	for e := range latestMessages(v, scope) {
		if visible := v.Visible(e, scope); visible != nil {
			return visible
		}
	}
	return nil
}

// previewMessage is like lastMessage, but skips an app's commands and revoked messages. If it finds only revoked ones, it
// returns the last of them, so that the chat does not look new.
func previewMessage(v *entity.View, scope entity.ReadScope) (revoked *entity.Event) {
	for e := range latestMessages(v, scope) {
		switch sent, _ := e.Body.(*pb.MessageSent); {
		case sent.GetContent().GetCustom().GetQuiet():
		case !sent.GetRevoked():
			if visible := v.Visible(e, scope); visible != nil {
				return visible
			}
		case revoked == nil:
			revoked = v.Visible(e, scope)
		}
	}
	return revoked
}

// latestMessages yields the messages in a scope's intervals, newest first.
func latestMessages(v *entity.View, scope entity.ReadScope) iter.Seq[*entity.Event] {
	return func(yield func(*entity.Event) bool) {
		tries := lastTries
		more := true
		for _, in := range slices.Backward(scope.Intervals) {
			v.MessagesBefore(cmp.Or(in.Through, v.Head().Seq)+1, func(e *entity.Event) bool {
				tries--
				more = (e.Seq < in.From || yield(e)) && tries > 0
				return more && e.Seq > in.From
			})
			if !more {
				return
			}
		}
	}
}
