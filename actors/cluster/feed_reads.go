package cluster

import (
	"slices"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// The internal methods that a gateway calls, for a connected user and for a tenant.
var (
	gatewayUserMethods   = []string{"Devices.Connect", "Presence.Changed"}
	gatewayTenantMethods = []string{"Metering.Record", "Metering.Days"}
)

// decodeGatewayCall decodes a gateway's call, and rejects it unless a connected user could have caused it.
// It computes the target entity again, because that can depend on the store's secret, which gateways lack.
func (g *group) decodeGatewayCall(data []byte) (call *entity.Call, refused *entity.Error) {
	sent, err := g.Registry.UnmarshalCall(data)
	if err != nil {
		return nil, errLeaderNotUpgraded
	}
	m := sent.Method
	caller := sent.Caller
	user, isUser := gatewayUser(caller.Tenant, caller.User, caller.Device)
	user.Limited = caller.Limited
	switch {
	case m.Since > g.machine.membership.Load().Contract:
		return nil, errClusterNotUpgraded.With(m.Name)
	case slices.Contains(gatewayTenantMethods, m.Name):
		call, refused = g.Registry.NewInternalCall(entity.Caller{Tenant: caller.Tenant}, sent.Req)
	case isUser && slices.Contains(gatewayUserMethods, m.Name):
		call, refused = g.Registry.NewInternalCall(user, sent.Req)
	case isUser && !m.Internal:
		call, refused = g.Registry.NewCall(m, user, sent.Req)
	default:
		return nil, errNotForGateways
	}
	if refused != nil {
		return nil, refused
	}
	call.Traceparent = sent.Traceparent
	return call, nil
}

// gatewayUser returns the caller for a user's device, or false if no token could identify that caller.
func gatewayUser(t entity.Tenant, user, device string) (entity.Caller, bool) {
	return entity.UserCaller(t, user, device), t != 0 && entity.ValidUserID(user) && entity.ValidDevice(device)
}

// read starts a gateway's read. Its result is sent whenever it is ready, independently of other reads.
func (s *subscription) read(r *clusterpb.Read) {
	respond := func(result *clusterpb.ReadResult) {
		result.Id = r.Id
		result.Index = s.machine.applying.Load()
		if !s.ended.Load() && s.Ownership().Set == s.gateway.set { // Otherwise the gateway sends the read again.
			s.out.put(&clusterpb.Message{Kind: &clusterpb.Message_ReadResult{ReadResult: result}})
		}
	}
	if s.gateway.isNode && (r.GetAsks() != nil || r.GetRows() != nil) {
		ownSet{s.group}.whenCurrent(func() { s.readForNode(r, respond) }, func(err *entity.Error) { respond(&clusterpb.ReadResult{Error: err.Proto()}) })
		return
	}
	if query := r.GetQuery(); query != nil {
		s.readQuery(query, respond)
		return
	}
	if call := r.GetTarget(); call != nil {
		respond(s.readTarget(call))
		return
	}
	if token := r.GetToken(); token != nil {
		respond(&clusterpb.ReadResult{Error: s.VerifyToken(string(token)).Proto()})
		return
	}
	viewer, ok := gatewayUser(entity.Tenant(r.Viewer.GetTenant()), r.Viewer.GetUser(), r.Viewer.GetDevice())
	if !ok {
		respond(&clusterpb.ReadResult{Error: errNotForGateways.Proto()})
		return
	}
	switch r := r.Kind.(type) {
	case *clusterpb.Read_Positions:
		ownSet{s.group}.positions(viewer, s.ended.Load, refsFromProto(r.Positions.Logs), func(all []entity.Position) {
			respond(&clusterpb.ReadResult{Positions: positionsToProto(all)})
		})
	case *clusterpb.Read_InitialPositions:
		s.readInitialPositions(viewer, r.InitialPositions, func(w entity.InitialPositions) {
			respond(&clusterpb.ReadResult{Positions: positionsToProto(w.Positions), More: w.More, Elsewhere: subscriptionsToProto(w.Elsewhere)})
		})
	case *clusterpb.Read_Events:
		ownSet{s.group}.events(viewer, s.ended.Load, entity.RefFromProto(r.Events.Log), r.Events.After, int(r.Events.Limit), func(page entity.Page) {
			respond(pageToProto(page))
		})
	default:
		respond(&clusterpb.ReadResult{Error: errInvalidPeerRequest.Proto()})
	}
}

func (s *subscription) readInitialPositions(viewer entity.Caller, req *clusterpb.ReadInitialPositions, done func(entity.InitialPositions)) {
	heard := map[entity.Ref]uint64{}
	for i, ref := range refsFromProto(req.Logs)[:min(len(req.Logs), len(req.Seqs))] {
		heard[ref] = req.Seqs[i]
	}
	if req.Continued {
		ownSet{s.group}.subscribedPositions(viewer, s.ended.Load, subscriptionsFromProto(req.Subscriptions), heard, done)
	} else {
		s.GatewayPositions(viewer, s.ended.Load, heard, req.TellsPending, done)
	}
}

// readForNode starts a read that gateways may not make, because it bypasses access control.
func (s *subscription) readForNode(r *clusterpb.Read, respond func(*clusterpb.ReadResult)) {
	if rows := r.GetRows(); rows != nil {
		s.spawn(func() { respond(s.readRows(rows)) })
		return
	}
	asks := r.GetAsks()
	s.AnswerBatch(host.AskBatch{
		Shards:  shardsFromProto(asks.Shards),
		Tenant:  entity.Tenant(asks.Tenant),
		Request: asks.Asks,
	}, func(reply []byte, r entity.Result) {
		out := &pb.PeerOutcome{Reply: reply}
		_ = encodeResult(out, r) // Only encoding r.Reply could fail, and it is nil.
		respond(&clusterpb.ReadResult{Query: out})
	})
}

func (s *subscription) readQuery(data []byte, respond func(*clusterpb.ReadResult)) {
	decode := s.decodeGatewayCall
	if s.gateway.isNode {
		decode = nodeCallDecoder(s.Registry)
	}
	call, refused := decode(data)
	if refused == nil && !call.Method.ReadOnly() {
		refused = errInvalidPeerRequest
	}
	if refused != nil {
		respond(&clusterpb.ReadResult{Error: refused.Proto()})
		return
	}
	call.Canceled = s.ended.Load
	ownSet{s.group}.query(call, func(r entity.Result) {
		result := &clusterpb.ReadResult{Query: &pb.PeerOutcome{}}
		if encodeResult(result.Query, r) != nil {
			result = &clusterpb.ReadResult{Error: entity.ErrInternal.Proto()}
		}
		respond(result)
	})
}

func refsFromProto(all []*pb.PeerRef) []entity.Ref {
	refs := make([]entity.Ref, len(all))
	for i, ref := range all {
		refs[i] = entity.RefFromProto(ref)
	}
	return refs
}

func subscriptionsToProto(all []entity.Subscription) (encoded []*clusterpb.Subscription) {
	for _, f := range all {
		encoded = append(encoded, &clusterpb.Subscription{Log: f.Ref.Proto(), JoinSeq: f.JoinSeq})
	}
	return encoded
}

func subscriptionsFromProto(encoded []*clusterpb.Subscription) (all []entity.Subscription) {
	for _, f := range encoded {
		all = append(all, entity.Subscription{Ref: entity.RefFromProto(f.Log), JoinSeq: f.JoinSeq})
	}
	return all
}

func pageToProto(page entity.Page) *clusterpb.ReadResult {
	result := &clusterpb.ReadResult{Error: page.Err.Proto(), Through: page.Through, Hidden: uint32(page.Hidden), More: page.More}
	for _, e := range page.Events {
		text, err := e.Marshal()
		if err != nil {
			return &clusterpb.ReadResult{Error: entity.ErrInternal.Proto()}
		}
		result.Events = append(result.Events, text)
	}
	return result
}

func positionsToProto(all []entity.Position) []*clusterpb.Position {
	encoded := make([]*clusterpb.Position, len(all))
	for i, p := range all {
		encoded[i] = &clusterpb.Position{
			Log: p.Ref.Proto(), Head: p.Head, Floor: p.Floor, Epoch: p.Epoch, Ended: p.Ended, Revision: p.Revision,
			PushToMembers: p.PushToMembers, Since: p.Since, JoinSeq: p.JoinSeq, At: p.At, Error: p.Err.Proto(),
		}
		if room := p.RoomAccess; room != nil {
			encoded[i].RoomAccess = &clusterpb.RoomAccess{Capacity: uint32(room.Capacity), Blocked: room.Blocked}
		}
	}
	return encoded
}

func positionsFromProto(encoded []*clusterpb.Position) []entity.Position {
	all := make([]entity.Position, len(encoded))
	for i, p := range encoded {
		all[i] = entity.Position{
			Ref: entity.RefFromProto(p.Log), Head: p.Head, Floor: p.Floor, Epoch: p.Epoch, Ended: p.Ended, Revision: p.Revision,
			PushToMembers: p.PushToMembers, Since: p.Since, JoinSeq: p.JoinSeq, At: p.At, Err: entity.ErrorFromProto(p.Error),
		}
		if room := p.RoomAccess; room != nil {
			all[i].RoomAccess = &entity.RoomAccess{Capacity: int(room.Capacity), Blocked: room.Blocked}
		}
	}
	return all
}
