package conversation

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf16"

	"kith/actors/entity"
	"kith/actors/pb"
)

// maxMentionsAsked bounds the mentioned people whom one Outlet asks. Further ones become "somebody".
const maxMentionsAsked = 100

// An Outlet decides which messages of a conversation the caller may send to another server: a model, a translator or a
// transcriber. There is no other place where that is decided. Whoever sends asks again after each wait, so that nothing
// leaves that was deleted or forbidden meanwhile. It asks each person only once.
type Outlet struct {
	v          *entity.View
	acquainted bool              // the caller is a member, and can see the others
	above      *pb.BoundResponse // what holds for the post of a thread; nil: it is no thread
	people     map[outletKey]*pb.AllowsShowingResponse
	mentions   int // people who were asked because of one
}

type outletKey struct {
	user       string
	acquainted bool
}

// OutletOf returns the Outlet for the caller.
func OutletOf(v *entity.View) *Outlet {
	o := &Outlet{v: v, people: map[outletKey]*pb.AllowsShowingResponse{}}
	if !IsThread(v) {
		_, here := Member(v, v.Caller().User)
		o.acquainted = here && !HidesMembers(v)
		return o
	}
	standing := Above(v, v.Caller().User)
	o.acquainted = standing.GetMember() && !standing.Page
	above, _ := entity.Ask[*pb.BoundResponse](v, &pb.BoundRequest{ConversationId: Of(v).Under, Seq: Of(v).Post})
	o.above = cmp.Or(above, &pb.BoundResponse{Yes: true}) // Without an answer, nothing leaves.
	return o
}

// MayLeave returns an error that says why a message must stay here, if it must. The caller must be able to read it.
//
// Its author must allow it, and that of its original. A message may name none. A copy must: otherwise nobody can be asked,
// and it is those who block or hide, and minors, whom copies do not name.
func (o *Outlet) MayLeave(e *entity.Event, sent *pb.MessageSent) error {
	if err := o.MayBeKept(e.Seq, sent); err != nil {
		return err
	}
	if e.By != "" && !o.ask(outletKey{e.By, o.acquainted}).GetYes() || sent.Forwarded != nil && !o.ask(o.named(sent.Forwarded.By)).GetYes() {
		return entity.Errorf(entity.Denied, "the author of this message does not let it leave the server")
	}
	return nil
}

// MayBeKept is the part of MayLeave that holds whatever people allow: a message is not to outlive its place.
func (o *Outlet) MayBeKept(seq uint64, sent *pb.MessageSent) error {
	switch {
	case o.above.GetYes() || o.above == nil && RequireLoose(o.v, seq) != nil:
		return entity.Errorf(entity.Denied, "this conversation is protected: its messages do not leave the server")
	case o.above.GetFleeting() || Fleeting(sent):
		return entity.Errorf(entity.Denied, "this message is meant to disappear, so it does not leave the server")
	}
	return nil
}

// Fleeting reports whether a message is meant to disappear: it or its original deletes itself, or it opens once.
func Fleeting(sent *pb.MessageSent) bool {
	return sent.AutoDeleteSeconds != 0 || sent.Forwarded.GetFleeting() || sent.Content.GetImage().GetOnce()
}

// Words returns the words of a content as they may leave: each mention has become a first name, or "somebody".
func (o *Outlet) Words(c *pb.Content) string {
	all := slices.DeleteFunc(slices.Clone(TextOf(c).GetEntities()), func(e *pb.TextEntity) bool { return e.Type != mention })
	if len(all) == 0 {
		return Words(c)
	}
	slices.SortStableFunc(all, func(a, b *pb.TextEntity) int { return cmp.Compare(a.Offset, b.Offset) })
	var b strings.Builder
	units, done := utf16.Encode([]rune(Words(c))), uint32(0)
	for _, m := range all {
		if m.Offset >= done {
			b.WriteString(string(utf16.Decode(units[done:m.Offset])))
			b.WriteString("@" + cmp.Or(o.mentioned(m.Value), "somebody"))
		}
		done = max(done, m.Offset+m.Length)
	}
	return b.String() + string(utf16.Decode(units[done:]))
}

// Author returns the first name of the author of a message that may leave, or "".
func (o *Outlet) Author(e *entity.Event) string {
	return o.ask(outletKey{e.By, o.acquainted}).GetFirstName()
}

// Asked returns how many people have been asked so far.
func (o *Outlet) Asked() int { return len(o.people) }

// mentioned returns the first name of somebody who allows that, or "".
func (o *Outlet) mentioned(user string) string {
	key := o.named(user)
	if _, known := o.people[key]; !known {
		if o.mentions++; o.mentions > maxMentionsAsked {
			return ""
		}
	}
	return o.ask(key).GetFirstName()
}

// named returns the key of somebody whom a message only names, and who need not be here.
func (o *Outlet) named(user string) outletKey {
	if !o.acquainted || !entity.ValidUserID(user) {
		return outletKey{user, false}
	}
	_, here := Member(o.v, user)
	return outletKey{user, here}
}

// ask returns what somebody allows the caller. Without an answer, that is nothing.
func (o *Outlet) ask(key outletKey) *pb.AllowsShowingResponse {
	said, known := o.people[key]
	if !known && entity.ValidUserID(key.user) {
		said, _ = entity.Ask[*pb.AllowsShowingResponse](o.v, &pb.AllowsShowingRequest{UserId: key.user, Acquainted: key.acquainted})
		o.people[key] = said
	}
	return said
}
