package inline

import (
	"cmp"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// maxAllowed limits a user's consents, so that List needs no paging.
const maxAllowed = 100

var allowed = entity.TableBy[pb.AllowedInlineBotKey]()

func keyOf(v entity.Viewer, botID string) pb.AllowedInlineBotKey {
	return pb.AllowedInlineBotKey{Bot: v.Person(botID).Number}
}

func allow(tx *entity.Tx, req *pb.AllowInlineBotRequest) (*pb.AllowInlineBotResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	if err := requireInlineBot(tx, req.BotId); err != nil {
		return nil, err
	}
	if key := keyOf(tx, req.BotId); !allowed.Has(tx, key) {
		for _, old := range user.KeysBeyondLatest(allowed.Scan(tx, nil), maxAllowed-1) {
			allowed.Delete(tx, old)
		}
		allowed.Put(tx, key, &pb.AllowedInlineBot{Username: entity.BotUsername(req.BotId), At: tx.Now().UnixMilli()})
	}
	return &pb.AllowInlineBotResponse{}, nil
}

func revoke(tx *entity.Tx, req *pb.RevokeInlineBotRequest) (*pb.RevokeInlineBotResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if key := keyOf(tx, req.BotId); allowed.Has(tx, key) {
		allowed.Delete(tx, key)
	}
	return &pb.RevokeInlineBotResponse{}, nil
}

// list omits deleted bots. It includes suspended ones, so that the user can still revoke the consent.
func list(v *entity.View, _ *pb.ListInlineBotsRequest) (*pb.ListInlineBotsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	var numbers []uint64
	for key := range allowed.Scan(v, nil) {
		numbers = append(numbers, key.Bot)
	}
	bots := entity.Each(v, numbers, func(number uint64) *pb.BotInfo {
		return entity.AskOptional[*pb.LoadBotResponse](v, &pb.LoadBotRequest{Bot: number}).GetBot().GetInfo()
	})
	bots = slices.DeleteFunc(bots, func(bot *pb.BotInfo) bool { return bot == nil })
	slices.SortFunc(bots, func(a, b *pb.BotInfo) int { return cmp.Compare(a.BotId, b.BotId) })
	return &pb.ListInlineBotsResponse{Allowed: bots, FrequentIds: frequentIDs(v, bots)}, nil
}

// requireConsent returns an error unless the caller has allowed a bot, and can still use it.
func requireConsent(v entity.Viewer, botID string) error {
	if err := user.RequireSelf(v); err != nil {
		return err
	}
	if !allowed.Has(v, keyOf(v, botID)) {
		return errInlineBotNotAllowed
	}
	return requireInlineBot(v, botID)
}

func requireInlineBot(v entity.Viewer, botID string) error {
	if !entity.IsBot(botID) {
		return user.ErrBotNotFound
	}
	found, err := entity.Ask[*pb.GetBotResponse](v, &pb.GetBotRequest{BotId: botID})
	if err == nil && !found.Bot.Settings.GetInline() {
		return errInlineModeDisabled
	}
	return err
}
