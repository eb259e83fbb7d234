package gatherings

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

func memberLeft(tx *entity.Tx, e *pb.MemberLeft) error {
	m, _ := conversation.Member(tx, e.UserId)
	release(tx, m, false)
	return nil
}

func memberRemoved(tx *entity.Tx, e *pb.MemberRemoved) error {
	return memberLeft(tx, &pb.MemberLeft{UserId: e.UserId})
}

func forgotten(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	if conversation.HasPosts(tx) {
		m, _ := conversation.Members.Get(tx, pb.MemberKey{User: req.User})
		release(tx, m, true)
	}
	return nil
}

// release gives back the seats of somebody who goes, and has the gatherings called off that they organise. That they were
// turned away stays, unless they are erased: otherwise they could leave and come back.
func release(tx *entity.Tx, m *pb.Member, erased bool) {
	if m == nil || conversation.Of(tx).GetType() != pb.Conversation_TRIBE {
		return
	}
	var theirs []pb.GatheringAnswerKey
	for key, row := range answers.Scan(tx, pb.GatheringAnswerByMember(m.Number)) {
		if erased || row.State != pb.Attendance_TURNED_AWAY {
			theirs = append(theirs, key)
		}
	}
	for _, key := range theirs {
		g, _ := load(tx, key.Seq)
		d := g.on(key.Date)
		if d.withdraw(tx, m.Number); d.tally(tx).Waiting > 0 {
			g.soon(tx)
		}
	}
	for key, row := range conversation.OpenGatherings.Scan(tx, nil) {
		if row.Organiser == m.Number {
			tx.Continue(&pb.AbandonGatheringRequest{Seq: key.Seq})
		}
	}
}

func abandon(tx *entity.Tx, req *pb.AbandonGatheringRequest) (*pb.AbandonGatheringResponse, error) {
	if g, ok := load(tx, req.Seq); ok && conversation.Stands(tx, req.Seq) && conversation.Of(tx).DissolvedAt == 0 {
		g.callOff(tx, g.coming(tx))
	}
	return &pb.AbandonGatheringResponse{}, nil
}

func revoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	return expired(tx, &pb.MessagesExpired{From: gone.Seq, Through: gone.Seq})
}

func expired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	if conversation.Of(tx).GetType() != pb.Conversation_TRIBE {
		return nil
	}
	for key := range conversation.Gatherings.ScanRange(tx, pb.GatheringKey{Seq: gone.From}, pb.GatheringKey{Seq: gone.Through + 1}) {
		conversation.OpenGatherings.DeleteRange(tx, pb.OpenGatheringKey(key), pb.OpenGatheringKey{Seq: gone.Through + 1})
		addresses.DeleteRange(tx, pb.GatheringAddressKey{Seq: key.Seq}, pb.GatheringAddressKey{Seq: gone.Through + 1})
		tx.Continue(&pb.DropGatheringsRequest{From: key.Seq, Through: gone.Through})
		break
	}
	return nil
}

// dropPage deletes the next answers for the first gathering of a range, and tells those who would have come. With the last one it deletes the gathering.
func dropPage(tx *entity.Tx, req *pb.DropGatheringsRequest) (*pb.DropGatheringsResponse, error) {
	var g gathering
	for key, row := range conversation.Gatherings.ScanRange(tx, pb.GatheringKey{Seq: req.From}, pb.GatheringKey{Seq: req.Through + 1}) {
		g = gathering{row, key.Seq}
		break
	}
	if g.Gathering == nil {
		return &pb.DropGatheringsResponse{}, nil
	}
	var keys []pb.GatheringAnswerKey
	for key, ticket := range tickets.Scan(tx, pb.GatheringTicketBySeq(g.seq)) {
		if keys = append(keys, g.on(key.Date).answerKey(ticket.Member)); len(keys) == atOnce {
			break
		}
	}
	for _, key := range keys {
		d, id := g.on(key.Date), conversation.Name(tx, key.Member)
		if !d.isOver(tx) && mayCome(d.answerOf(tx, key.Member).GetState()) && id != "" && id != tx.Caller().User {
			d.notify(tx, id, pb.PostNotice_CALLED_OFF) // Also if it was called off before: they may not have been told yet.
		}
		d.withdraw(tx, key.Member)
	}
	if len(keys) < atOnce {
		conversation.Gatherings.Delete(tx, pb.GatheringKey{Seq: g.seq})
		tallies.DeleteAll(tx, pb.GatheringTallyBySeq(g.seq))
		tx.CancelTold(g.timer(), &pb.TickGatheringRequest{})
	}
	tx.Continue(req)
	return &pb.DropGatheringsResponse{}, nil
}

// check counts all answers again.
func check(v *entity.View, report func(sentence string)) {
	counted, unmatched := map[pb.GatheringTallyKey]*pb.GatheringTally{}, 0
	for range tickets.Scan(v, nil) {
		unmatched++
	}
	for key, row := range answers.Scan(v, nil) {
		d := date{of: gathering{seq: key.Seq}, number: key.Date}
		if ticket, _ := tickets.Get(v, d.ticketKey(row.State, row.Ticket)); ticket.GetMember() != key.Member || !tallies.Has(v, d.tallyKey()) {
			report(fmt.Sprintf("an answer for gathering %d has no ticket, or is not counted", key.Seq))
		}
		if unmatched--; counted[d.tallyKey()] == nil {
			counted[d.tallyKey()] = &pb.GatheringTally{}
		}
		count(counted[d.tallyKey()], row, 1)
	}
	if unmatched != 0 {
		report("the gatherings have not as many tickets as answers")
	}
	for key, t := range tallies.Scan(v, nil) {
		want := &pb.GatheringTally{LastTicket: t.LastTicket}
		proto.Merge(want, counted[key])
		if g, ok := load(v, key.Seq); !ok || int(key.Date) > len(g.Dates) || !proto.Equal(t, want) {
			report(fmt.Sprintf("the counts of gathering %d on date %d are not those of its answers", key.Seq, key.Date))
		}
	}
}
