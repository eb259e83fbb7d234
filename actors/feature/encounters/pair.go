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

// Of two people who have met, the one whose user id comes first keeps their meetings and decides for both. Their
// conversation did that at first, but an entity that has sent a tell keeps a row for ever, and so showed that they had met.

// These are no settings, because a tenant must not weaken the promise.
const (
	// week is how long two people are not told of each other again, in parts.
	week = uint32(7 * day / meeting.PartLength)
	// maxDays is on how many days of a week people can meet and still be told, unless they are friends. More
	// often, they live or work together, or one follows the other.
	maxDays = 3
	// People are told between minDelay and maxDelay after the part and both reports, so the moment says nothing of either.
	minDelay, maxDelay = time.Hour, 6 * time.Hour
)

// cleanupBatch is the number of people whose meetings one Step deletes. Each can have 120.
const cleanupBatch = 5

var (
	meetings = entity.TableBy[pb.MeetingKey]()
	links    = entity.TableBy[pb.MeetingLinkKey]()
)

// met shows nothing and emits nothing: the user must not learn from it that somebody has reported them.
func met(tx *entity.Tx, req *pb.MetRequest) (*pb.MetResponse, error) {
	other, part := tx.Person(req.OtherId), meeting.Part(req.Part)
	key := pb.MeetingKey{User: other.Number, Part: req.Part}
	if meetings.Has(tx, key) || wasRetracted(tx, req.Part, req.Word) || !bothConsent(tx, other) {
		return &pb.MetResponse{}, nil
	}
	row := &pb.Meeting{At: part.Start().UnixMilli()}
	if days, told := weekStats(tx, key); !told && (days <= maxDays || user.IsFriend(tx, other)) {
		row.Told, row.RevealAt = true, revealTime(tx, key).UnixMilli()
		tx.TellAt(key.AppendTo(nil), time.UnixMilli(row.RevealAt), &pb.RevealRequest{Part: req.Part, OtherId: other.User})
	}
	meetings.Put(tx, key, row)
	putLink(tx, other.Number, part)
	tx.Tell(other.Ref(), &pb.LinkMeetingRequest{User: tx.Self().ID, Part: req.Part, Word: req.Word})
	return &pb.MetResponse{}, nil
}

// bothConsent reports whether the user and somebody want an encounter with each other. Who cannot be asked does not.
func bothConsent(tx *entity.Tx, other entity.Caller) bool {
	if !wants(&tx.View, other) {
		return false
	}
	said, _ := entity.Ask[*pb.MayMeetResponse](tx, &pb.MayMeetRequest{UserId: other.User, OtherId: user.Accounts.Edit(tx).UserId})
	return said.GetYes()
}

// weekStats returns on how many days the two have met in the week up to a meeting, including it, and whether they were told of
// one less than a week before or after it. Reports come in any order.
func weekStats(tx *entity.Tx, of pb.MeetingKey) (days int, told bool) {
	const partsPerDay = week / 7
	ago := map[uint32]bool{0: true}
	for key, row := range meetings.ScanRange(tx, pb.MeetingKey{User: of.User, Part: of.Part - week + 1}, pb.MeetingKey{User: of.User, Part: of.Part + week}) {
		if told = told || row.Told; key.Part < of.Part {
			ago[(of.Part-key.Part)/partsPerDay] = true
		}
	}
	return len(ago), told
}

// revealTime uses the store's secret, so that nobody can compute from it when the other phone has reported. With
// the time in it, a withdrawal and a second word do not show the same delay again.
func revealTime(tx *entity.Tx, key pb.MeetingKey) time.Time {
	chance := binary.BigEndian.Uint64(tx.KeyedHash("encounter", fmt.Sprint(tx.Self().ID, key.User, key.Part, tx.Now().UnixMilli())))
	delay := minDelay + time.Duration(chance%uint64(maxDelay-minDelay))
	return tx.Now().Add(max(0, meeting.Part(key.Part).End().Sub(tx.Now())) + delay)
}

// reveal may run early. A time that is further away than any can be was set by a clock that was ahead.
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
		if row.RevealAt, row.Told = 0, bothConsent(tx, other); row.Told {
			recordEncounter(tx, other, req.Part)
			tx.Tell(other.Ref(), &pb.AddEncounterRequest{UserId: user.Accounts.Edit(tx).UserId, Part: req.Part})
		}
		meetings.Put(tx, key, row)
	}
	return &pb.RevealResponse{}, nil
}

func linkMeeting(tx *entity.Tx, req *pb.LinkMeetingRequest) (*pb.LinkMeetingResponse, error) {
	if putLink(tx, req.User, meeting.Part(req.Part)); !user.Consented(tx, purpose) || user.IsMinor(tx) || wasRetracted(tx, req.Part, req.Word) { // That has changed since they were asked.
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

// deleteOnBothSides also answers an Unmeet with one, which comes after a Learn that may still be on its way. The next finds no lead.
func deleteOnBothSides(tx *entity.Tx, other uint64) {
	if dropAll(tx, other) {
		tx.Tell(entity.Ref{Tenant: tx.Self().Tenant, Kind: pb.Kind_USER, ID: other}, &pb.DeleteMeetingsRequest{User: tx.Self().ID})
	}
}

func beforeForgetRelation(tx *entity.Tx, req *pb.ForgetRelationRequest) error {
	dropAll(tx, req.User)
	return nil
}

// dropAll deletes all that the user has about meeting somebody, and reports whether there was a lead.
func dropAll(tx *entity.Tx, other uint64) bool {
	drop(tx, other)
	for key, row := range meetings.Scan(tx, pb.MeetingByUser(other)) {
		if meetings.Delete(tx, key); row.RevealAt != 0 {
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

// cleanupPage keeps no position, because it deletes what it has done.
func cleanupPage(tx *entity.Tx) {
	left := cleanupBatch
	for key := range links.Scan(tx, nil) {
		if left--; left < 0 {
			tx.Continue(&pb.DeleteMeetingsPageRequest{})
			return
		}
		deleteOnBothSides(tx, key.Entity.Number)
	}
}
