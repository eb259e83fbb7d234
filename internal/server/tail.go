package server

import (
	"encoding/json"

	"kith/actors/entity"
	"kith/actors/host"
	"kith/gateway/httpapi"
	"kith/gateway/wire"
)

// Tail implements httpapi.Admin.
func (o Operator) Tail(by string, req httpapi.TailRequest) (httpapi.TailResult, error) {
	return o.tail(leaderTailRequest{by, req})
}

// leaderTailRequest is a tail request that is forwarded to the leader.
type leaderTailRequest struct {
	By      string
	Request httpapi.TailRequest
}

func (n *Node) tailAtLeader(h *host.Host, asked leaderTailRequest) (result httpapi.TailResult, err error) {
	by, req := asked.By, asked.Request
	names := map[entity.Tenant]string{}
	for _, t := range n.Tenants.All() {
		if req.Tenant == "" || req.Tenant == t.Name {
			names[t.Number] = t.Name
		}
	}
	if len(names) == 0 {
		return result, errTenantNotConfigured.With(req.Tenant)
	}
	q := host.TailRequest{Who: req.Who, After: req.After, Wants: func(t entity.Tenant) bool { return names[t] != "" }}
	if req.Reason != "" {
		q.Audit = func() error { return Operator{n}.recordTail(httpapi.Sudo(by, req.Sudo), req.Reason, names) }
	}
	t, err := h.Tail(q)
	if err != nil {
		return result, err
	}
	result = httpapi.TailResult{After: t.Commit, Missed: t.Missed, Tenants: len(names), Events: []httpapi.TailEvent{}}
	size := 0
	for _, e := range t.Events {
		shown, err := eventJSON(e, q.Audit != nil)
		if size += len(shown); err != nil || size > httpapi.MaxAdminBytes/2 {
			result.Missed = true
			break
		}
		result.Events = append(result.Events, httpapi.TailEvent{Tenant: names[e.Ref.Tenant], ConversationID: e.Ref.ID, Event: shown})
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
