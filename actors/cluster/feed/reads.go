package feed

import (
	"slices"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// The internal methods that a gateway calls, for a connected user and for a tenant.
var (
	gatewayUserMethods   = []string{"Devices.Connect", "Presence.Changed"}
	gatewayTenantMethods = []string{"Metering.Record", "Metering.Days"}
)

// DecodeGatewayCall decodes a gateway's call, and rejects it unless a connected user could have caused it.
// It computes the target entity again, because that can depend on the store's secret, which gateways lack.
func (g *Server) DecodeGatewayCall(data []byte) (call *entity.Call, refused *entity.Error) {
	sent, err := g.Registry.UnmarshalCall(data)
	if err != nil {
		return nil, transport.ErrLeaderNotUpgraded
	}
	m := sent.Method
	caller := sent.Caller
	user, isUser := gatewayUser(caller.Tenant, caller.User, caller.Device)
	user.Limited = caller.Limited
	switch {
	case m.Since > g.Machine.Membership.Load().Contract:
		return nil, transport.ErrClusterNotUpgraded.With(m.Name)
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
		result.Index = s.Machine.Applying.Load()
		if !s.ended.Load() && s.Ownership().Set == s.gateway.set { // Otherwise the gateway sends the read again.
			s.out.Put(&clusterpb.Message{Kind: &clusterpb.Message_ReadResult{ReadResult: result}})
		}
	}
	if s.gateway.isNode && (r.GetAsks() != nil || r.GetRows() != nil) {
		s.Local.WhenCurrent(func() { s.readForNode(r, respond) }, func(err *entity.Error) { respond(&clusterpb.ReadResult{Error: err.Proto()}) })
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
		s.Local.ReadPositions(viewer, s.ended.Load, clusterpb.RefsFromProto(r.Positions.Logs), func(all []entity.Position) {
			respond(&clusterpb.ReadResult{Positions: clusterpb.PositionsToProto(all)})
		})
	case *clusterpb.Read_InitialPositions:
		s.readInitialPositions(viewer, r.InitialPositions, func(w entity.InitialPositions) {
			respond(&clusterpb.ReadResult{Positions: clusterpb.PositionsToProto(w.Positions), More: w.More, Elsewhere: clusterpb.SubscriptionsToProto(w.Elsewhere)})
		})
	case *clusterpb.Read_Events:
		s.Local.ReadEvents(viewer, s.ended.Load, entity.RefFromProto(r.Events.Log), r.Events.After, int(r.Events.Limit), func(page entity.Page) {
			respond(clusterpb.PageToProto(page))
		})
	default:
		respond(&clusterpb.ReadResult{Error: transport.ErrInvalidPeerRequest.Proto()})
	}
}

func (s *subscription) readInitialPositions(viewer entity.Caller, req *clusterpb.ReadInitialPositions, done func(entity.InitialPositions)) {
	heard := map[entity.Ref]uint64{}
	for i, ref := range clusterpb.RefsFromProto(req.Logs)[:min(len(req.Logs), len(req.Seqs))] {
		heard[ref] = req.Seqs[i]
	}
	if req.Continued {
		s.Local.ReadSubscribedPositions(viewer, s.ended.Load, clusterpb.SubscriptionsFromProto(req.Subscriptions), heard, done)
	} else {
		s.GatewayPositions(viewer, s.ended.Load, heard, req.TellsPending, done)
	}
}

// readForNode starts a read that gateways may not make, because it bypasses access control.
func (s *subscription) readForNode(r *clusterpb.Read, respond func(*clusterpb.ReadResult)) {
	if rows := r.GetRows(); rows != nil {
		s.Spawn(func() { respond(s.readRows(rows)) })
		return
	}
	asks := r.GetAsks()
	s.AnswerBatch(host.AskBatch{
		Shards:  clusterpb.ShardsFromProto(asks.Shards),
		Tenant:  entity.Tenant(asks.Tenant),
		Request: asks.Asks,
	}, func(reply []byte, r entity.Result) {
		out := &pb.PeerOutcome{Reply: reply}
		_ = replica.EncodeResult(out, r) // Only encoding r.Reply could fail, and it is nil.
		respond(&clusterpb.ReadResult{Query: out})
	})
}

func (s *subscription) readQuery(data []byte, respond func(*clusterpb.ReadResult)) {
	decode := s.DecodeGatewayCall
	if s.gateway.isNode {
		decode = replica.NodeCallDecoder(s.Registry)
	}
	call, refused := decode(data)
	if refused == nil && !call.Method.ReadOnly() {
		refused = transport.ErrInvalidPeerRequest
	}
	if refused != nil {
		respond(&clusterpb.ReadResult{Error: refused.Proto()})
		return
	}
	call.Canceled = s.ended.Load
	s.Local.ReadQuery(call, func(r entity.Result) {
		result := &clusterpb.ReadResult{Query: &pb.PeerOutcome{}}
		if replica.EncodeResult(result.Query, r) != nil {
			result = &clusterpb.ReadResult{Error: entity.ErrInternal.Proto()}
		}
		respond(result)
	})
}

// readTarget answers a gateway's lookup.
func (g *Server) readTarget(data []byte) *clusterpb.ReadResult {
	call, refused := g.DecodeGatewayCall(data)
	if refused != nil {
		return &clusterpb.ReadResult{Error: refused.Proto()}
	}
	return &clusterpb.ReadResult{Target: call.To.Proto()}
}

// readRows returns one page of another set's scan.
func (g *Server) readRows(req *clusterpb.ReadRows) *clusterpb.ReadResult {
	view := g.DB.Snapshot()
	defer view.Close() //nolint:errcheck // Read-only.
	if g.Owned() != clusterpb.ShardsFromProto(req.Shards) {
		return &clusterpb.ReadResult{Error: host.ErrShardMoved.Proto()}
	}
	return replica.ReadPage(view, req)
}
