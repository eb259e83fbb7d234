package cluster

import (
	"errors"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/storage/kv"
)

// entry is the payload of a Raft log entry. It contains row writes instead of commands, so followers never
// run feature code and may run a different version than the leader.
type entry struct {
	writes     []entity.Write
	results    host.CommitResults
	membership *membership // nil if unchanged
	compare    []uint32    // shards to checksum

	outcomes []*pb.PeerOutcome // the encoded form of results.Calls, once the entry is encoded or decoded
	decoded  bool              // replies exist only in outcomes
	replaced *membership       // the previous membership, once an entry with a new one is applied
}

func (e *entry) encode() ([]byte, error) {
	b := &e.results
	carried := &pb.PeerEntry{Writes: kv.AppendWrites(nil, e.writes), Revision: b.Revision, Written: b.Written, Journaled: b.Journaled, Compare: e.compare}
	if e.membership != nil {
		carried.Roster = e.membership.text()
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
			if err := encodeResult(out, n.Result); err != nil {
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
	e.outcomes = carried.Outcomes
	return carried.MarshalVT()
}

// smallAudience is the largest audience that is encoded with every event. Larger audiences are
// deduplicated within an entry.
const smallAudience = 8

func encodeResult(out *pb.PeerOutcome, r entity.Result) (err error) {
	out.Cost = []uint64{uint64(r.Rows), uint64(r.Bytes), uint64(r.Written), uint64(r.Effects), uint64(r.Took)}
	if r.Err != nil {
		out.Error = r.Err.Proto()
	} else if r.Reply != nil {
		out.Reply, err = entity.Marshal(r.Reply)
	}
	return err
}

// decodeEntry decodes a log entry, including the results for the given router. If registry is nil, it skips
// all results and events.
func decodeEntry(data []byte, registry *entity.Registry, router uint64) (e *entry, err error) {
	var carried pb.PeerEntry
	if err := carried.UnmarshalVT(data); err != nil {
		return nil, err
	}
	e = &entry{results: host.CommitResults{Revision: carried.Revision, Written: carried.Written, Journaled: carried.Journaled}, compare: carried.Compare}
	if e.writes, err = kv.DecodeWrites(carried.Writes); err != nil {
		return nil, err
	}
	if e.membership, err = decodeMembership(carried.Roster); err != nil || registry == nil {
		return e, err
	}
	return e, e.decodeOutcomes(carried.Outcomes, registry, router)
}

func (e *entry) decodeOutcomes(outcomes []*pb.PeerOutcome, registry *entity.Registry, router uint64) error {
	e.results.Calls = make([]host.CallResult, len(outcomes))
	e.outcomes = outcomes
	e.decoded = true
	events := make([]*entity.Event, 0, len(outcomes))
	for i, out := range outcomes {
		n := &e.results.Calls[i]
		if out.Router == router {
			n.ID = host.CallID{Router: out.Router, Number: out.Number}
			n.TellsPending = out.Awaited
			n.Result = decodeResult(out)
		}
		for j, text := range out.Events {
			event, err := registry.UnmarshalEvent(text)
			if err != nil || j >= len(out.Audiences) || int(out.Audiences[j]) > len(events) {
				return errors.Join(errMalformed, err)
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

// decodeResult returns a result without its reply, whose type only the caller knows. See decodeReply.
func decodeResult(out *pb.PeerOutcome) entity.Result {
	var cost [5]uint64
	copy(cost[:], out.Cost)
	return entity.Result{
		Rows: int(cost[0]), Bytes: int(cost[1]), Written: int(cost[2]), Effects: int(cost[3]), Took: time.Duration(cost[4]),
		Err: entity.ErrorFromProto(out.Error),
	}
}

// decodeReply sets the reply of a successful result.
func decodeReply(r *entity.Result, m *entity.Method, out *pb.PeerOutcome) {
	if r.Err != nil {
		return
	}
	r.Reply = m.NewReply()
	if entity.Unmarshal(out.Reply, r.Reply) != nil {
		r.Reply = nil
		r.Err = errLeaderReplyUnreadable
	}
}

var errMalformed = errors.New("malformed message")
