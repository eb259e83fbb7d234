package encounters

import (
	"encoding/binary"
	"fmt"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
	"kith/geo/meeting"
)

// These are no settings, because a tenant must not weaken the promise.
const (
	// week is how long two people are not told of each other again, in parts.
	week = uint32(7 * day / meeting.PartLength)
	// mostDays is on how many days of a week people can meet and still be told, unless they are friends. More
	// often, they live or work together, or one follows the other.
	mostDays = 3
	// People are told between leastDelay and mostDelay after the part and both reports, so the moment says nothing of either.
	leastDelay, mostDelay = time.Hour, 6 * time.Hour
)

var meetings = entity.TableBy[pb.MeetingKey]()

func met(tx *entity.Tx, req *pb.MetRequest) (*pb.MetResponse, error) {
	key, part := pb.MeetingKey{Part: req.Part}, meeting.Part(req.Part)
	if meetings.Has(tx, key) {
		return &pb.MetResponse{}, nil
	}
	me := tx.Caller().User
	row := &pb.Meeting{At: part.Begins().UnixMilli(), UserId: min(me, req.UserId), OtherId: max(me, req.UserId)} // Not who has reported last.
	yes, friends := agreed(tx, row)
	if !yes {
		return &pb.MetResponse{}, nil
	}
	if days, told := thatWeek(tx, req.Part); !told && (friends || days <= mostDays) {
		row.Told, row.RevealAt = true, revealTime(tx, part).UnixMilli()
		tx.TellAt(key.AppendTo(nil), time.UnixMilli(row.RevealAt), &pb.RevealRequest{Part: req.Part})
	}
	meetings.Put(tx, key, row)
	tellBoth(tx, row, func(entity.Caller) entity.Message {
		return &pb.LeadToMeetingRequest{ConversationId: tx.Self().ID, Part: req.Part}
	})
	return &pb.MetResponse{}, nil
}

// agreed reports whether both want an encounter with each other. Somebody who cannot be asked does not.
func agreed(tx *entity.Tx, row *pb.Meeting) (yes, friends bool) {
	said := entity.AskAll[*pb.WillingResponse](tx, []*pb.WillingRequest{{UserId: row.UserId, OtherId: row.OtherId}, {UserId: row.OtherId, OtherId: row.UserId}})
	a, b := said[0].Reply, said[1].Reply
	return a.GetYes() && b.GetYes(), a.GetFriends() && b.GetFriends()
}

// thatWeek returns on how many days the two have met in the week up to a part, including it, and whether they were told of a
// meeting less than a week before or after it. Reports come in any order.
func thatWeek(tx *entity.Tx, part uint32) (days int, told bool) {
	const partsPerDay = week / 7
	ago := map[uint32]bool{0: true}
	for key, row := range meetings.ScanRange(tx, pb.MeetingKey{Part: part - week + 1}, pb.MeetingKey{Part: part + week}) {
		if told = told || row.Told; key.Part < part {
			ago[(part-key.Part)/partsPerDay] = true
		}
	}
	return len(ago), told
}

// revealTime uses the store's secret, so that nobody can compute from it when the other phone has reported.
func revealTime(tx *entity.Tx, part meeting.Part) time.Time {
	chance := binary.BigEndian.Uint64(tx.Seal("encounter", fmt.Sprint(tx.Self().ID, part)))
	delay := leastDelay + time.Duration(chance%uint64(mostDelay-leastDelay))
	return tx.Now().Add(max(0, part.Ends().Sub(tx.Now())) + delay)
}

// reveal may run early. A time that is further away than any can be was set by a clock that was ahead.
func reveal(tx *entity.Tx, req *pb.RevealRequest) (*pb.RevealResponse, error) {
	key := pb.MeetingKey{Part: req.Part}
	row := meetings.Edit(tx, key)
	switch left := time.UnixMilli(row.RevealAt).Sub(tx.Now()); {
	case row.RevealAt == 0:
		return &pb.RevealResponse{}, nil
	case left > 2*meeting.PartLength+mostDelay:
		meetings.Delete(tx, key)
		return &pb.RevealResponse{}, nil
	case left > 0:
		tx.TellAt(key.AppendTo(nil), time.UnixMilli(row.RevealAt), req)
		return &pb.RevealResponse{}, nil
	}
	row.RevealAt = 0
	if row.Told, _ = agreed(tx, row); row.Told {
		tellBoth(tx, row, func(other entity.Caller) entity.Message {
			return &pb.LearnEncounterRequest{UserId: other.User, Part: req.Part}
		})
	}
	meetings.Put(tx, key, row)
	return &pb.RevealResponse{}, nil
}

func unmeet(tx *entity.Tx, _ *pb.UnmeetRequest) (*pb.UnmeetResponse, error) {
	dropMeetings(tx)
	return &pb.UnmeetResponse{}, nil
}

func forgotten(tx *entity.Tx, _ *pb.ForgetPersonRequest) error {
	dropMeetings(tx)
	return nil
}

// dropMeetings also has both people drop what they have learned. That comes after Learn, since it has the same sender.
func dropMeetings(tx *entity.Tx) {
	var last *pb.Meeting
	for key, row := range meetings.Scan(tx, nil) {
		last = row
		meetings.Delete(tx, key)
		tx.CancelTold(key.AppendTo(nil), &pb.RevealRequest{})
	}
	if last != nil {
		tellBoth(tx, last, func(other entity.Caller) entity.Message {
			return &pb.UnlearnEncounterRequest{User: other.Number, ConversationId: tx.Self().ID}
		})
	}
}

// tellBoth tells each of the two something about the other.
func tellBoth(tx *entity.Tx, row *pb.Meeting, about func(other entity.Caller) entity.Message) {
	one, other := user.PersonOf(tx, row.UserId), user.PersonOf(tx, row.OtherId)
	tx.Tell(one.Ref(), about(other))
	tx.Tell(other.Ref(), about(one))
}
