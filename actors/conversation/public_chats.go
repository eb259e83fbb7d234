package conversation

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A group or channel with a username is public. A visitor is a signed-in user who reads it without being a
// member. Visitors read through queries only and receive no events, because each message needs a check of
// its author, as a tribe's public posts do.

// PublicChats controls whether groups and channels can be public.
var PublicChats = policy.NewBool("public_chats", true, policy.Setting[bool]{
	Profiles: map[string]bool{"easemob": false, "embedded": false},
	About: "lets owners give a group or channel a username, so that any signed-in user can find it and read it without joining. " +
		"The easemob profile disables it because its clients would not warn authors."})

// IsPublic reports whether the conversation is a public group or channel.
func IsPublic(v entity.Viewer) bool {
	return Of(v).GetUsername() != "" && PublicChats.Of(v) && !IsDelisted(Of(v))
}

// IsDelisted reports whether a sanction keeps non-members from finding and reading the conversation,
// whatever its settings are.
func IsDelisted(info *pb.Conversation) bool { return len(info.GetDelistedBy()) > 0 }

// IsVisitor reports whether the caller may read this public chat without being a current member.
func IsVisitor(v entity.Viewer) bool {
	c := v.Caller()
	return IsPublic(v) && !c.IsAnonymous() && !entity.IsBot(c.User) && !isCurrent(lookupMember(v, c)) && !Bans.Has(v, pb.BanKey{User: c.Number})
}

// RequireReaderOrVisitor is like RequireReader, but also accepts a visitor, whose member number is 0 unless
// they are a former member. Read messages through the returned scope: View.ReadScope covers only the
// caller's membership. The scope is empty on error.
//
// A query must opt in by calling it, so sync, search, export and assistants still require membership. A chat is
// public only from the seq at which it got its username, because its members wrote in private. Hiding that history
// only from non-members would not help, because anyone can join.
func RequireReaderOrVisitor(v *entity.View) (*pb.Member, entity.ReadScope, error) {
	me, err := RequireReader(v)
	switch {
	case IsVisitor(v):
		if me == nil {
			me = &pb.Member{}
		}
		return me, visitorScope(v, me), nil
	case err != nil:
		return nil, entity.ReadScope{}, err
	}
	return me, v.ReadScope(v.Caller()), nil
}

// visitorScope returns the messages from m's earlier memberships, plus the public messages.
func visitorScope(v *entity.View, m *pb.Member) entity.ReadScope {
	own := membershipScope(v, m)
	reader := NewReader(v, v.Caller())
	from := Of(v).PublicFrom
	return entity.ReadScope{
		Intervals:  openInterval(slices.Clone(own.Intervals), from),
		HiddenAsks: true,
		Hidden: func(seq uint64) bool {
			if own.Covers(seq) || seq <= m.HiddenThrough {
				return own.Hidden(seq)
			}
			return !reader.isPublicMessage(v.Event(seq))
		},
	}
}

// isPublicMessage reports whether e, which may be nil, is a message that the reader may see as a visitor.
// It excludes the messages of minors and erased users, messages hidden by a block, and assistants' answers,
// which can quote any of these.
func (r *Reader) isPublicMessage(e *entity.Event) bool {
	switch {
	case !isMessage(e) || entity.IsAssistant(e.By):
		return false
	case !e.HasAuthor():
		return true
	}
	return e.By != "" && r.authorAllows(e.By, pb.Readers_PUBLIC, e.At)
}
