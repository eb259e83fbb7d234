package admin

import (
	"encoding/json"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/wire"
)

// Tail implements adminapi.Admin.
func (o *Operator) Tail(by string, req adminapi.TailRequest) (adminapi.TailResult, error) {
	sets, err := o.tail(leaderTailRequest{by, req})
	all := adminapi.TailResult{After: adminapi.TailCursor{}, Events: []adminapi.TailEvent{}}
	for _, s := range sets {
		all.After[s.Set] = s.After
		all.Events = append(all.Events, s.Events...)
		all.Missed = all.Missed || s.Missed
		all.Tenants = s.Tenants
	}
	return all, err
}

// A setTail is one replica set's part of an adminapi.TailResult.
type setTail struct {
	Set     uint16
	After   uint64
	Events  []adminapi.TailEvent
	Missed  bool
	Tenants int
}

// leaderTailRequest is a tail request that is forwarded to each leader.
type leaderTailRequest struct {
	By      string
	Request adminapi.TailRequest
}

func (o *Operator) tailAtLeader(h *host.Host, asked leaderTailRequest) (result setTail, err error) {
	by := asked.By
	req := asked.Request
	set := h.Owned().First
	names := map[entity.Tenant]string{}
	for _, t := range o.Tenants.All() {
		if req.Tenant == "" || req.Tenant == t.Name {
			names[t.Number] = t.Name
		}
	}
	if len(names) == 0 {
		return result, adminapi.ErrTenantNotConfigured.With(req.Tenant)
	}
	q := host.TailRequest{Who: req.Who, After: req.After.Of(set), Wants: func(t entity.Tenant) bool { return names[t] != "" }}
	if req.Reason != "" {
		q.Audit = func() error { return o.Audit.RecordTail(adminapi.Sudo(by, req.Sudo), req.Reason, names) }
	}
	t, err := h.Tail(q)
	if err != nil {
		return result, err
	}
	result = setTail{Set: set, After: t.Commit, Missed: t.Missed, Tenants: len(names)}
	size := 0
	maxBytes := adminapi.MaxAdminBytes / 2 / len(o.Host.Sets())
	for _, e := range t.Events {
		shown, err := eventJSON(e, q.Audit != nil)
		size += len(shown)
		if err != nil || size > maxBytes {
			result.Missed = true
			break
		}
		result.Events = append(result.Events, adminapi.TailEvent{Tenant: names[e.Ref.Tenant], ConversationID: e.Ref.ID, Event: shown})
	}
	return result, nil
}

// eventJSON encodes an event in the client format. If body is false, it includes only the type, seq, time
// and author.
func eventJSON(e *entity.Event, body bool) ([]byte, error) {
	if body {
		return wire.AppendJSON(nil, e.Wire())
	}
	return json.Marshal(map[string]any{"type": e.Type.Name, "seq": e.Seq, "at": e.At, "by": e.By})
}
