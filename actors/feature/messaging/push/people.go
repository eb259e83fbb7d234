package push

import (
	"cmp"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Each kind of person notice has one notification, which names the most recent person. Its PushNotice
// tracks the seqs of those notices in the same way as the seqs of a chat's messages.

func personTextOf(kind pb.PersonNotice_Kind) alertText {
	return map[pb.PersonNotice_Kind]alertText{
		pb.PersonNotice_FRIEND_REQUEST:  {tag: "p:friend-request", phrase: "Sent you a friend request"},
		pb.PersonNotice_FRIEND_ACCEPTED: {tag: "p:friend-accepted", phrase: "Accepted your friend request"},
		pb.PersonNotice_NEW_FRIEND:      {tag: "p:new-friend", phrase: "Added you as a friend"},
		pb.PersonNotice_FOLLOW_REQUEST:  {tag: "p:follow-request", phrase: "Asked to follow you"},
		pb.PersonNotice_NEW_FOLLOWER:    {tag: "p:new-follower", phrase: "Started following you"},
		pb.PersonNotice_CONTACT_JOINED:  {tag: "p:contact-joined", phrase: "Your contact has joined"},
	}[kind]
}

func isPersonNotice(n *pb.PushNotice) bool { return n.Person != pb.PersonNotice_KIND_UNSPECIFIED }

// onPersonNoticesChanged queues a notification for a new notice, and retracts those for notices that
// were read or deleted.
func onPersonNoticesChanged(tx *entity.Tx, changed *pb.PersonNoticesChanged) error {
	if changed.Added == pb.PersonNotice_KIND_UNSPECIFIED {
		recompose(tx, func(n *pb.PushNotice) bool {
			return isPersonNotice(n) && !n.Held && (n.PendingSince != 0 || !shownPersonNotice(tx, n).GetUnread())
		})
		return nil
	}
	change(tx, devices(tx), func(d device) bool {
		row := latestPersonNotice(tx, changed.Added, 0, tx.Head().Seq)
		if row == nil || !allowsPerson(tx, row.Kind) {
			return false
		}
		n := d.with(&pb.PushNotice{Person: row.Kind}, row.Seq-1, row.Seq)
		n.Chosen = row.Seq
		d.markPending(tx, n, inForeground(tx))
		return true
	})
	return nil
}

func allowsPerson(v entity.Viewer, kind pb.PersonNotice_Kind) bool {
	s, _ := user.PushSettings.Get(v)
	return !silenced(v, 0) && !slices.Contains(s.GetMutedPeople(), kind) && len(user.Requirements(v)) == 0
}

// latestPersonNotice returns the newest notice of a kind whose seq is in (after, through], or nil.
func latestPersonNotice(v entity.Viewer, kind pb.PersonNotice_Kind, after, through uint64) (latest *pb.PersonNotice) {
	for _, row := range user.PersonNotices.Scan(v, pb.PersonNoticeByKind(uint32(kind))) {
		if row.Seq > max(after, latest.GetSeq()) && row.Seq <= through {
			latest = row
		}
	}
	return latest
}

// shownPersonNotice returns the notice that the device may be showing for n, or nil if it was deleted.
func shownPersonNotice(v entity.Viewer, n *pb.PushNotice) *pb.PersonNotice {
	seq := n.Shown
	if n.Tried {
		seq = cmp.Or(n.Chosen, seq)
	}
	return latestPersonNotice(v, n.Person, seq-1, seq)
}

// decidePerson implements decide for person notices. As with invitations, Web Push gets no retraction
// when a notice ends: the app closes the notification.
func decidePerson(v entity.Viewer, d device, n *pb.PushNotice) task {
	if row := latestPersonNotice(v, n.Person, n.After, n.Through); row.GetUnread() && allowsPerson(v, n.Person) {
		return task{show: &pb.PushPeekResponse_Message{Seq: row.Seq, By: row.UserId, Phrase: personTextOf(n.Person).phrase}}
	}
	switch {
	case n.Shown == 0 && !n.Tried:
	case exceedsPreview(n, previewOf(v, nil)):
		return task{retract: true, phrase: newMessage}
	case !shownPersonNotice(v, n).GetUnread():
		return task{retract: d.token.Provider != pb.PushAddress_WEB_PUSH}
	}
	return task{}
}
