package encounters

import (
	"encoding/binary"
	"fmt"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/geo/meeting"
)

// Of two users who meet, the one whose ID sorts first stores the meetings and decides when to reveal them.
// Their direct conversation cannot do this: an entity that sends a tell keeps a row forever, which would
// be a permanent record of the meeting.

// These are constants rather than policy keys, so that a tenant cannot weaken the privacy guarantees.
const (
	// week is the minimum time between two encounters of the same pair, in six-hour periods.
	week = uint32(7 * day / meeting.PartLength)
	// maxDays is the most days per week on which non-friends can meet and still get an encounter. Users
	// who meet more often probably live or work together, or one is following the other.
	maxDays = 3
	// An encounter is revealed after a random delay in this range, measured from the end of the period or
	// the second report. The delay hides when the meeting and the reports happened.
	minDelay, maxDelay = time.Hour, 6 * time.Hour
)

// cleanupBatch is the number of users whose meetings one Step deletes. Each user can have up to 120 rows.
const cleanupBatch = 5

var (
	meetings = entity.TableBy[pb.MeetingKey]()
	links    = entity.TableBy[pb.MeetingLinkKey]()
)

// met records a meeting without any visible effect, so that the user cannot tell that another phone has
// reported it.
func met(tx *entity.Tx, req *pb.MetRequest) (*pb.MetResponse, error) {
	other := tx.Person(req.OtherId)
	part := meeting.Part(req.Part)
	key := pb.MeetingKey{User: other.Number, Part: req.Part}
	if meetings.Has(tx, key) || wasRetracted(tx, req.Part, req.Word) || !bothConsent(tx, other) {
		return &pb.MetResponse{}, nil
	}
	row := &pb.Meeting{At: part.Start().UnixMilli()}
	if days, told := weekStats(tx, key); !told && (days <= maxDays || user.IsFriend(tx, other)) {
		row.Told = true
		row.RevealAt = revealTime(tx, key).UnixMilli()
		tx.TellAt(key.AppendTo(nil), time.UnixMilli(row.RevealAt), &pb.RevealRequest{Part: req.Part, OtherId: other.User})
	}
	meetings.Put(tx, key, row)
	putLink(tx, other.Number, part)
	tx.Tell(other.Ref(), &pb.LinkMeetingRequest{User: tx.Self().ID, Part: req.Part, Word: req.Word})
	return &pb.MetResponse{}, nil
}

// bothConsent reports whether both users allow an encounter with each other. It returns false if the query
// fails. Encounters share the rule SEE_NEARBY, because users expect an exclusion to apply to both features.
func bothConsent(tx *entity.Tx, other entity.Caller) bool {
	if !wants(&tx.View, other) {
		return false
	}
	return entity.AskOptional[*pb.MayMeetResponse](tx, &pb.MayMeetRequest{UserId: other.User, OtherId: user.Accounts.Edit(tx).UserId}).GetYes()
}

// weekStats returns the number of days on which the pair met in the week up to and including the given
// meeting. told reports whether a meeting within a week of it was selected to be revealed. Later meetings
// count because reports arrive out of order.
func weekStats(tx *entity.Tx, of pb.MeetingKey) (days int, told bool) {
	const partsPerDay = week / 7
	ago := map[uint32]bool{0: true}
	for key, row := range meetings.ScanRange(tx, pb.MeetingKey{User: of.User, Part: of.Part - week + 1}, pb.MeetingKey{User: of.User, Part: of.Part + week}) {
		told = told || row.Told
		if key.Part < of.Part {
			ago[(of.Part-key.Part)/partsPerDay] = true
		}
	}
	return len(ago), told
}

// revealTime derives the delay from a keyed hash, so that users cannot work out when the other phone
// reported. The hash includes the current time, so that opting out and reporting again gives a different
// delay.
func revealTime(tx *entity.Tx, key pb.MeetingKey) time.Time {
	chance := binary.BigEndian.Uint64(tx.KeyedHash("encounter", fmt.Sprint(tx.Self().ID, key.User, key.Part, tx.Now().UnixMilli())))
	delay := minDelay + time.Duration(chance%uint64(maxDelay-minDelay))
	return tx.Now().Add(max(0, meeting.Part(key.Part).End().Sub(tx.Now())) + delay)
}

// reveal shows the encounter to both users, or reschedules itself if the timer fired early. It deletes a
// meeting whose reveal time is impossibly far ahead, which indicates a wrong clock.
func reveal(tx *entity.Tx, req *pb.RevealRequest) (*pb.RevealResponse, error) {
	other := tx.Person(req.OtherId)
	key := pb.MeetingKey{User: other.Number, Part: req.Part}
	row := meetings.Edit(tx, key)
	switch left := time.UnixMilli(row.RevealAt).Sub(tx.Now()); {
	case row.RevealAt == 0:
	case left > 2*meeting.PartLength+maxDelay:
		meetings.Delete(tx, key)
	case left > 0:
		tx.TellAt(key.AppendTo(nil), time.UnixMilli(row.RevealAt), req)
	default:
		row.RevealAt = 0
		row.Told = bothConsent(tx, other)
		if row.Told {
			recordEncounter(tx, other, req.Part)
			tx.Tell(other.Ref(), &pb.AddEncounterRequest{UserId: user.Accounts.Edit(tx).UserId, Part: req.Part})
		}
		meetings.Put(tx, key, row)
	}
	return &pb.RevealResponse{}, nil
}

func linkMeeting(tx *entity.Tx, req *pb.LinkMeetingRequest) (*pb.LinkMeetingResponse, error) {
	putLink(tx, req.User, meeting.Part(req.Part))
	if !user.Consented(tx, purpose) || user.IsMinor(tx) || wasRetracted(tx, req.Part, req.Word) { // The user's status changed after the MayMeet query.
		deleteOnBothSides(tx, req.User)
	}
	return &pb.LinkMeetingResponse{}, nil
}

func linkKey(tx *entity.Tx, other uint64) pb.MeetingLinkKey {
	return pb.MeetingLinkKey{Entity: pb.Entity{Tenant: uint32(tx.Self().Tenant), Kind: pb.Kind_USER, Number: other}}
}

func putLink(tx *entity.Tx, other uint64, part meeting.Part) {
	key := linkKey(tx, other)
	links.Put(tx, key, &pb.MeetingLink{At: max(links.Edit(tx, key).At, part.End().UnixMilli())})
}

func deleteMeetings(tx *entity.Tx, req *pb.DeleteMeetingsRequest) (*pb.DeleteMeetingsResponse, error) {
	deleteOnBothSides(tx, req.User)
	return &pb.DeleteMeetingsResponse{}, nil
}

// deleteOnBothSides deletes the meetings with other, and tells other to do the same. That user sends
// DeleteMeetings back, which arrives after any Add still in flight. The exchange stops when a side has no
// link left.
func deleteOnBothSides(tx *entity.Tx, other uint64) {
	if dropAll(tx, other) {
		tx.Tell(entity.Ref{Tenant: tx.Self().Tenant, Kind: pb.Kind_USER, ID: other}, &pb.DeleteMeetingsRequest{User: tx.Self().ID})
	}
}

func beforeForgetRelation(tx *entity.Tx, req *pb.ForgetRelationRequest) error {
	dropAll(tx, req.User)
	return nil
}

// dropAll deletes the encounter, meetings and link for other, and reports whether the link existed.
func dropAll(tx *entity.Tx, other uint64) bool {
	drop(tx, other)
	for key, row := range meetings.Scan(tx, pb.MeetingByUser(other)) {
		meetings.Delete(tx, key)
		if row.RevealAt != 0 {
			tx.CancelTimer(key.AppendTo(nil), &pb.RevealRequest{})
		}
	}
	if !links.Has(tx, linkKey(tx, other)) {
		return false
	}
	links.Delete(tx, linkKey(tx, other))
	return true
}

func deletePage(tx *entity.Tx, _ *pb.DeleteMeetingsPageRequest) (*pb.DeleteMeetingsPageResponse, error) {
	cleanupPage(tx)
	return &pb.DeleteMeetingsPageResponse{}, nil
}

// cleanupPage deletes one batch of meetings. It needs no cursor, because it deletes each link that it
// processes.
func cleanupPage(tx *entity.Tx) {
	left := cleanupBatch
	for key := range links.Scan(tx, nil) {
		left--
		if left < 0 {
			tx.Continue(&pb.DeleteMeetingsPageRequest{})
			return
		}
		deleteOnBothSides(tx, key.Entity.Number)
	}
}
