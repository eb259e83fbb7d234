package sim

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
)

// A trail is a live location that has begun.
type trail struct {
	by      entity.Caller
	stopped bool
	planned bool // its first moves
}

// setOut plans that two members share a live location.
func (d *driver) setOut() {
	talks := slices.DeleteFunc(d.talks(), func(t *talk) bool { return t.channel || t.empty() })
	if len(talks) == 0 {
		return
	}
	d.talk = talks[d.w.rng.IntN(len(talks))]
	members := slices.DeleteFunc(d.shuffled(), func(user string) bool { return !d.talk.present(user) })
	for _, user := range members[:min(2, len(members))] {
		d.plan(user, "Consents.Give", &pb.GiveConsentRequest{Purpose: "live_location", Version: 1})
		d.pause()
		d.plan(user, "Live.Start", &pb.StartLiveRequest{ConversationId: d.talk.ref.ID, Seconds: 60 + d.w.rng.Uint32N(3600)})
	}
	d.pause()
}

// walkOn plans what follows a Start, once its seq is known.
func (d *driver) walkOn() {
	for _, t := range d.talks() {
		for _, seq := range slices.Sorted(maps.Keys(t.trails)) {
			tr, id := t.trails[seq], t.ref.ID
			if tr.planned {
				continue
			}
			tr.planned, d.talk = true, t
			move := &pb.MoveLiveRequest{ConversationId: id, Seq: seq, NearM: 500, Point: &pb.LivePoint{Latitude: 48 + d.w.rng.Float64()/200}}
			end := []proto.Message{
				&pb.ListLiveRequest{ConversationId: id}, &pb.StopLiveRequest{ConversationId: id, Seq: seq}, &pb.RevokeRequest{ConversationId: id, Seq: seq},
				&pb.WithdrawConsentRequest{Purpose: "live_location"}, &pb.OwnLiveRequest{}, &pb.LeaveRequest{ConversationId: id},
			}
			if late := d.pick(people...); t.group && late != tr.by.User && d.one(2) {
				d.plan(late, "Groups.Leave", &pb.LeaveRequest{ConversationId: id})
				d.plan(late, "Groups.Join", &pb.JoinRequest{ConversationId: id})
			}
			d.planned = append(d.planned, d.own(tr.by, move), nil, d.own(tr.by, end[d.w.rng.IntN(len(end))]), nil)
			for _, user := range people {
				d.plan(user, "Live.List", &pb.ListLiveRequest{ConversationId: id})
			}
		}
	}
}

// trailed notes that a live location has begun or was stopped.
func (t *talk) trailed(c *entity.Call, reply proto.Message) {
	switch req := c.Req.(type) {
	case *pb.StartLiveRequest:
		if seq := reply.(*pb.StartLiveResponse).Seq; t.trails[seq] == nil {
			t.trails[seq] = &trail{by: c.Caller}
		}
	case *pb.StopLiveRequest:
		if tr := t.trails[req.Seq]; tr != nil && tr.by.User == c.Caller.User {
			tr.stopped = true
		}
	}
}

// wrongPoint says why a user must not get the point of a live location, or returns "".
func (t *talk) wrongPoint(user string, seq uint64) string {
	switch tr, said := t.trails[seq], t.said[seq]; {
	case tr == nil || tr.stopped || said == nil || said.content == nil || !t.present(tr.by.User) || t.large:
		return fmt.Sprintf("%s gets the live location %d, which has ended", user, seq)
	case !t.present(user) || t.came[user] >= seq:
		return fmt.Sprintf("%s gets the live location %d, and has not been a member since it began", user, seq)
	}
	return ""
}

func (t *talk) wrongMove(e *entity.Event) string {
	moved, ok := e.Body.(*pb.LiveMoved)
	for _, user := range people {
		if ok && slices.Contains(e.Audience.Users, entity.UserNumber(t.ref.Tenant, user)) {
			if problem := t.wrongPoint(user, moved.Seq); problem != "" {
				return problem
			}
		}
	}
	return ""
}

func (t *talk) wrongLive(user string, reply *pb.ListLiveResponse) string {
	for _, item := range reply.Live {
		if problem := t.wrongPoint(user, item.Seq); item.Point != nil && problem != "" {
			return problem
		}
	}
	return ""
}

// compareTrails checks at the end that no point is stored of what has ended, and that each sender could end the others.
func (d *driver) compareTrails() {
	for _, t := range d.talks() {
		last := map[string]uint64{} // Each Start ends the sender's earlier one.
		for seq, tr := range t.trails {
			last[tr.by.User] = max(last[tr.by.User], seq)
		}
		for _, seq := range slices.Sorted(maps.Values(last)) {
			by := t.trails[seq].by
			d.w.reg.WithView(d.w.check.durable, by, d.w.check.asker(by.Ref()), func(v *entity.View) {
				own, _ := entity.TableBy[pb.OwnLiveShareKey]().Get(v, pb.OwnLiveShareKey{Conversation: t.ref.ID})
				v.Export(t.ref, nil, func(e entity.ExportedRow) {
					switch row, ok := e.Row.(*pb.LiveShare); {
					case !ok:
					case t.wrongPoint(by.User, seq) != "":
						d.w.fail("%s still has a row of the live location %d", t.ref, seq)
					case own.GetSeq() != seq && row.Until > v.Now().UnixMilli():
						d.w.fail("%s does not know of their live location %d in %s", by.User, seq, t.ref)
					}
				})
			})
		}
	}
}
