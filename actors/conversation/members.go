package conversation

import (
	"kith/actors/entity"
	"kith/actors/mutant"
	"kith/actors/pb"
)

// AddMembers adds members with a role, and then emits said, which is the first event that they
// receive. It returns the seq of that event. New members may read from there on, or from the
// beginning if the conversation shows its history to them. Members who return keep their
// numbers, and what they could read before. Their dialogs are updated by tells.
//
// If the conversation is large, or if said is nil, no event is emitted: otherwise a hundred
// thousand joins would fill the log. Enter then returns the seq of the last event, which is
// BecameLarge if these members have made it so.
func AddMembers(tx *entity.Tx, said entity.Message, role pb.Role, users ...string) (uint64, error) {
	return addMembers(tx, said, role, pb.Admission_HOW_UNSPECIFIED, 0, users)
}

// Admit is AddMembers for ordinary members of a conversation with admins. Their rows and the admin log say how they have come.
// by is the member number of whoever has let them in; 0: nobody.
func Admit(tx *entity.Tx, said entity.Message, how pb.Admission_How, by uint32, users ...string) error {
	if !HidesMembers(tx) {
		for _, user := range users {
			Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_JOINED, UserId: user, How: how})
		}
	}
	_, err := addMembers(tx, said, pb.Role_MEMBER, how, by, users)
	return err
}

func addMembers(tx *entity.Tx, said entity.Message, role pb.Role, how pb.Admission_How, by uint32, users []string) (uint64, error) {
	info := Info.Edit(tx)
	from := max(1, info.Begins)
	if info.HistoryHidden {
		from = tx.Head().Seq + 1 // The seq of said.
	}
	for _, user := range users {
		if err := activateMember(tx, info, user, role, how, from); err != nil {
			return 0, err
		}
	}
	info.LatestFrom = max(info.LatestFrom, from)
	Info.Put(tx, info)
	seq := tx.Head().Seq
	switch {
	case info.Large:
	case int(info.Members) > largeAbove.Of(tx):
		seq = tx.EmitAnonymous(&pb.BecameLarge{}) // While it is still small, so that all members get it.
		info = Info.Edit(tx)
		info.Large = true
		Info.Put(tx, info)
	case said != nil:
		seq = tx.Emit(said)
	}
	for _, user := range users {
		tx.Tell(entity.User(tx.Self().Tenant, user), &pb.DialogJoinedRequest{ConversationId: tx.Self().ID, Seq: seq, UserId: user, PageOf: info.PageOf})
	}
	if info.Type == pb.Conversation_TRIBE || info.Type == pb.Conversation_GROUP && info.ParentId != 0 {
		entered, _ := entity.Defined[tribeJoinHook](tx, "tribes")
		return seq, entered(tx, users, by)
	}
	return seq, nil
}

// OnTribeJoin declares what runs after people have entered a tribe or one of its groups. It can refuse them. A hook
// would not do: there are many ways to join, and large conversations have no events for joins.
func OnTribeJoin(entered func(tx *entity.Tx, users []string, by uint32) error) entity.Part {
	return entity.Define("tribes", tribeJoinHook(entered))
}

// tribeJoinHook runs after users join a tribe or one of its groups. An error rejects the join.
type tribeJoinHook func(tx *entity.Tx, users []string, by uint32) error

// ActiveMembers returns those of some users who are members, and have shown that they want to be: they have
// joined by themselves, or have written something. An app brings together whom it likes.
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

// AcquaintedMembers returns those of some members whom the caller knows by the way in which both have come. Anybody can find an open
// tribe and walk in, so that introduces nobody, also after it was closed. For whoever has walked into one of its groups, the tribe decides.
func AcquaintedMembers(v entity.Viewer, me *pb.Member, users []string) (they []string) {
	info := Of(v)
	if info.Type != pb.Conversation_TRIBE && info.ParentId == 0 {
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
	above, _ := entity.Ask[*pb.AcquaintedResponse](v, &pb.AcquaintedRequest{ConversationId: info.ParentId, UserIds: unsure, ForGroup: true}) // Without an answer, nobody is.
	return append(they, above.GetUserIds()...)
}

// maxIntervals is how often somebody can rejoin a conversation that hides its history from
// new members. Their row has an interval for each time.
const maxIntervals = 256

// RequireEligible returns an error if a user can never be a member, whoever invites them.
func RequireEligible(tx *entity.Tx, user string) error {
	switch m, ok := Members.Get(tx, memberKey(tx, user)); {
	case ok && m.UserId != user:
		return entity.Errorf(entity.Conflict, "%s cannot be in this conversation, because their number belongs to another member", user)
	case len(m.GetReadable()) >= maxIntervals:
		return entity.Errorf(entity.TooLarge, "%s has joined and left this conversation too often", user)
	}
	return nil
}

// activateMember writes the rows of a new or returning member, who may read from a seq on.
func activateMember(tx *entity.Tx, info *pb.Conversation, user string, role pb.Role, how pb.Admission_How, from uint64) error {
	if err := RequireEligible(tx, user); err != nil {
		return err
	}
	if entity.IsAssistant(user) && info.Type != pb.Conversation_DIRECT && info.Type != pb.Conversation_GROUP {
		return entity.Errorf(entity.Invalid, "an assistant can only be added to a group")
	}
	key, m := editOrCreateMember(tx, info, user)
	m.Role, m.JoinedAt, m.Since = role, tx.Now().UnixMilli(), tx.Head().Seq
	m.JoinedOrdinal, m.Expelled, m.How = tx.Head().Ordinal, false, how
	m.Added = how == pb.Admission_ADDED && tx.Caller().Key() == ""
	if m.AddedBy = 0; m.Added {
		by, _ := Member(tx, tx.Caller().User)
		m.AddedBy = by.GetNumber()
	}
	m.Readable = openInterval(m.Readable, from)
	putMember(tx, key, m)
	CurrentMembers.Put(tx, pb.CurrentMemberKey(key), &pb.CurrentMember{From: m.Readable[len(m.Readable)-1].From})
	info.Members++
	return nil
}

// editOrCreateMember returns the row of a member for changes. A new one gets a number.
func editOrCreateMember(tx *entity.Tx, info *pb.Conversation, user string) (pb.MemberKey, *pb.Member) {
	key := memberKey(tx, user)
	m := Members.Edit(tx, key)
	if m.Number == 0 {
		info.NextNumber = max(1, info.NextNumber)
		m.Number, m.UserId, m.Cleared = info.NextNumber, user, tx.Head().Seq
		info.NextNumber++
		Numbers.Put(tx, pb.MemberNumberKey{Member: m.Number}, &pb.MemberNumber{UserId: user, UserNumber: key.User})
	}
	return key, m
}

// putMember writes the row of a member, and updates the table of admins.
func putMember(tx *entity.Tx, key pb.MemberKey, m *pb.Member) {
	Members.Put(tx, key, m)
	switch staff := m.Role >= pb.Role_ADMIN; {
	case staff == Admins.Has(tx, pb.StaffKey(key)):
	case staff:
		Admins.Put(tx, pb.StaffKey(key), &pb.Staff{})
	default:
		Admins.Delete(tx, pb.StaffKey(key))
	}
}

// openInterval adds [from, …) to what a member may read. Intervals stay sorted and do not touch.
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

// RemoveMember emits said and then removes a member. It is the last event that they receive and may
// read, also in a large conversation. Their dialogs are updated by a tell.
func RemoveMember(tx *entity.Tx, said entity.Message, user string) {
	key := memberKey(tx, user)
	if _, removed := said.(*pb.MemberRemoved); removed && !Bans.Has(tx, pb.BanKey(key)) {
		Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_REMOVED, UserId: user})
	} else if !removed && !HidesMembers(tx) {
		Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_LEFT, UserId: user})
	}
	seq := tx.EmitLast(said, key.User)
	info := Info.Edit(tx)
	deactivateMember(tx, info, key, seq)
	info.Large = info.Large && int(info.Members) >= smallBelow.Of(tx)
	Info.Put(tx, info)
}

// MarkExpelled notes that somebody is not a member any more against their will, also if they had left just in time.
func MarkExpelled(tx *entity.Tx, user string) {
	key := memberKey(tx, user)
	if m := Members.Edit(tx, key); m.Number != 0 && !m.Expelled {
		m.Expelled = true
		putMember(tx, key, m)
	}
}

// ClearMessages has all messages of somebody revoked. However often that is asked for, each event is looked at only once.
func ClearMessages(tx *entity.Tx, user uint64) {
	key := pb.MemberKey{User: user}
	if m := Members.Edit(tx, key); m.Number != 0 && m.Cleared < tx.Head().Seq {
		tx.Continue(&pb.ForgetMessagesRequest{Member: m.Number, From: m.Cleared + 1, Through: tx.Head().Seq})
		m.Cleared = tx.Head().Seq
		putMember(tx, key, m)
	}
}

// deactivateMember updates the rows of a member who has left with the event at seq.
func deactivateMember(tx *entity.Tx, info *pb.Conversation, key pb.MemberKey, seq uint64) {
	m := Members.Edit(tx, key)
	if retainDenials(info, m); tx.Mutant(mutant.RestrictionLost) {
		m.Restriction = nil
	}
	closeAt(m, seq)
	if card := (pb.MemberAttributesKey{Member: m.Number}); Attributes.Has(tx, card) {
		Attributes.Delete(tx, card)
	}
	putMember(tx, key, m)
	CurrentMembers.Delete(tx, pb.CurrentMemberKey(key))
	info.Members--
	tx.Tell(entity.User(tx.Self().Tenant, m.UserId), &pb.DialogLeftRequest{ConversationId: tx.Self().ID, Seq: seq, UserId: m.UserId})
}

// closeAt changes a member's row to that of a former member.
func closeAt(m *pb.Member, seq uint64) {
	m.Role, m.Roles, m.Title = pb.Role_ROLE_UNSPECIFIED, nil, ""
	m.Readable[len(m.Readable)-1].Through = seq
}

// Dissolve emits said and ends the conversation: from then on nobody receives events,
// writes or joins. ClosePage then updates the rows of the members, page by page.
func Dissolve(tx *entity.Tx, said entity.Message) {
	ClearAdminLog(tx)
	seq := tx.EmitLast(said, entity.Everybody)
	info := Info.Edit(tx)
	info.DissolvedAt = seq
	Info.Put(tx, info)
}

// ClosePage updates the rows of the next members of a dissolved conversation, and their
// dialogs. It starts after a user number, and returns the last one and whether there are
// more.
func ClosePage(tx *entity.Tx, after uint64) (last uint64, more bool) {
	info := Info.Edit(tx)
	most := MaxInvites.Of(tx)
	for key := range CurrentMembers.ScanAfter(tx, nil, pb.CurrentMemberKey{User: after}) {
		if more = most == 0; more {
			break
		}
		most--
		deactivateMember(tx, info, pb.MemberKey(key), info.DissolvedAt)
		last = key.User
	}
	Info.Put(tx, info)
	return last, more
}

// MembersAfter returns the user ids of current members in the order of their user numbers, after
// one of them, and the cursor of the next page; empty: there is none.
func MembersAfter(v entity.Viewer, after uint64, limit int) (users []string, cursor string) {
	last := uint64(0)
	for key := range CurrentMembers.ScanAfter(v, nil, pb.CurrentMemberKey{User: after}) {
		if len(users) == limit {
			return users, entity.Cursor(last)
		}
		m, _ := Members.Get(v, pb.MemberKey(key))
		last, users = key.User, append(users, m.GetUserId())
	}
	return users, ""
}

// SetRole changes the role of a current member.
func SetRole(tx *entity.Tx, user string, role pb.Role) {
	key := memberKey(tx, user)
	m := Members.Edit(tx, key)
	m.Role = role
	putMember(tx, key, m)
}
