package conversation

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// AddMembers adds users with the given role, emits said as the first event that they receive, and returns
// its seq. New members can read from that event onward, or from the start if the history is visible.
// They never read what was sent before the conversation last became public.
// Returning members keep their member numbers and earlier readable ranges. Dialogs are updated
// asynchronously.
//
// No event is emitted if said is nil, or in a large conversation, where joins would flood the log.
// AddMembers then returns the latest seq. If these users make the conversation large, BecameLarge is
// emitted instead of said. Without that event, a sync would find no change, and devices would wait for events that
// only subscribers receive.
func AddMembers(tx *entity.Tx, said proto.Message, role pb.Role, users ...string) (uint64, error) {
	return addMembers(tx, said, role, pb.Admission_HOW_UNSPECIFIED, 0, users, nil)
}

// Admit is like AddMembers for ordinary members of a conversation that has admins. It records how they
// joined in their rows and in the admin log. by is the number of the member who admitted them, or 0.
// Minors whom ordinary members may not list join last, with an event of their own.
func Admit(tx *entity.Tx, said proto.Message, how pb.Admission_How, by uint32, users ...string) error {
	if !HidesMembers(tx) {
		for _, user := range users {
			Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_JOINED, UserId: user, How: how})
		}
	}
	members := int(Of(tx).Members) + len(users)
	hasEvent := !Of(tx).Large && !isTooLarge(tx, members)
	var minors []string
	if hasEvent || len(Of(tx).Bots) > 0 || slices.ContainsFunc(users, entity.IsBot) {
		minors = hiddenMinors(tx, said, members)
	}
	if hasEvent && len(minors) > 0 && len(minors) < len(users) {
		adults := slices.DeleteFunc(slices.Clone(users), func(user string) bool { return slices.Contains(minors, user) })
		if _, err := addMembers(tx, JoinEvent(adults), pb.Role_MEMBER, how, by, adults, nil); err != nil {
			return err
		}
		said = JoinEvent(minors)
		users = minors
	}
	_, err := addMembers(tx, said, pb.Role_MEMBER, how, by, users, minors)
	return err
}

// JoinEvent returns the event that announces new members.
func JoinEvent(users []string) proto.Message {
	if len(users) == 1 {
		return &pb.MemberJoined{UserId: users[0]}
	}
	return &pb.MembersJoined{UserIds: users}
}

// isTooLarge reports whether that many members make the conversation large.
func isTooLarge(v entity.Viewer, members int) bool {
	return members > largeAbove.Of(v) && !Of(v).Encrypted // Every device must receive encrypted messages.
}

// addMembers adds users. minors are those of them whom ordinary members may not list.
func addMembers(tx *entity.Tx, said proto.Message, role pb.Role, how pb.Admission_How, by uint32, users, minors []string) (uint64, error) {
	info := Info.Edit(tx)
	from := max(1, info.Begins, info.PublicFrom)
	if info.HistoryHidden {
		from = tx.Head().Seq + 1 // the seq of the join event
	}
	for _, user := range users {
		if err := activateMember(tx, info, user, role, how, from); err != nil {
			return 0, err
		}
	}
	info.LatestFrom = max(info.LatestFrom, from)
	Info.Put(tx, info)
	if err := copyBotSettings(tx, users); err != nil {
		return 0, err
	}
	seq := tx.Head().Seq
	joinEvent := uint64(0)
	switch {
	case info.Large:
	case isTooLarge(tx, int(info.Members)):
		seq = tx.EmitAnonymous(&pb.BecameLarge{}) // Emit before setting Large, so that all members receive it.
		info = Info.Edit(tx)
		info.Large = true
		Info.Put(tx, info)
	case said != nil:
		if len(minors) > 0 {
			concealMinors(tx, said)
		}
		seq = tx.Emit(said)
		joinEvent = seq
		recordJoin(tx, seq, how, users)
	}
	notifyBotsOfMembers(tx, pb.BotUpdate_MEMBERS_JOINED, joinEvent, users, minors)
	for _, user := range users {
		tx.Tell(entity.User(tx.Self().Tenant, user), &pb.DialogJoinedRequest{
			ConversationId: tx.Self().ID,
			Seq:            seq,
			UserId:         user,
			PageOf:         info.PageOf,
			Encrypted:      info.Encrypted,
		})
	}
	if info.Type == pb.Conversation_TRIBE || info.Type == pb.Conversation_GROUP && info.ParentId != 0 {
		entered, _ := entity.Defined[tribeJoinHook](tx, "tribes")
		return seq, entered(tx, users, by)
	}
	return seq, nil
}

// OnTribeJoin registers a function that runs after users join a tribe or one of its groups. An error
// rejects the join. Ordinary hooks cannot do this, because many methods add members and large
// conversations emit no join events.
func OnTribeJoin(entered func(tx *entity.Tx, users []string, by uint32) error) entity.Part {
	return entity.Define("tribes", tribeJoinHook(entered))
}

// tribeJoinHook runs after users join a tribe or one of its groups. An error rejects the join.
type tribeJoinHook func(tx *entity.Tx, users []string, by uint32) error

// ActiveMembers returns the given users who are current members and either joined voluntarily or have sent
// a message. Members added by the app's backend always count as active.
func ActiveMembers(v entity.Viewer, users []string) (they []string) {
	for _, user := range users {
		m, there := Member(v, user)
		if there && m.Added {
			marker, _ := Markers.Get(v, pb.ReadMarkerKey{Member: m.Number})
			there = marker.GetWrote() != 0
		}
		if there {
			they = append(they, user)
		}
	}
	return they
}

// AcquaintedMembers returns the given members who are acquainted with the caller, based on how each
// joined. Anyone can join an open tribe, so joining that way creates no acquaintances, even if the tribe
// is closed later. For members who joined a tribe's open group, the check is delegated to the tribe.
// A group that is or was public is treated like a tribe.
func AcquaintedMembers(v entity.Viewer, me *pb.Member, users []string) (they []string) {
	info := Of(v)
	if info.Type != pb.Conversation_TRIBE && info.ParentId == 0 && info.PublicFrom == 0 {
		return users
	}
	var unsure []string
	for _, user := range users {
		if m, _ := Member(v, user); info.JoinRule == pb.JoinRule_OPEN || me.How == pb.Admission_OPEN || m.GetHow() == pb.Admission_OPEN {
			unsure = append(unsure, user)
		} else {
			they = append(they, user)
		}
	}
	if info.ParentId == 0 || len(unsure) == 0 {
		return they
	}
	// Fail closed.
	above := entity.AskOptional[*pb.AcquaintedResponse](v, &pb.AcquaintedRequest{
		ConversationId: info.ParentId,
		UserIds:        unsure,
		ForGroup:       true,
	})
	return append(they, above.GetUserIds()...)
}

// maxIntervals limits how often a user can rejoin a conversation with hidden history. Each join adds an
// interval to the member's row.
const maxIntervals = 256

// RequireEligible returns an error if user can never join, because of a user number collision or too many
// rejoins.
func RequireEligible(tx *entity.Tx, user string) error {
	switch m, ok := Members.Get(tx, memberKey(tx, user)); {
	case ok && m.UserId != user:
		return errMemberNumberCollision.With(user)
	case len(m.GetReadable()) >= maxIntervals:
		return errTooManyRejoins.With(user)
	}
	return nil
}

// activateMember writes the rows of a new or returning member, whose readable range starts at seq from.
func activateMember(tx *entity.Tx, info *pb.Conversation, user string, role pb.Role, how pb.Admission_How, from uint64) error {
	if err := RequireEligible(tx, user); err != nil {
		return err
	}
	if entity.IsAssistant(user) && info.Encrypted {
		return ErrEncryptedChatUnsupported
	}
	if entity.IsAssistant(user) && info.Type != pb.Conversation_DIRECT && info.Type != pb.Conversation_GROUP {
		return errAssistantRequiresGroup
	}
	key, m := editOrCreateMember(tx, info, user)
	if entity.IsBot(user) {
		if err := addBot(info, key.User); err != nil {
			return err
		}
		from = tx.Head().Seq + 1 // Bots never see the history.
	}
	m.Role = role
	m.JoinedAt = tx.Now().UnixMilli()
	m.Since = tx.Head().Seq
	m.JoinedOrdinal = tx.Head().Ordinal
	m.Expelled = false
	m.How = how
	m.ChatDeleted = m.ChatDeleted && info.Type == pb.Conversation_DIRECT // Rejoining lists a deleted group again.
	m.Added = how == pb.Admission_ADDED && tx.Caller().Key() == ""
	m.AddedBy = 0
	if m.Added {
		by, _ := Member(tx, tx.Caller().User)
		m.AddedBy = by.GetNumber()
	}
	m.ThreadsFrom = 0
	if info.HistoryHidden {
		m.ThreadsFrom = from
	}
	m.Readable = openInterval(m.Readable, from)
	putMember(tx, key, m)
	CurrentMembers.Put(tx, pb.CurrentMemberKey(key), &pb.CurrentMember{From: m.Readable[len(m.Readable)-1].From})
	info.Members++
	changeRoster(info)
	return nil
}

// AddFormerMember records a user who has never joined as a former member, who can read no message.
func AddFormerMember(tx *entity.Tx, user string) error {
	if err := RequireEligible(tx, user); err != nil {
		return err
	}
	info := Info.Edit(tx)
	key, m := editOrCreateMember(tx, info, user)
	m.Readable = []*pb.Interval{{From: 1, Through: 1}} // Seq 1 creates the conversation.
	putMember(tx, key, m)
	Info.Put(tx, info)
	tx.Tell(entity.User(tx.Self().Tenant, user), &pb.DialogLeftRequest{ConversationId: tx.Self().ID, Seq: tx.Head().Seq, UserId: user}) // Erasure follows dialogs.
	return nil
}

// editOrCreateMember returns a mutable member row, and assigns a member number if the row is new.
func editOrCreateMember(tx *entity.Tx, info *pb.Conversation, user string) (pb.MemberKey, *pb.Member) {
	key := memberKey(tx, user)
	m := Members.Edit(tx, key)
	if m.Number == 0 {
		info.NextNumber = max(1, info.NextNumber)
		m.Number = info.NextNumber
		m.UserId = user
		m.Cleared = tx.Head().Seq
		info.NextNumber++
		Numbers.Put(tx, pb.MemberNumberKey{Member: m.Number}, &pb.MemberNumber{UserId: user, UserNumber: key.User})
	}
	return key, m
}

// putMember writes a member row and keeps the Admins index in sync.
func putMember(tx *entity.Tx, key pb.MemberKey, m *pb.Member) {
	if entity.IsBot(m.UserId) {
		notifyBotOfRole(tx, key, m)
	}
	Members.Put(tx, key, m)
	switch staff := m.Role >= pb.Role_ADMIN; {
	case staff == Admins.Has(tx, pb.AdminKey(key)):
	case staff:
		Admins.Put(tx, pb.AdminKey(key), &pb.Admin{})
	default:
		Admins.Delete(tx, pb.AdminKey(key))
	}
}

// openInterval appends an open-ended interval that starts at from, merging any intervals that overlap or
// adjoin it.
func openInterval(readable []*pb.Interval, from uint64) []*pb.Interval {
	for len(readable) > 0 {
		last := readable[len(readable)-1]
		if last.Through+1 < from {
			break
		}
		from = min(from, last.From)
		readable = readable[:len(readable)-1]
	}
	return append(readable, &pb.Interval{From: from})
}

// RemoveMember emits the event said and then removes user. That event is the last one the user can read,
// and is delivered to them even in a large conversation. Their dialog is updated asynchronously.
func RemoveMember(tx *entity.Tx, said proto.Message, user string) {
	key := memberKey(tx, user)
	if _, removed := said.(*pb.MemberRemoved); removed && !Bans.Has(tx, pb.BanKey(key)) {
		Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_REMOVED, UserId: user})
	} else if !removed && !HidesMembers(tx) {
		Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_LEFT, UserId: user})
	}
	minors := hiddenMinors(tx, said, int(Of(tx).Members))
	concealed := len(minors) > 0
	if concealed {
		concealMinors(tx, said)
	}
	seq := tx.EmitLast(said, key.User)
	if concealed && Of(tx).Large { // Moderators are not listed here, so each subscriber reads the event or its hole from the log.
		tx.SignalSubscribers(&pb.AccessChanged{})
	}
	recordExit(tx, seq, said)
	notifyBotsOfMembers(tx, pb.BotUpdate_MEMBER_LEFT, seq, []string{user}, minors)
	info := Info.Edit(tx)
	deactivateMember(tx, info, key, seq)
	info.Large = info.Large && int(info.Members) >= smallBelow.Of(tx)
	Info.Put(tx, info)
	if IsDeserted(info) {
		DropPhoto(tx)
		DeleteDetails(tx)
		ReviewReaders(tx)
	}
}

// MarkExpelled records that user was removed by a moderator, even if they had already left voluntarily.
func MarkExpelled(tx *entity.Tx, user string) {
	key := memberKey(tx, user)
	if m := Members.Edit(tx, key); m.Number != 0 && !m.Expelled {
		m.Expelled = true
		putMember(tx, key, m)
	}
}

// ClearMessages revokes all of a user's messages in the background. Repeated calls never rescan an event.
func ClearMessages(tx *entity.Tx, user uint64) {
	key := pb.MemberKey{User: user}
	if m := Members.Edit(tx, key); m.Number != 0 && m.Cleared < tx.Head().Seq {
		tx.Continue(&pb.ForgetMessagesRequest{Member: m.Number, From: m.Cleared + 1, Through: tx.Head().Seq})
		for _, author := range LinkedAuthors(tx, user) {
			RevokeImported(tx, author)
		}
		m.Cleared = tx.Head().Seq
		putMember(tx, key, m)
	}
}

// deactivateMember ends a membership at seq and notifies the user's entity.
func deactivateMember(tx *entity.Tx, info *pb.Conversation, key pb.MemberKey, seq uint64) {
	m := Members.Edit(tx, key)
	retainDenials(info, m)
	closeAt(m, seq)
	if card := (pb.MemberAttributesKey{Member: m.Number}); Attributes.Has(tx, card) {
		Attributes.Delete(tx, card)
	}
	putMember(tx, key, m)
	CurrentMembers.Delete(tx, pb.CurrentMemberKey(key))
	info.Members--
	removeBot(info, key.User)
	changeRoster(info)
	tx.Tell(entity.User(tx.Self().Tenant, m.UserId), &pb.DialogLeftRequest{ConversationId: tx.Self().ID, Seq: seq, UserId: m.UserId})
}

// closeAt turns m into a former member who can read up to seq.
func closeAt(m *pb.Member, seq uint64) {
	m.Role = pb.Role_ROLE_UNSPECIFIED
	m.Roles = nil
	m.Title = ""
	m.Readable[len(m.Readable)-1].Through = seq
}

// ClosePage ends one batch of memberships in a dissolved conversation, starting after the given user
// number. It returns the last user number processed and whether more members remain.
func ClosePage(tx *entity.Tx, after uint64) (last uint64, more bool) {
	info := Info.Edit(tx)
	most := MaxInvites.Of(tx)
	for key := range CurrentMembers.ScanAfter(tx, nil, pb.CurrentMemberKey{User: after}) {
		more = most == 0
		if more {
			break
		}
		most--
		deactivateMember(tx, info, pb.MemberKey(key), info.DissolvedAt)
		last = key.User
	}
	Info.Put(tx, info)
	return last, more
}

// MembersAfter returns the user IDs of up to limit current members, in user number order, starting after
// the given number. cursor is empty on the last page.
func MembersAfter(v entity.Viewer, after uint64, limit int) (users []string, cursor string) {
	last := uint64(0)
	for key := range CurrentMembers.ScanAfter(v, nil, pb.CurrentMemberKey{User: after}) {
		if len(users) == limit {
			return users, entity.Cursor(last)
		}
		m, _ := Members.Get(v, pb.MemberKey(key))
		last = key.User
		users = append(users, m.GetUserId())
	}
	return users, ""
}

// SetRole changes the role of a current member.
func SetRole(tx *entity.Tx, user string, role pb.Role) {
	key := memberKey(tx, user)
	m := Members.Edit(tx, key)
	if entity.IsBot(user) && !BotReadsMessages(tx, m) { // Earlier messages stay hidden, as the member list promised.
		m.ReadsAfter = tx.Head().Seq
	}
	m.Role = role
	putMember(tx, key, m)
}
