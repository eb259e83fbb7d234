package inline

import (
	"cmp"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Unlike the ratings of chats, the ratings of bots are stored. Computing them would mean reading all of the
// user's recent messages on every "@".

func onMessageSent(tx *entity.Tx, sent *pb.MessageSent) error {
	if sent.ViaBot != "" {
		tx.Tell(tx.Caller().Ref(), &pb.RecordInlineUseRequest{Bot: tx.Person(sent.ViaBot).Number})
	}
	return nil
}

func recordUse(tx *entity.Tx, req *pb.RecordInlineUseRequest) (*pb.RecordInlineUseResponse, error) {
	key := pb.AllowedInlineBotKey{Bot: req.Bot}
	if setting, _ := user.FrequentSettings.Get(tx); !setting.GetOff() && allowed.Has(tx, key) {
		row := allowed.Edit(tx, key)
		row.UsageRating = currentRating(tx, row) + 1
		row.RatedAt = tx.Now().UnixMilli()
		allowed.Put(tx, key, row)
	}
	return &pb.RecordInlineUseResponse{}, nil
}

func currentRating(v entity.Viewer, row *pb.AllowedInlineBot) float64 {
	return row.UsageRating * user.RatingWeight(v.Now().Sub(time.UnixMilli(row.RatedAt)))
}

// frequentIDs returns the IDs of the allowed bots that have a rating, highest first.
func frequentIDs(v *entity.View, bots []*pb.BotInfo) (ids []string) {
	ratings := map[string]float64{}
	for _, bot := range bots {
		row, _ := allowed.Get(v, keyOf(v, bot.BotId))
		if rating := currentRating(v, row); rating > 0 && bot.Settings.GetInline() {
			ids = append(ids, bot.BotId)
			ratings[bot.BotId] = rating
		}
	}
	slices.SortStableFunc(ids, func(a, b string) int { return cmp.Compare(ratings[b], ratings[a]) })
	return ids
}

// beforeSetFrequent deletes the ratings when the user turns suggestions off.
func beforeSetFrequent(tx *entity.Tx, req *pb.SetFrequentRequest) error {
	if !req.On {
		for key, row := range allowed.Scan(tx, nil) {
			allowed.Put(tx, key, &pb.AllowedInlineBot{Username: row.Username, At: row.At})
		}
	}
	return nil
}
