package meetups

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// maxTribesPerBlock limits the tribes that are notified of a block. It is twice the default number of
// tribes per user. RSVPs in any further tribes are kept.
const maxTribesPerBlock = 200

func onMemberLeft(tx *entity.Tx, e *pb.MemberLeft) error {
	m, _ := conversation.Member(tx, e.UserId)
	release(tx, m, false)
	return nil
}

func onMemberRemoved(tx *entity.Tx, e *pb.MemberRemoved) error {
	return onMemberLeft(tx, &pb.MemberLeft{UserId: e.UserId})
}

func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	if conversation.HasPosts(tx) {
		m, _ := conversation.Members.Get(tx, pb.MemberKey{User: req.User})
		release(tx, m, true)
	}
	return nil
}

// release deletes a departing member's RSVPs and cancels the meetups they organize. Removals by an
// organizer are kept unless the user is erased, so that rejoining does not undo them.
func release(tx *entity.Tx, m *pb.Member, erased bool) {
	if m == nil || conversation.Of(tx).GetType() != pb.Conversation_TRIBE {
		return
	}
	for _, d := range answeredBy(tx, m.Number, erased) {
		d.releaseSeat(tx, m.Number)
	}
	for key, row := range conversation.OpenMeetups.Scan(tx, nil) {
		if row.Organiser == m.Number {
			tx.Continue(&pb.AbandonMeetupRequest{Seq: key.Seq})
		}
	}
}

// releaseSeat deletes a member's RSVP, and schedules a later Step to fill the seat from the waitlist.
func (d date) releaseSeat(tx *entity.Tx, member uint32) {
	d.withdraw(tx, member)
	if d.tally(tx).Waiting > 0 {
		d.of.scheduleTick(tx)
	}
}

// onPostChanged deletes the RSVPs of users who are no longer in a meetup's audience.
func onPostChanged(tx *entity.Tx, e *pb.PostChanged) error {
	if g, ok := load(tx, e.Seq); ok && conversation.IsRestrictedPost(tx, e.Seq) {
		g.removeNonReaders(tx)
	}
	return nil
}

// onPersonBlocked tells the user's tribes to delete the two users' RSVPs for each other's meetups. The
// block hides those meetups, so the seats would otherwise stay reserved.
func onPersonBlocked(tx *entity.Tx, who *pb.PersonBlocked) error {
	left := maxTribesPerBlock
	for key := range user.Tribes.Scan(tx, nil) {
		left--
		if left < 0 {
			break
		}
		tx.Tell(entity.Conversation(tx.Self().Tenant, key.Conversation), &pb.ApplyMeetupBlockRequest{User: tx.Person(who.UserId).Number})
	}
	return nil
}

func applyBlock(tx *entity.Tx, req *pb.ApplyMeetupBlockRequest) (*pb.ApplyMeetupBlockResponse, error) {
	me, _ := conversation.Member(tx, tx.Caller().User)
	other, _ := conversation.Members.Get(tx, pb.MemberKey{User: req.User})
	if me == nil || other == nil {
		return &pb.ApplyMeetupBlockResponse{}, nil
	}
	var mine, theirs []date
	entity.Together(tx, func() { mine = lostDates(tx, me, other) }, func() { theirs = lostDates(tx, other, me) })
	for _, d := range mine {
		d.releaseSeat(tx, me.Number)
	}
	for _, d := range theirs {
		d.releaseSeat(tx, other.Number)
	}
	return &pb.ApplyMeetupBlockResponse{}, nil
}

// lostDates returns the organizer's dates for which guest has an RSVP, but which guest may no longer attend.
func lostDates(tx *entity.Tx, guest, organizer *pb.Member) (lost []date) {
	reader := conversation.NewReader(tx, tx.Person(guest.UserId))
	dates := answeredBy(tx, guest.Number, false)
	barred := entity.Each(tx, dates, func(d date) bool {
		post := tx.Event(d.of.seq)
		return d.of.Organiser == organizer.Number && post != nil && !(reader.CanRead(post) && d.of.mayAttend(tx, reader))
	})
	for i, d := range dates {
		if barred[i] {
			lost = append(lost, d)
		}
	}
	return lost
}

// answeredBy returns the dates for which a member has an RSVP. If includeRemoved is true, it includes dates
// from which the organizer removed them.
func answeredBy(tx *entity.Tx, member uint32, includeRemoved bool) (dates []date) {
	for key, row := range answers.Scan(tx, pb.MeetupAnswerByMember(member)) {
		if g, _ := load(tx, key.Seq); includeRemoved || row.State != pb.Attendance_REMOVED_BY_ORGANISER {
			dates = append(dates, g.on(key.Date))
		}
	}
	return dates
}

func abandon(tx *entity.Tx, req *pb.AbandonMeetupRequest) (*pb.AbandonMeetupResponse, error) {
	if g, ok := load(tx, req.Seq); ok && conversation.MessageExists(tx, req.Seq) && conversation.Of(tx).DissolvedAt == 0 {
		g.cancelDates(tx, g.upcoming(tx))
	}
	return &pb.AbandonMeetupResponse{}, nil
}

func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	return onMessagesExpired(tx, &pb.MessagesExpired{From: gone.Seq, Through: gone.Seq})
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	if conversation.Of(tx).GetType() != pb.Conversation_TRIBE {
		return nil
	}
	for key := range conversation.Meetups.ScanRange(tx, pb.MeetupKey{Seq: gone.From}, pb.MeetupKey{Seq: gone.Through + 1}) {
		conversation.OpenMeetups.DeleteRange(tx, pb.OpenMeetupKey(key), pb.OpenMeetupKey{Seq: gone.Through + 1})
		addresses.DeleteRange(tx, pb.MeetupAddressKey{Seq: key.Seq}, pb.MeetupAddressKey{Seq: gone.Through + 1})
		tx.Continue(&pb.DropMeetupsRequest{From: key.Seq, Through: gone.Through})
		break
	}
	return nil
}

// dropPage deletes a batch of RSVPs for the first deleted meetup in the range, and notifies the attendees.
// It deletes the meetup's row after the last batch.
func dropPage(tx *entity.Tx, req *pb.DropMeetupsRequest) (*pb.DropMeetupsResponse, error) {
	var g meetup
	for key, row := range conversation.Meetups.ScanRange(tx, pb.MeetupKey{Seq: req.From}, pb.MeetupKey{Seq: req.Through + 1}) {
		g = meetup{row, key.Seq}
		break
	}
	if g.Meetup == nil {
		return &pb.DropMeetupsResponse{}, nil
	}
	var keys []pb.MeetupAnswerKey
	for key, ticket := range tickets.Scan(tx, pb.MeetupTicketBySeq(g.seq)) {
		keys = append(keys, g.on(key.Date).answerKey(ticket.Member))
		if len(keys) == attendeeBatch {
			break
		}
	}
	for _, key := range keys {
		d := g.on(key.Date)
		id := conversation.Name(tx, key.Member)
		if !d.isOver(tx) && mayCome(d.answerOf(tx, key.Member).GetState()) && id != "" && (key.Member != g.Organiser || id != tx.Caller().User) {
			// Using date 1 merges all dates into one notice. Canceled dates are included, because their
			// notices may not have been sent yet.
			conversation.Notify(tx, &pb.NotifyOfPostRequest{
				UserId:   id,
				Seq:      g.seq,
				Date:     1,
				Why:      pb.PostNotice_CANCELLED,
				StartsAt: d.StartsAt,
			})
		}
		d.withdraw(tx, key.Member)
	}
	if len(keys) < attendeeBatch {
		conversation.Meetups.Delete(tx, pb.MeetupKey{Seq: g.seq})
		tallies.DeleteAll(tx, pb.MeetupTallyBySeq(g.seq))
		tx.CancelTimer(g.timer(), &pb.TickMeetupRequest{})
	}
	tx.Continue(req)
	return &pb.DropMeetupsResponse{}, nil
}

// check verifies that the tickets and tallies match the RSVPs.
func check(v *entity.View, report func(sentence string)) {
	counted := map[pb.MeetupTallyKey]*pb.MeetupTally{}
	unmatched := tickets.Count(v, nil)
	for key, row := range answers.Scan(v, nil) {
		d := date{of: meetup{seq: key.Seq}, number: key.Date}
		if ticket, _ := tickets.Get(v, d.ticketKey(row.State, row.Ticket)); ticket.GetMember() != key.Member || !tallies.Has(v, d.tallyKey()) {
			report(fmt.Sprintf("an RSVP for meetup %d has no ticket or tally", key.Seq))
		}
		unmatched--
		if counted[d.tallyKey()] == nil {
			counted[d.tallyKey()] = &pb.MeetupTally{}
		}
		count(counted[d.tallyKey()], row, 1)
	}
	if unmatched != 0 {
		report("the number of meetup tickets does not match the number of RSVPs")
	}
	for key, t := range tallies.Scan(v, nil) {
		want := &pb.MeetupTally{LastTicket: t.LastTicket}
		proto.Merge(want, counted[key])
		if g, ok := load(v, key.Seq); !ok || int(key.Date) > len(g.Dates) || !proto.Equal(t, want) {
			report(fmt.Sprintf("the tally of meetup %d, date %d does not match its RSVPs", key.Seq, key.Date))
		}
	}
}
