package sanctions

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// limitHook enforces a method's `limited` option. The hook runs after the handler, so it reveals nothing about
// a conversation that the caller cannot use, and it also rejects a command that makes a conversation public.
func limitHook(m *entity.Method) (entity.CommandHook, error) {
	switch {
	case m.Limited == pb.Op_LIMITED_UNSPECIFIED:
		return nil, nil
	case m.Limited == pb.Op_PRIVATE_ONLY && m.On != pb.Kind_CONVERSATION:
		return nil, fmt.Errorf("%s: limited: PRIVATE_ONLY requires on: CONVERSATION", m.Name)
	}
	return func(tx *entity.Tx, _ proto.Message) error {
		switch {
		case !tx.Caller().Limited:
			return nil
		case m.Limited == pb.Op_DENY:
			return trust.ErrAccountLimited
		default:
			return trust.RequirePrivate(tx)
		}
	}, nil
}

func checkPrivate(v *entity.View, _ *pb.CheckPrivateRequest) (*pb.LimitCheckResponse, error) {
	return &pb.LimitCheckResponse{}, trust.RequirePrivate(v)
}

func checkContact(v *entity.View, _ *pb.CheckContactRequest) (*pb.LimitCheckResponse, error) {
	if !user.HasContact(v, v.Caller()) {
		return nil, trust.ErrAccountLimited
	}
	return &pb.LimitCheckResponse{}, nil
}

// setDelisted leaves the conversation's settings alone. Admins therefore have nothing to change back, and
// lifting the sanction restores the conversation with its name and username. A delisting has no duration, because its
// timer would be erased with the owner's account.
func setDelisted(tx *entity.Tx, req *pb.SetDelistedRequest) (*pb.SetDelistedResponse, error) {
	if !conversation.Info.Has(tx) {
		return &pb.SetDelistedResponse{}, nil
	}
	info := conversation.Info.Edit(tx)
	info.DelistedBy = slices.DeleteFunc(info.DelistedBy, func(id uint64) bool { return id == req.CaseId })
	if req.Delisted {
		info.DelistedBy = append(info.DelistedBy, req.CaseId)
	}
	conversation.Info.Put(tx, info)
	return &pb.SetDelistedResponse{}, nil
}

func delistings(v *entity.View, _ *pb.DelistingsRequest) (*pb.DelistingsResponse, error) {
	return &pb.DelistingsResponse{CaseIds: conversation.Of(v).GetDelistedBy()}, nil
}
