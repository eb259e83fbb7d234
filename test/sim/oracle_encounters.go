package sim

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// An encounterAction records that a user has reported a token, or has waved at another user.
type encounterAction struct {
	by          entity.Ref
	token, wave string
}

func (d *driver) currentDayPart() uint32 { return uint32(d.w.core.Now().Unix() / (6 * 60 * 60)) }

// planEncounter plans reports of the same token, usually by two phones but sometimes by one or three.
func (d *driver) planEncounter() {
	part := d.currentDayPart() - d.w.rng.Uint32N(3)
	word := fmt.Appendf(nil, "%016x", d.w.rng.Uint64())
	for _, i := range d.w.rng.Perm(len(userIDs))[:[]int{1, 2, 2, 2, 3}[d.w.rng.IntN(5)]] {
		who := d.signInCaller(userIDs[i])
		d.planned = append(d.planned, d.ownCall(who, &pb.GiveConsentRequest{Purpose: "encounters", Version: 1}),
			d.ownCall(who, &pb.ReportMeetingsRequest{Part: part, Words: [][]byte{word}}))
	}
	if d.oneIn(2) {
		d.planned = append(d.planned, nil)
		d.encounterPending = true
	}
}

// planWaves advances time until encounters are visible. It then plans waves, followed by a consent
// withdrawal or a deleted encounter.
func (d *driver) planWaves() {
	if !d.encounterPending {
		return
	}
	d.encounterPending = false
	d.w.advance(12 * time.Hour)
	d.planned = append(d.planned, nil)
	for _, user := range userIDs {
		who := d.signInCaller(user)
		for _, other := range d.encountersOf(who) {
			d.planned = append(d.planned, d.ownCall(who, &pb.WaveRequest{UserId: other.UserId}))
		}
		d.planned = append(d.planned, d.ownCall(who, &pb.ListEncountersRequest{}))
	}
	ends := []proto.Message{&pb.WithdrawConsentRequest{Purpose: "encounters"}, &pb.ForgetEncounterRequest{UserId: d.pick(userIDs...)}}
	d.planned = append(d.planned, d.ownCall(d.signInCaller(d.pick(userIDs...)), ends[d.w.rng.IntN(len(ends))]))
}

func (d *driver) encountersOf(who entity.Caller) []*pb.MetPerson {
	reply, _ := d.w.reg.Query(d.w.check.durable, d.ownCall(who, &pb.ListEncountersRequest{}), d.w.check.queryEnv(who.Ref())).Reply.(*pb.ListEncountersResponse)
	return reply.GetPeople()
}

func (o *oracle) recordEncounterCall(c *entity.Call) {
	switch req := c.Req.(type) {
	case *pb.ReportMeetingsRequest:
		for _, word := range req.Words {
			o.encounterActions[encounterAction{by: c.To, token: string(word)}] = true
		}
	case *pb.WaveRequest:
		o.encounterActions[encounterAction{by: c.To, wave: req.UserId}] = true
	}
}

// checkEncounters checks that every listed user shares a token with the caller, and that a wave is shown
// as mutual only if both users waved.
func (o *oracle) checkEncounters(c *entity.Call, reply *pb.ListEncountersResponse) string {
	for _, p := range reply.People {
		other := entity.User(c.To.Tenant, p.UserId)
		met := false
		for d := range o.encounterActions {
			met = met || d.by == c.To && d.token != "" && o.encounterActions[encounterAction{by: other, token: d.token}]
		}
		switch {
		case !met:
			return p.UserId + " shares no token with the caller"
		case p.Both && !(o.encounterActions[encounterAction{by: c.To, wave: p.UserId}] && o.encounterActions[encounterAction{by: other, wave: c.Caller.User}]):
			return "a one-sided wave is shown as mutual"
		}
	}
	return ""
}

// compareEncounters checks at the end of a run that encounters are symmetric. Waves may differ, because a
// wave is dropped if its recipient does not have the encounter.
func (d *driver) compareEncounters() {
	for _, user := range userIDs {
		who := d.signInCaller(user)
		for _, p := range d.encountersOf(who) {
			both := false
			for _, q := range d.encountersOf(d.signInCaller(p.UserId)) {
				both = both || q.UserId == user
			}
			if !both {
				d.w.fail("the encounter of %s with %v is one-sided", user, p)
			}
		}
	}
}

// planAccessories plans calls that rename a user's accessories and pair a new one.
func (d *driver) planAccessories() {
	who := d.signInCaller(d.pick(userIDs...))
	reply, _ := d.w.reg.Query(
		d.w.check.durable,
		d.ownCall(who, &pb.ListAccessoriesRequest{}),
		d.w.check.queryEnv(who.Ref()),
	).Reply.(*pb.ListAccessoriesResponse)
	for _, a := range reply.GetAccessories() {
		d.planned = append(d.planned, d.ownCall(who, &pb.RenameAccessoryRequest{Id: a.Id, Name: d.pick("badge", "watch")}))
	}
	d.planned = append(d.planned, d.ownCall(who, &pb.PairAccessoryRequest{Fingerprint: []byte("0123456789abcdef"), Name: "badge"}))
}
