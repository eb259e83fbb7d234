package replica

import (
	"errors"
	"time"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/storage/kv"
)

// Entry is the payload of a Raft log entry. It contains row writes instead of commands, so followers never
// run feature code and may run a different version than the leader.
type Entry struct {
	Writes     []entity.Write
	Results    host.CommitResults
	Membership *membership.State // nil if unchanged
	Compare    []uint32          // shards to checksum

	Outcomes []*pb.PeerOutcome // the encoded form of results.Calls, once the entry is encoded or decoded
	decoded  bool              // replies exist only in outcomes
	Replaced *membership.State // the previous membership, once an entry with a new one is applied
}

// Encode returns the entry's form in the Raft log.
func (e *Entry) Encode() ([]byte, error) {
	b := &e.Results
	carried := &pb.PeerEntry{Writes: kv.AppendWrites(nil, e.Writes), Revision: b.Revision, Written: b.Written, Journaled: b.Journaled, Compare: e.Compare}
	if e.Membership != nil {
		carried.Roster = e.Membership.Text()
	}
	outcomes := make([]pb.PeerOutcome, len(b.Calls))
	audiences := map[*entity.Audience]uint32{}
	events := uint32(0)
	for i := range b.Calls {
		out := &outcomes[i]
		if n := &b.Calls[i]; n.ID.Router != 0 {
			out.Router = n.ID.Router
			out.Number = n.ID.Number
			out.Awaited = n.TellsPending
			if err := EncodeResult(out, n.Result); err != nil {
				return nil, err
			}
		}
		for _, event := range b.Calls[i].Events {
			events++
			earlier := audiences[event.Audience]
			if earlier != 0 {
				event = new(*event)
				event.Audience = nil
			} else if event.Audience != nil && len(event.Audience.Users) > smallAudience {
				audiences[event.Audience] = events
			}
			text, err := event.Marshal()
			if err != nil {
				return nil, err
			}
			out.Events = append(out.Events, text)
			out.Audiences = append(out.Audiences, earlier)
		}
		carried.Outcomes = append(carried.Outcomes, out)
	}
	e.Outcomes = carried.Outcomes
	return carried.MarshalVT()
}

// smallAudience is the largest audience that is encoded with every event. Larger audiences are
// deduplicated within an entry.
const smallAudience = 8

// EncodeResult stores a call's result in out.
func EncodeResult(out *pb.PeerOutcome, r entity.Result) (err error) {
	out.Cost = []uint64{uint64(r.Rows), uint64(r.Bytes), uint64(r.Written), uint64(r.Effects), uint64(r.Took)}
	if r.Err != nil {
		out.Error = r.Err.Proto()
	} else if r.Reply != nil {
		out.Reply, err = entity.Marshal(r.Reply)
	}
	return err
}

// DecodeEntry decodes a log entry, including the results for the given router. If registry is nil, it skips
// all results and events.
func DecodeEntry(data []byte, registry *entity.Registry, router uint64) (e *Entry, err error) {
	var carried pb.PeerEntry
	if err := carried.UnmarshalVT(data); err != nil {
		return nil, err
	}
	e = &Entry{Results: host.CommitResults{Revision: carried.Revision, Written: carried.Written, Journaled: carried.Journaled}, Compare: carried.Compare}
	if e.Writes, err = kv.DecodeWrites(carried.Writes); err != nil {
		return nil, err
	}
	if e.Membership, err = membership.Decode(carried.Roster); err != nil || registry == nil {
		return e, err
	}
	return e, e.DecodeOutcomes(carried.Outcomes, registry, router)
}

// DecodeOutcomes sets the entry's events, and the results of the given router's calls.
func (e *Entry) DecodeOutcomes(outcomes []*pb.PeerOutcome, registry *entity.Registry, router uint64) error {
	e.Results.Calls = make([]host.CallResult, len(outcomes))
	e.Outcomes = outcomes
	e.decoded = true
	events := make([]*entity.Event, 0, len(outcomes))
	for i, out := range outcomes {
		n := &e.Results.Calls[i]
		if out.Router == router {
			n.ID = host.CallID{Router: out.Router, Number: out.Number}
			n.TellsPending = out.Awaited
			n.Result = DecodeResult(out)
		}
		for j, text := range out.Events {
			event, err := registry.UnmarshalEvent(text)
			if err != nil || j >= len(out.Audiences) || int(out.Audiences[j]) > len(events) {
				return errors.Join(transport.ErrMalformed, err)
			}
			if earlier := out.Audiences[j]; earlier != 0 {
				event.Audience = events[earlier-1].Audience
			}
			events = append(events, event)
		}
		n.Events = events[len(events)-len(out.Events):]
	}
	return nil
}

// DecodeResult returns a result without its reply, whose type only the caller knows. See DecodeReply.
func DecodeResult(out *pb.PeerOutcome) entity.Result {
	var cost [5]uint64
	copy(cost[:], out.Cost)
	return entity.Result{
		Rows: int(cost[0]), Bytes: int(cost[1]), Written: int(cost[2]), Effects: int(cost[3]), Took: time.Duration(cost[4]),
		Err: entity.ErrorFromProto(out.Error),
	}
}

// DecodeReply sets the reply of a successful result.
func DecodeReply(r *entity.Result, m *entity.Method, out *pb.PeerOutcome) {
	if r.Err != nil {
		return
	}
	r.Reply = m.NewReply()
	if entity.Unmarshal(out.Reply, r.Reply) != nil {
		r.Reply = nil
		r.Err = errLeaderReplyUnreadable
	}
}
