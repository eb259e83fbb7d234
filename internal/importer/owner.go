package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kith.example/internal/chatexport"
)

// reasonNoParticipant is the Chat.Error of a private chat that is skipped, because none of its members is mapped.
const reasonNoParticipant = "no_mapped_participant"

// assignOwner sets the owner of the current chat, which is a group. The owner can read all of it, so a private chat
// goes to a member who was always there. If there is none, assignOwner skips the chat.
func (t *tally) assignOwner(r chatexport.Record, format string) {
	group := r.Group
	owner := t.opts.Owner
	isGuessed := format == chatexport.Telegram || format == chatexport.WhatsApp // Their exports name no owner.
	isOutsider := owner != "" && !slices.Contains(group.MemberIds, owner)
	switch {
	case !r.Readers.IsPrivate:
	case t.authors != nil && isGuessed && owner == "" && len(t.opts.Users) == 0: // The first dry run lists the authors to map.
		t.report(Warning, "", reasonNoParticipant, whyNoOwner(r.Readers))
	case len(group.MemberIds) == 0:
		t.Chats[len(t.Chats)-1].Error = reasonNoParticipant
		t.report(Skipped, "", reasonNoParticipant, whyNoOwner(r.Readers))
		return
	case slices.Contains(r.Readers.Late, owner):
		owner = group.OwnerId
		t.report(Warning, "", "owner_joined_later", fmt.Sprintf("An owner reads the whole chat, but %s joined later, so %s owns it.", t.opts.Owner, owner))
	case isOutsider || owner == "":
		owner = cmp.Or(group.OwnerId, group.MemberIds[0])
		if isOutsider && (isGuessed || group.OwnerId == "") {
			const format = "%s is not a mapped member of this private chat, so %s owns it. If they were one, map their name with --user, " +
				"or have the owner add them."
			t.report(Warning, "", "owner_not_a_member", fmt.Sprintf(format, t.opts.Owner, owner))
		}
	}
	if isGuessed {
		group.OwnerId = cmp.Or(owner, group.OwnerId)
	}
	group.OwnerId = cmp.Or(group.OwnerId, owner)
}

// whyNoOwner returns the detail for reasonNoParticipant.
func whyNoOwner(readers chatexport.Readers) string {
	if len(readers.Late) > 0 {
		const format = "An owner reads the whole chat, but the mapped members joined later: %s. Use --user to map someone who was always there."
		return fmt.Sprintf(format, strings.Join(readers.Late, ", "))
	}
	return "The chat is private, and no member who stayed until its end is mapped to a user. Map one with --user."
}
