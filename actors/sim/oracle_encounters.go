package sim

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
)

// A deed is something that a user has done about encounters: said a word, or waved at somebody.
type deed struct {
	by         entity.Ref
	word, wave string
}

func (d *driver) partNow() uint32 { return uint32(d.w.core.Now().Unix() / (6 * 60 * 60)) }

// cross plans that phones report a meeting. Sometimes only one does, or three do.
func (d *driver) cross() {
	part := d.partNow() - d.w.rng.Uint32N(3)
	word := fmt.Appendf(nil, "%016x", d.w.rng.Uint64())
	for _, i := range d.w.rng.Perm(len(people))[:[]int{1, 2, 2, 2, 3}[d.w.rng.IntN(5)]] {
		who := d.signer(people[i])
		d.planned = append(d.planned, d.own(who, &pb.GiveConsentRequest{Purpose: "encounters", Version: 1}),
			d.own(who, &pb.ReportMeetingsRequest{Part: part, Words: [][]byte{word}}))
	}
	if d.one(2) {
		d.planned = append(d.planned, nil)
		d.greets = true
	}
}

// greet waits until people have heard whom they have met, and plans that some wave or change their minds.
func (d *driver) greet() {
	if !d.greets {
		return
	}
	d.greets = false
	d.w.pass(12 * time.Hour)
	d.planned = append(d.planned, nil)
	for _, user := range people {
		who := d.signer(user)
		for _, other := range d.metBy(who) {
			d.planned = append(d.planned, d.own(who, &pb.WaveRequest{UserId: other.UserId}))
		}
		d.planned = append(d.planned, d.own(who, &pb.ListEncountersRequest{}))
	}
	ends := []proto.Message{&pb.WithdrawConsentRequest{Purpose: "encounters"}, &pb.ForgetEncounterRequest{UserId: d.pick(people...)}}
	d.planned = append(d.planned, d.own(d.signer(d.pick(people...)), ends[d.w.rng.IntN(len(ends))]))
}

func (d *driver) metBy(who entity.Caller) []*pb.MetPerson {
	reply, _ := d.w.reg.Query(d.w.check.durable, d.own(who, &pb.ListEncountersRequest{}), d.w.check.asker(who.Ref())).Reply.(*pb.ListEncountersResponse)
	return reply.GetPeople()
}

func (o *oracle) crossed(c *entity.Call) {
	switch req := c.Req.(type) {
	case *pb.ReportMeetingsRequest:
		for _, word := range req.Words {
			o.deeds[deed{by: c.To, word: string(word)}] = true
		}
	case *pb.WaveRequest:
		o.deeds[deed{by: c.To, wave: req.UserId}] = true
	}
}

// wrongMet checks that nobody is shown who has not said a word of the caller, and no wave that was not answered.
func (o *oracle) wrongMet(c *entity.Call, reply *pb.ListEncountersResponse) string {
	for _, p := range reply.People {
		other, met := entity.User(c.To.Tenant, p.UserId), false
		for d := range o.deeds {
			met = met || d.by == c.To && d.word != "" && o.deeds[deed{by: other, word: d.word}]
		}
		switch {
		case !met:
			return p.UserId + " has said none of their words"
		case p.Both && !(o.deeds[deed{by: c.To, wave: p.UserId}] && o.deeds[deed{by: other, wave: c.Caller.User}]):
			return "only one has waved"
		}
	}
	return ""
}

// compareMeetings checks at the end that both people have each encounter. Their waves can differ: one that
// arrives while its receiver has no encounter is lost.
func (d *driver) compareMeetings() {
	for _, user := range people {
		who := d.signer(user)
		for _, p := range d.metBy(who) {
			both := false
			for _, q := range d.metBy(d.signer(p.UserId)) {
				both = both || q.UserId == user
			}
			if !both {
				d.w.fail("%s has met %v, who does not agree", user, p)
			}
		}
	}
}

// relabel plans that somebody pairs an accessory, and renames those that they have.
func (d *driver) relabel() {
	who := d.signer(d.pick(people...))
	reply, _ := d.w.reg.Query(d.w.check.durable, d.own(who, &pb.ListAccessoriesRequest{}), d.w.check.asker(who.Ref())).Reply.(*pb.ListAccessoriesResponse)
	for _, a := range reply.GetAccessories() {
		d.planned = append(d.planned, d.own(who, &pb.RenameAccessoryRequest{Id: a.Id, Name: d.pick("badge", "watch")}))
	}
	d.planned = append(d.planned, d.own(who, &pb.PairAccessoryRequest{Fingerprint: []byte("0123456789abcdef"), Name: "badge"}))
}
