package sim

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A liveLocation is the oracle's state of a shared live location.
type liveLocation struct {
	by      entity.Caller
	stopped bool
	planned bool // the first moves are planned
}

// planLiveLocation plans calls in which two members start sharing their live location.
func (d *driver) planLiveLocation() {
	convs := slices.DeleteFunc(d.conversations(), func(t *conversationModel) bool { return t.channel || t.empty() })
	if len(convs) == 0 {
		return
	}
	d.conv = convs[d.w.rng.IntN(len(convs))]
	members := slices.DeleteFunc(d.shuffledUsers(), func(user string) bool { return !d.conv.isMember(user) })
	for _, user := range members[:min(2, len(members))] {
		d.plan(user, "Consents.Give", &pb.GiveConsentRequest{Purpose: "live_location", Version: 1})
		d.pause()
		d.plan(user, "Live.Start", &pb.StartLiveRequest{ConversationId: d.conv.ref.ID, Seconds: 60 + d.w.rng.Uint32N(3600)})
	}
	d.pause()
}

// planLiveMoves plans the calls that follow Live.Start, once its seq is known.
func (d *driver) planLiveMoves() {
	for _, t := range d.conversations() {
		for _, seq := range slices.Sorted(maps.Keys(t.liveLocations)) {
			tr := t.liveLocations[seq]
			id := t.ref.ID
			if tr.planned {
				continue
			}
			tr.planned = true
			d.conv = t
			move := &pb.MoveLiveRequest{ConversationId: id, Seq: seq, NearM: 500, Point: &pb.LivePoint{Latitude: 48 + d.w.rng.Float64()/200}}
			end := []proto.Message{
				&pb.ListLiveRequest{ConversationId: id}, &pb.StopLiveRequest{ConversationId: id, Seq: seq}, &pb.RevokeRequest{ConversationId: id, Seq: seq},
				&pb.WithdrawConsentRequest{Purpose: "live_location"}, &pb.OwnLiveRequest{}, &pb.LeaveRequest{ConversationId: id},
			}
			if late := d.pick(userIDs...); t.group && late != tr.by.User && d.oneIn(2) {
				d.plan(late, "Groups.Leave", &pb.LeaveRequest{ConversationId: id})
				d.plan(late, "Groups.Join", &pb.JoinRequest{ConversationId: id})
			}
			d.planned = append(d.planned, d.ownCall(tr.by, move), nil, d.ownCall(tr.by, end[d.w.rng.IntN(len(end))]), nil)
			for _, user := range userIDs {
				d.plan(user, "Live.List", &pb.ListLiveRequest{ConversationId: id})
			}
		}
	}
}

// recordLiveCall records that a live location was started or stopped.
func (t *conversationModel) recordLiveCall(c *entity.Call, reply proto.Message) {
	switch req := c.Req.(type) {
	case *pb.StartLiveRequest:
		if seq := reply.(*pb.StartLiveResponse).Seq; t.liveLocations[seq] == nil {
			t.liveLocations[seq] = &liveLocation{by: c.Caller}
		}
	case *pb.StopLiveRequest:
		if tr := t.liveLocations[req.Seq]; tr != nil && tr.by.User == c.Caller.User {
			tr.stopped = true
		}
	}
}

// checkPoint returns a failure message if the user must not receive a live location's coordinates, or ""
// otherwise.
func (t *conversationModel) checkPoint(user string, seq uint64) string {
	switch tr, said := t.liveLocations[seq], t.messages[seq]; {
	case tr == nil || tr.stopped || said == nil || said.content == nil || !t.isMember(tr.by.User) || t.large:
		return fmt.Sprintf("%s gets the live location %d, which has ended", user, seq)
	case !t.isMember(user) || t.joinedAt[user] >= seq:
		return fmt.Sprintf("%s gets the live location %d, and has not been a member since it began", user, seq)
	}
	return ""
}

func (t *conversationModel) checkMove(e *entity.Event) string {
	moved, ok := e.Body.(*pb.LiveMoved)
	for _, user := range userIDs {
		if ok && slices.Contains(e.Audience.Users, entity.UserNumber(t.ref.Tenant, user)) {
			if problem := t.checkPoint(user, moved.Seq); problem != "" {
				return problem
			}
		}
	}
	return ""
}

func (t *conversationModel) checkLive(user string, reply *pb.ListLiveResponse) string {
	for _, item := range reply.Live {
		if problem := t.checkPoint(user, item.Seq); item.Point != nil && problem != "" {
			return problem
		}
	}
	return ""
}

// compareLiveLocations checks at the end of a run that ended shares have no stored coordinates, and that
// each active share is listed for its sender, who could therefore stop it.
func (d *driver) compareLiveLocations() {
	for _, t := range d.conversations() {
		last := map[string]uint64{} // Each Start replaces the sender's previous share.
		for seq, tr := range t.liveLocations {
			last[tr.by.User] = max(last[tr.by.User], seq)
		}
		for _, seq := range slices.Sorted(maps.Values(last)) {
			by := t.liveLocations[seq].by
			d.w.reg.WithView(d.w.check.durable, by, d.w.check.queryEnv(by.Ref()), func(v *entity.View) {
				own, _ := entity.TableBy[pb.OwnLiveShareKey]().Get(v, pb.OwnLiveShareKey{Conversation: t.ref.ID})
				v.Export(t.ref, nil, func(e entity.ExportedRow) {
					switch row, ok := e.Row.(*pb.LiveShare); {
					case !ok:
					case t.checkPoint(by.User, seq) != "":
						d.w.fail("%s still has a row of the live location %d", t.ref, seq)
					case own.GetSeq() != seq && row.Until > v.Now().UnixMilli():
						d.w.fail("the list of %s is missing their live location %d in %s", by.User, seq, t.ref)
					}
				})
			})
		}
	}
}
