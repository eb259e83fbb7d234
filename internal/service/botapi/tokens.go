package botapi

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/gateway/httpapi"
)

// Answer implements httpapi.Handler for the BotTokens service.
func (s *Service) Answer(from *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	switch req := req.(type) {
	case *pb.CreateBotRequest:
		if from.Caller.Limited {
			return nil, trust.ErrAccountLimited
		}
		if err := s.takeLookup(from.Caller, req.Username); err != nil {
			return nil, err
		}
		return s.CreateBot(from.Caller, &pb.RegisterBotRequest{Username: req.Username, Settings: req.Settings, OwnerId: from.Caller.User})
	case *pb.RotateBotTokenRequest:
		token, err := s.RotateToken(from.Caller, req.BotId)
		return &pb.RotateBotTokenResponse{Token: token}, err
	}
	return nil, entity.ErrMethodNotFound
}

// CreateBot creates a bot whose token works at once. The caller is the owner or the tenant. It sets
// req.TokenHash, and uses the username if req has no name.
func (s *Service) CreateBot(caller entity.Caller, req *pb.RegisterBotRequest) (*pb.CreateBotResponse, error) {
	var secret string
	secret, req.TokenHash = newSecret(caller.Tenant)
	req.Settings = cmp.Or(req.Settings, &pb.BotSettings{})
	req.Settings.Name = cmp.Or(req.Settings.Name, req.Username)
	registered, err := callAs[*pb.RegisterBotResponse](s, caller, req)
	if err != nil {
		return nil, err
	}
	// Register has also sent this request as a tell, which covers a crash but may arrive after the bot's first call.
	id := registered.Init.BotId
	if _, err := callAs[*pb.InitBotResponse](s, entity.BotCaller(caller.Tenant, id, req.OwnerId), registered.Init); err != nil {
		return nil, err
	}
	return &pb.CreateBotResponse{Bot: registered.Init.Bot.Info, Token: formatToken(caller.Tenant, id, secret)}, nil
}

// RotateToken returns a new token for a bot, and revokes the old one. The caller is the owner or the tenant.
func (s *Service) RotateToken(caller entity.Caller, botID string) (string, error) {
	secret, hash := newSecret(caller.Tenant)
	if _, err := callAs[*pb.SetBotTokenResponse](s, caller, &pb.SetBotTokenRequest{BotId: botID, TokenHash: hash}); err != nil {
		return "", err
	}
	return formatToken(caller.Tenant, botID, secret), nil
}
