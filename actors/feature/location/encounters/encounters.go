// Package encounters tells two consenting users, hours later, that their phones were near each
// other.
//
// Each phone reports a shared token (a meeting.Word) to a rendezvous entity (words.go). When two
// reports match, one of the two users' entities decides whether and when both are notified
// (pair.go). Each user stores their own encounters, and every query rechecks the other user's
// consent (encounters.go). No other feature reads these tables.
package encounters

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
	"kith.example/geo/meeting"
)

// Feature registers the Encounters service and its rendezvous entities.
var Feature = entity.Feature{Name: "encounters", Parts: []entity.Part{
	entity.Command(report),
	entity.Kind(pb.Kind_MEETING, entity.WithoutLog(nil)),
	entity.Command(compare),
	entity.Command(retract),

	entity.Command(met),
	entity.Command(reveal),
	entity.Command(deleteMeetings),
	entity.Before(beforeForgetRelation),

	entity.Query(mayMeet),
	entity.Command(linkMeeting),
	entity.Command(add),
	entity.Command(remove),
	entity.Query(list),
	entity.Command(wave),
	entity.Command(receiveWave),
	entity.Command(forget),
	entity.After(onPersonBlocked),

	entity.After(onConsentWithdrawn),
	entity.After(onAgeChanged),
	entity.After(onAccountErased),
	entity.Command(deletePage),
}}

const day = 24 * time.Hour

var (
	enabled = policy.NewBool("encounters", false, policy.Setting[bool]{
		Profiles: map[string]bool{"kaliu": true, "dev": true, "bench": true},
		About:    "lets adults opt in to seeing who they crossed paths with, based on tokens that their phones exchange over Bluetooth."})
	encounterTTL = policy.NewDuration("encounter_ttl", 14*day, policy.Setting[time.Duration]{Min: 8 * day, Max: 30 * day,
		About: "is how long the record that two users met is kept. It must exceed a week, because the record also limits each pair to one encounter per week."})

	purpose = policy.NewPurpose("encounters", 1,
		"to tell you and people you cross paths with, hours later, that your phones were close for a few minutes", enabled)
)

// pageSize is the number of users per page. Each costs one query.
const pageSize = 100

var known = entity.TableBy[pb.EncounterKey]()

// requireEnabled returns an error unless the feature is enabled and the user is an eligible adult who has
// opted in.
func requireEnabled(v entity.Viewer) error {
	switch unmet := user.RequireMet(v); {
	case !enabled.Of(v):
		return errEncountersDisabled
	case user.IsMinor(v):
		return errEncountersAdultsOnly
	case unmet != nil:
		return unmet
	case !user.Consented(v, purpose):
		return errEncountersConsentRequired
	}
	return nil
}

func wants(v *entity.View, other entity.Caller) bool {
	return requireEnabled(v) == nil && user.MayKnowWhere(v, other)
}

// encounter returns the user's encounter with other, or nil. It checks the TTL itself, because the sweep
// can lag by up to an hour.
func encounter(v entity.Viewer, other entity.Caller) *pb.Encounter {
	row, _ := known.Get(v, pb.EncounterKey{User: other.Number})
	if row.GetUserId() != other.User || v.Now().Sub(time.UnixMilli(row.GetAt())) >= encounterTTL.Of(v) {
		return nil
	}
	return row
}

func mayMeet(v *entity.View, req *pb.MayMeetRequest) (*pb.MayMeetResponse, error) {
	other := v.Person(req.OtherId)
	if account, _ := user.Accounts.Get(v); account.GetUserId() != req.UserId || !wants(v, other) {
		return &pb.MayMeetResponse{}, nil
	}
	return &pb.MayMeetResponse{Yes: true, Knows: encounter(v, other) != nil}, nil
}

func add(tx *entity.Tx, req *pb.AddEncounterRequest) (*pb.AddEncounterResponse, error) {
	if other := tx.Person(req.UserId); wants(&tx.View, other) {
		recordEncounter(tx, other, req.Part)
	}
	return &pb.AddEncounterResponse{}, nil
}

func recordEncounter(tx *entity.Tx, other entity.Caller, part uint32) {
	row := known.Edit(tx, pb.EncounterKey{User: other.Number})
	row.UserId = other.User
	row.At = max(row.At, meeting.Part(part).Start().UnixMilli())
	putEncounter(tx, other.Number, row)
	changed(tx)
}

func changed(tx *entity.Tx) { tx.SignalAnonymous([]uint64{tx.Self().ID}, &pb.EncountersChanged{}) }

// putEncounter stores an encounter. If both users have waved, it also allows them to message each other.
func putEncounter(tx *entity.Tx, other uint64, row *pb.Encounter) {
	known.Put(tx, pb.EncounterKey{User: other}, row)
	if row.Waved && row.WavedAtMe {
		user.Waves.Put(tx, pb.MutualWaveKey{User: other}, &pb.MutualWave{UserId: row.UserId, At: row.At})
	}
}

// remove deletes an encounter and cancels the user's wave. The wave may have raced with this tell, and
// must not apply to the pair's next encounter.
func remove(tx *entity.Tx, req *pb.RemoveEncounterRequest) (*pb.RemoveEncounterResponse, error) {
	if row, _ := known.Get(tx, pb.EncounterKey{User: req.User}); row.GetWaved() {
		tx.Tell(tx.Person(row.UserId).Ref(), &pb.ReceiveWaveRequest{WithdrawnBy: tx.Self().ID})
	}
	drop(tx, req.User)
	return &pb.RemoveEncounterResponse{}, nil
}

// drop deletes the encounter with other, and reports whether it existed.
func drop(tx *entity.Tx, other uint64) bool {
	if !known.Has(tx, pb.EncounterKey{User: other}) {
		return false
	}
	known.Delete(tx, pb.EncounterKey{User: other})
	user.Waves.Delete(tx, pb.MutualWaveKey{User: other})
	changed(tx)
	return true
}

func list(v *entity.View, req *pb.ListEncountersRequest) (*pb.ListEncountersResponse, error) {
	after, limit, err := entity.ParsePage(v, req.Cursor, pageSize)
	if err := cmp.Or(user.RequireSelf(v), err); err != nil {
		return nil, err
	}
	resp := &pb.ListEncountersResponse{Offered: enabled.Of(v) && !user.IsMinor(v), On: requireEnabled(v) == nil}
	if !resp.On {
		return resp, nil
	}
	var ids []string
	ids, resp.Cursor = user.TakePeople(known.ScanAfter(v, nil, pb.EncounterKey{User: after}), limit, func(k pb.EncounterKey) uint64 { return k.User })
	rows := entity.Each(v, ids, func(id string) *pb.Encounter { return shared(v, v.Person(id)) })
	for i, id := range ids {
		if row := rows[i]; row != nil {
			part := meeting.PartOf(time.UnixMilli(row.At))
			resp.People = append(resp.People, &pb.MetPerson{UserId: id, Part: uint32(part), Waved: row.Waved, Both: row.Waved && row.WavedAtMe})
		}
	}
	return resp, nil
}

// shared returns the caller's encounter with other, or nil unless both users still have and allow it.
// Querying the other user makes an opt-out take effect immediately, even if the cleanup tells are delayed.
func shared(v *entity.View, other entity.Caller) *pb.Encounter {
	row := encounter(v, other)
	if row == nil || !wants(v, other) {
		return nil
	}
	if said := entity.AskOptional[*pb.MayMeetResponse](v, &pb.MayMeetRequest{UserId: other.User, OtherId: v.Caller().User}); !said.GetKnows() {
		return nil
	}
	return row
}

func wave(tx *entity.Tx, req *pb.WaveRequest) (*pb.WaveResponse, error) {
	if err := cmp.Or(user.RequireSelf(tx), requireEnabled(tx)); err != nil {
		return nil, err
	}
	other := tx.Person(req.UserId)
	row := proto.CloneOf(shared(&tx.View, other))
	if row == nil {
		return nil, errEncounterNotFound
	}
	if !row.Waved {
		row.Waved = true
		putEncounter(tx, other.Number, row)
		tx.Tell(other.Ref(), &pb.ReceiveWaveRequest{})
		changed(tx)
	}
	return &pb.WaveResponse{Both: row.WavedAtMe}, nil
}

// receiveWave records or cancels a wave. The user's devices are notified only if the user has also waved.
func receiveWave(tx *entity.Tx, req *pb.ReceiveWaveRequest) (*pb.ReceiveWaveResponse, error) {
	other := tx.Caller()
	if req.WithdrawnBy != 0 {
		row, _ := known.Get(tx, pb.EncounterKey{User: req.WithdrawnBy})
		other = entity.Caller{User: row.GetUserId(), Number: req.WithdrawnBy}
	}
	if row, waves := proto.CloneOf(encounter(tx, other)), req.WithdrawnBy == 0; row != nil && row.WavedAtMe != waves {
		row.WavedAtMe = waves
		if !waves {
			user.Waves.Delete(tx, pb.MutualWaveKey{User: other.Number})
		}
		putEncounter(tx, other.Number, row)
		if row.Waved {
			changed(tx)
		}
	}
	return &pb.ReceiveWaveResponse{}, nil
}

// forget keeps the Meeting rows, so that the limit of one encounter per week still applies.
func forget(tx *entity.Tx, req *pb.ForgetEncounterRequest) (*pb.ForgetEncounterResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	endEncounter(tx, tx.Person(req.UserId))
	return &pb.ForgetEncounterResponse{}, nil
}

// onPersonBlocked ends the encounter just as Forget does, so that the blocked user cannot detect the
// block.
func onPersonBlocked(tx *entity.Tx, who *pb.PersonBlocked) error {
	endEncounter(tx, tx.Person(who.UserId))
	return nil
}

func endEncounter(tx *entity.Tx, other entity.Caller) {
	if drop(tx, other.Number) {
		tx.Tell(other.Ref(), &pb.RemoveEncounterRequest{User: tx.Self().ID})
	}
}

func onConsentWithdrawn(tx *entity.Tx, said *pb.ConsentWithdrawn) error {
	if said.Purpose == purpose.Name {
		end(tx)
	}
	return nil
}

func onAgeChanged(tx *entity.Tx, _ *pb.AgeChanged) error {
	if user.IsMinor(tx) {
		end(tx)
	}
	return nil
}

// onAccountErased only needs to retract tokens. Account erasure finds the meetings through the MeetingLink
// rows.
func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	retractAll(tx)
	return nil
}

// end deletes all of the user's tokens, meetings and encounters.
func end(tx *entity.Tx) {
	retractAll(tx)
	cleanupPage(tx)
}
