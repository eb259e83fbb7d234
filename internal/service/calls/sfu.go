package calls

import (
	"context"
	"errors"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/internal/livekit"
	"kith.example/internal/outbound"
)

// roomSweepInterval is about how long a former participant can stay connected to LiveKit.
const roomSweepInterval = 5 * time.Second

// SweepRooms disconnects former participants from LiveKit, until ctx is done. Each leader sweeps its own calls.
// It keeps no state, so it also covers calls that ended during a restart or a failover. Short-lived tokens cannot
// keep a former participant out, because LiveKit renews them.
func (s *Service) SweepRooms(ctx context.Context) {
	if s.config.LiveKit.URL == "" {
		return
	}
	transport := outbound.NewTransport(true)
	defer transport.CloseIdleConnections()
	client := livekit.Client{Config: s.config.LiveKit, Transport: transport, Skip: func(room livekit.Room) bool {
		return !s.Node.Owns(entity.Conversation(entity.Tenant(room.Tenant), room.Conversation))
	}}
	for failing := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(roomSweepInterval):
		}
		if s.Node.Leading() == nil {
			continue
		}
		err := client.Sweep(ctx, s.joinedIn)
		if err != nil && !failing && ctx.Err() == nil {
			s.Log.Warn("cannot manage LiveKit's rooms, so larger calls may fail; check the LiveKit server and calls.livekit", "error", err)
		} else if err == nil && failing {
			s.Log.Info("LiveKit is working again")
		}
		failing = err != nil
	}
}

// joinedIn returns the participant IDs of a room's call, or none if the call has ended.
func (s *Service) joinedIn(ctx context.Context, room livekit.Room) (ids []uint32, _ error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	server := entity.Caller{Tenant: entity.Tenant(room.Tenant)}
	reply, err := invoke.Call[*pb.GetCallResponse](ctx, s.Node, s.Registry, server, &pb.GetCallRequest{ConversationId: room.Conversation})
	if refused, ok := errors.AsType[*entity.Error](err); ok && !refused.Code.Temporary() {
		return nil, nil // The conversation or its tenant was deleted.
	}
	if err != nil || reply.Call.GetCallId() != room.Call {
		return nil, err
	}
	for _, p := range reply.Call.GetParticipants() {
		if p.State == pb.CallParticipant_JOINED {
			ids = append(ids, p.ParticipantId)
		}
	}
	return ids, nil
}

// joinSFU returns a token for the room of p's call. LiveKit creates the room on first use.
func (s *Service) joinSFU(p participant) (*pb.CallServersResponse, error) {
	sfu := s.config.LiveKit
	if sfu.URL == "" { // The setting was removed during the call.
		return nil, errRelayUnavailable
	}
	token, err := sfu.Token(livekit.Room{Tenant: uint32(p.Caller.Tenant), Conversation: p.Conversation, Call: p.Call}, p.ID)
	if err != nil {
		return nil, err
	}
	return &pb.CallServersResponse{SfuUrl: sfu.URL, SfuToken: token, ExpiresAt: time.Now().Add(livekit.TokenTTL).UnixMilli()}, nil
}
